package targets

import (
	"context"
	"encoding/json"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/status"
)

// QueryTimeout limits a question to the monitors. Faults must work without their reply, since they may be the victims.
const QueryTimeout = 5 * time.Second

// Roster is what the monitors know about the daemons.
type Roster struct {
	Members []string // all monitors and OSDs
	Running []string // the monitors in the quorum, and the OSDs that are up
	Leader  string   // such as mon.a
}

// AskMonitors returns the roster, which is zero after an error.
func AskMonitors(ctx context.Context, c *client.Client) (r Roster, err error) {
	answer, err := c.MonCommand(ctx, "mon ls", nil)
	if err != nil {
		return r, err
	}
	var list status.MonList
	if err := json.Unmarshal(answer.JSON, &list); err != nil {
		return r, err
	}
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return r, err
	}
	for i := range list.Mons {
		mon := &list.Mons[i]
		r.Members = append(r.Members, "mon."+mon.Name)
		if mon.Leader {
			r.Leader = "mon." + mon.Name
		}
		if mon.Leader || mon.Heard {
			r.Running = append(r.Running, "mon."+mon.Name)
		}
	}
	for id, osd := range m.OSDs() {
		r.Members = append(r.Members, id.String())
		if osd.Up {
			r.Running = append(r.Running, id.String())
		}
	}
	return r, nil
}

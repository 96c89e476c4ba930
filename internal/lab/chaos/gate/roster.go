package gate

import (
	"context"
	"encoding/json"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/status"
)

// QueryTimeout limits a question to the monitors. Faults must work without their reply, since they may be the victims.
const QueryTimeout = 5 * time.Second

// Running returns the monitors in the quorum and the OSDs that are up, and the leader's name, such as mon.a.
func Running(ctx context.Context, c *client.Client) (daemons []string, leader string, err error) {
	ctx, cancel := context.WithTimeout(ctx, QueryTimeout)
	defer cancel()
	answer, err := c.MonCommand(ctx, "mon ls", nil)
	if err != nil {
		return nil, "", err
	}
	var list status.MonList
	if err := json.Unmarshal(answer.JSON, &list); err != nil {
		return nil, "", err
	}
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, "", err
	}
	for i := range list.Mons {
		mon := &list.Mons[i]
		if mon.Leader {
			leader = "mon." + mon.Name
		}
		if mon.Leader || mon.Heard {
			daemons = append(daemons, "mon."+mon.Name)
		}
	}
	for id, osd := range m.OSDs() {
		if osd.Up {
			daemons = append(daemons, id.String())
		}
	}
	return daemons, leader, nil
}

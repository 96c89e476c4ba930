package helm

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// simulated is a connection to a simulated cluster, with the methods that init-osd calls.
type simulated struct {
	app.Commander
	live   *sim.Live
	failed func() // called when a command has failed
}

func (c simulated) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, string, error) {
	command := objecter.MonCommand{Name: name, Timeout: requestTimeout}
	for name, value := range args {
		if name != "yes" { // a real connection consumes it, and leaves out the guard
			command.Args = append(command.Args, wire.Setting{Name: name, Value: value})
		}
	}
	d := c.live.Ask(func(t core.Token) core.Event {
		command.Token = t
		return command
	})
	if d.Err != nil {
		c.failed()
		return nil, "", d.Err
	}
	return d.Bulk, d.Body.(*wire.CommandReply).Text, nil
}

func (c simulated) Map(context.Context) (*osdmap.Map, error) {
	d := c.live.Ask(func(t core.Token) core.Event {
		return objecter.GetMap{Token: t, Fresh: true, Timeout: requestTimeout}
	})
	m, _ := d.Body.(*osdmap.Map)
	return m, d.Err
}

const twoOSDsDown = `
name: recovery
about: Two of three OSDs are down when the monitors are recovered.
cluster: {mons: 1, osds: 3, pg_num: 4}
workload: {writers: 1, readers: 1, think: 300ms}
steps: [{at: 1s, do: kill, osd: 0}, {at: 1s, do: kill, osd: 1}]
`

// TestInitAfterRecovery starts pods on other nodes while recovered monitors wait for those very OSDs.
func TestInitAfterRecovery(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("recovery.yaml", []byte(twoOSDsDown))
	wantError(t, err, "")
	live := sim.NewLive(sim.Options{Seed: 1, Scenario: s, Quiet: true})
	wantError(t, live.Begin(), "")
	live.Advance(2 * time.Second)
	live.RecoverMonitors()
	live.Advance(10 * time.Second)

	ctx, stopRetries := context.WithCancel(t.Context())
	defer stopRetries()
	conn, dir := simulated{live: live, failed: stopRetries}, t.TempDir()
	wantError(t, os.WriteFile(filepath.Join(dir, "super"), nil, 0o600), "")
	pods := []osdPod{{id: 0, host: "node-a"}, {id: 1, host: "node-b", zone: "east"}}
	for _, p := range pods {
		p.data, p.out = dir, filepath.Join(dir, "options")
		wantError(t, p.init(ctx, conn, testLog(t)), "")
	}

	// That has confirmed nothing, so an operator's change still waits for the OSDs.
	move := app.Arguments{"name": "node-a", "location": "zone=west root=default", "yes": "true"}
	wantError(t, change(t.Context(), conn, testLog(t), "crush move", move), "recovery is unconfirmed")
	for _, p := range pods {
		live.RestartOn(int(p.id), p.host)
	}
	live.Advance(live.Now() + 15*time.Second)
	wantError(t, change(t.Context(), conn, testLog(t), "crush move", move), "")
	m, err := conn.Map(t.Context())
	wantError(t, err, "")
	for _, p := range pods {
		if host := above(m.Crush(), crush.ItemID(p.id), "host"); host != p.host || !m.IsUp(p.id) {
			t.Errorf("%v is on host %s, and up: %v", p.id, host, m.IsUp(p.id))
		}
	}
}

package cli

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// simulated is a simulated cluster that executes commands.
type simulated struct{ *sim.Live }

// run runs a command line on the cluster. It returns the exit code and all output.
func (c simulated) run(t *testing.T, line string) (code int, said string) {
	t.Helper()
	words := splitWords(line)
	if words[0] != "zeph" {
		t.Fatalf("%q: expected a command of zeph", line)
	}
	var out bytes.Buffer
	a := &app.App{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Timeout: time.Minute,
		Connect: func(context.Context, *app.App) (app.Commander, error) { return c, nil }}
	// A preview polls the cluster and has a deadline, so on the wall clock the run would depend on the machine's load.
	bubble.Test(t, func(t *testing.T) { code = runApp(t.Context(), a, words[1:]) })
	return code, out.String()
}

// command sends a command and returns all parts of the reply.
func (c simulated) command(args map[string]string, event func(core.Token, []wire.Setting) core.Event) ([]byte, string, error) {
	var raw []byte
	for {
		var list []wire.Setting
		for name, value := range args {
			list = append(list, wire.Setting{Name: name, Value: value})
		}
		if len(raw) > 0 {
			list = append(list, wire.Setting{Name: "offset", Value: strconv.Itoa(len(raw))})
		}
		d := c.Ask(func(t core.Token) core.Event { return event(t, list) })
		if d.Err != nil {
			return nil, "", d.Err
		}
		reply := d.Body.(*wire.CommandReply)
		if raw = append(raw, d.Bulk...); uint64(len(raw)) >= reply.Size || len(d.Bulk) == 0 {
			return raw, reply.Text, nil
		}
	}
}

const simulatedTimeout = 10 * time.Second

func (c simulated) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, string, error) {
	return c.command(args, func(t core.Token, list []wire.Setting) core.Event {
		return objecter.MonCommand{Token: t, Name: name, Args: list, Timeout: simulatedTimeout}
	})
}

func (c simulated) PGCommand(_ context.Context, pg, name string, args map[string]string) ([]byte, string, error) {
	id, err := osdmap.ParsePGID(pg)
	if err != nil {
		return nil, "", err
	}
	return c.command(args, func(t core.Token, list []wire.Setting) core.Event {
		return objecter.OSDCommand{Token: t, PG: id, Name: name, Args: append(list, wire.Setting{Name: "pg", Value: pg}), Timeout: simulatedTimeout}
	})
}

func (c simulated) OSDCommand(_ context.Context, osd osdmap.OSDID, name string) ([]byte, error) {
	raw, _, err := c.command(nil, func(t core.Token, list []wire.Setting) core.Event {
		return objecter.OSDCommand{Token: t, OSD: osd, Name: name, Args: list, Timeout: simulatedTimeout}
	})
	return raw, err
}

func (c simulated) Map(context.Context) (*osdmap.Map, error) {
	d := c.Ask(func(t core.Token) core.Event {
		return objecter.GetMap{Token: t, Fresh: true, Timeout: simulatedTimeout}
	})
	m, _ := d.Body.(*osdmap.Map)
	return m, d.Err
}

var errNotSimulated = errors.New("the simulated cluster is only asked for its newest map")

func (simulated) MapAt(context.Context, osdmap.Epoch) (*osdmap.Map, error) {
	return nil, errNotSimulated
}

func (simulated) Maps(context.Context, osdmap.Epoch, osdmap.Epoch) iter.Seq2[*osdmap.Map, error] {
	return func(yield func(*osdmap.Map, error) bool) { yield(nil, errNotSimulated) }
}

func (simulated) Close() error { return nil }

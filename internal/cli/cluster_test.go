package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// recorded is a fake cluster that serves canned replies from files in testdata/cluster. A mutating command has no file;
// its reply echoes the command and its arguments.
type recorded struct{}

func fakeCluster(_ context.Context, a *app.App) (app.Commander, error) {
	if a.Cluster == "none.yaml" {
		return nil, cmdline.WithAdvice(wire.NoQuorum.Errorf("2 of 3 monitors do not answer"), "list the daemons: zeph lab ls")
	}
	switch a.Cluster {
	case "nokey.yaml":
		return nil, wire.WantsKey(entity(a.ClientName()))
	case "nocaps.yaml":
		return nil, wire.NoAccess.Errorf("%s may not use \"osd out\", which needs \"allow w\": its mon caps are \"allow r\"", a.ClientName())
	}
	return recorded{}, nil
}

func entity(name string) wire.Entity {
	e, err := wire.ParseEntity(name)
	if err != nil {
		panic(err)
	}
	return e
}

func (recorded) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, string, error) {
	path := "cluster/" + strings.ReplaceAll(name, " ", "_") + ".json"
	text, err := os.ReadFile(path)
	if err == nil {
		return text, "", nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, "", err
	}
	var words []string
	for k, v := range args {
		if len(v) > 100 {
			v = v[:10] + "…"
		}
		words = append(words, k+"="+v)
	}
	slices.Sort(words)
	return nil, fmt.Sprintf("command: %s, %s", name, strings.Join(words, ", ")), nil
}

func (r recorded) PGCommand(ctx context.Context, pg, name string, args map[string]string) ([]byte, string, error) {
	text, talk, err := r.MonCommand(ctx, name, args)
	if talk != "" {
		talk = "pg " + pg + " " + talk
	}
	return text, talk, err
}

func (r recorded) OSDCommand(ctx context.Context, _ osdmap.OSDID, name string) ([]byte, error) {
	text, _, err := r.MonCommand(ctx, name, nil)
	return text, err
}

func (recorded) Map(context.Context) (*osdmap.Map, error) {
	a := &app.App{Stderr: io.Discard}
	return mapinput.ReadOSDMap(a, "maps/small.osdmap.json", "maps/small.crush.json")
}

// history returns the osdmaps that the fake cluster retains, ending with the newest (epoch 41).
func (r recorded) history() ([]*osdmap.Map, error) {
	m, err := r.Map(context.Background())
	if err != nil {
		return nil, err
	}
	dump := bytes.Replace(m.Dump(), []byte(`"epoch":41`), []byte(`"epoch":37`), 1)
	old, _, err := osdmap.ParseDump(dump, m.Crush())
	if err != nil {
		return nil, err
	}
	maps := []*osdmap.Map{old}
	half := crush.One / 2
	for _, edit := range []func(*osdmap.Change){
		func(c *osdmap.Change) {
			c.OSDs[0], c.OSDs[1] = osdmap.OSDChange{UpThru: 37}, osdmap.OSDChange{UpThru: 37}
		},
		func(c *osdmap.Change) {
			c.OSDs[5] = osdmap.OSDChange{Weight: &half}
			p, _ := old.PoolNamed("data")
			p.Size = 2
			c.Pools = append(c.Pools, p)
		},
		func(c *osdmap.Change) { c.OSDs[3] = osdmap.OSDChange{Down: true} },
	} {
		c := old.Next(old.Modified() + 60_000)
		edit(c)
		if old, err = old.Apply(c); err != nil {
			return nil, err
		}
		maps = append(maps, old)
	}
	return append(maps, m), nil
}

func (r recorded) MapAt(ctx context.Context, epoch osdmap.Epoch) (*osdmap.Map, error) {
	maps, err := r.history()
	if err != nil {
		return nil, err
	}
	if epoch < 37 || epoch > 41 {
		return nil, wire.NotFound.Errorf("epoch %d: only the maps from 37 to 41 are kept", epoch)
	}
	return maps[epoch-37], nil
}

func (r recorded) Maps(ctx context.Context, first, last osdmap.Epoch) iter.Seq2[*osdmap.Map, error] {
	return func(yield func(*osdmap.Map, error) bool) {
		for e := max(first, 37); e <= last && yield(r.MapAt(ctx, e)); e++ {
		}
	}
}

func (recorded) Close() error { return nil }

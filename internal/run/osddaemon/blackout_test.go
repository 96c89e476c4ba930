package osddaemon

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestBlackout kills all OSDs, and removes the newest writes from osd.0 without leaving a trace in its store. osd.2 was
// already down, so only osd.1 has those writes, and it restarts last. Until then the PGs must wait, and health must say
// why.
func TestBlackout(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	mon := filepath.Join(t.TempDir(), "mon")
	must(programs.Put("mon", mon))
	l, err := lab.Up(ctx, lab.Options{
		Dir: filepath.Join(t.TempDir(), "lab"), Mons: 1, OSDs: 3, Pool: lab.Pool{PGs: 4}, Bin: lab.Binaries{Mon: mon, OSD: built()},
	})
	must(err)
	t.Cleanup(func() { must(l.Down(context.Background())) })
	c, err := l.Connect(ctx)
	must(err)
	defer c.Close()
	pool, err := c.Pool(ctx, "demo")
	must(err)
	const objects = 40
	putAll := func(value string) {
		for i := range objects {
			_, err := pool.Put(ctx, fmt.Sprint(i), strings.NewReader(value), client.PutOptions{})
			must(err)
		}
	}

	must(l.Stop(ctx, "osd.2"))
	// osd.0 must not be marked down while it is paused. It would boot again, and once its newest writes are removed,
	// the monitors would reject its store for having no record of that boot.
	_, err = c.MonCommand(ctx, "flag set", client.Args{"flag": "nodown"})
	must(err)
	putAll("old")
	must(l.Pause(ctx, "osd.0"))
	before := readStore(t, l, "osd.0")
	must(l.Resume(ctx, "osd.0"))
	putAll("new")
	must(l.Kill(ctx, "osd.0"))
	must(l.Kill(ctx, "osd.1"))
	_, err = c.MonCommand(ctx, "flag unset", client.Args{"flag": "nodown"})
	must(err)
	for name, content := range before {
		must(os.WriteFile(name, content, 0o600))
	}

	must(l.Start(ctx, "osd.2"))
	must(l.Start(ctx, "osd.0"))
	awaitHealth(ctx, t, c, "waiting for osd.1: osd.0 stopped uncleanly")
	must(l.Start(ctx, "osd.1"))
	for i := range objects {
		if data, _, err := pool.Get(ctx, fmt.Sprint(i)); err != nil || string(data) != "new" {
			t.Errorf("object %d: %q, %v", i, data, err)
		}
	}
}

// readStore returns the files of an OSD's store that hold data, by name.
func readStore(t *testing.T, l *lab.Lab, osd string) map[string][]byte {
	t.Helper()
	daemons, err := l.List()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for _, d := range daemons {
		if d.Name != osd {
			continue
		}
		for _, pattern := range []string{"journal/*", "state", "block", "kv.db"} {
			names, _ := filepath.Glob(filepath.Join(d.Folder, pattern))
			for _, name := range names {
				if files[name], err = os.ReadFile(name); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return files
}

// awaitHealth waits until the health report contains a text.
func awaitHealth(ctx context.Context, t *testing.T, c *client.Client, want string) {
	t.Helper()
	var last []byte
	for !strings.Contains(string(last), want) {
		if answer, err := c.MonCommand(ctx, "health", nil); err == nil {
			last = answer.JSON
		}
		if err := lab.Sleep(ctx, 50*time.Millisecond); err != nil {
			t.Fatalf("health never said %q: %s", want, last)
		}
	}
}

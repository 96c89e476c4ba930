package v1

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/lab"
)

// TestOptIntoErasure checks that an erasure pool cannot be created while daemons of older releases are running, and
// that such daemons are locked out once it exists. Clients of older releases keep working, and can use the pool even
// while it is degraded.
func TestOptIntoErasure(t *testing.T) {
	begin(t)
	needPython(t, "zmq, cryptography, yaml")
	oldest, old, now := v01.programs(t), v02.programs(t), current.programs(t)
	c := startPresent(t, lab.Options{Mons: 1})
	create := []string{"pool", "create", "cold", "erasure", "ec21", "--pg-num", "4"}
	c.run(now.zeph(), "osd", "erasure-code-profile", "set", "ec21", "k=2", "m=1")
	c.replace("mon.a", old) // creating a profile alone does not prevent a downgrade
	c.fails(c.command(now.zeph(), create...), "runs an older release")
	c.replace("mon.a", now)
	c.replace("osd.2", old)
	c.fails(c.command(now.zeph(), create...), "osd.2 (zeph-osd")
	c.use(now)
	must(t, c.Stop(t.Context(), "osd.2"))
	c.run(now.zeph(), create...)
	c.fails(c.command(old.daemons().OSD, "run", "--data", filepath.Join(c.Dir(), "osd.2"), "--cluster", c.ClusterFile()),
		"(erasure); upgrade it")
	must(t, c.Start(t.Context(), "osd.2"))
	c.waitHealthy(0)

	data, file := make([]byte, 100_001), filepath.Join(t.TempDir(), "data")
	rand.NewChaCha8([32]byte{}).Read(data)
	must(t, os.WriteFile(file, data, 0o666))
	c.run(oldest.zeph(), "put", "cold/by-0.1", file)
	must(t, c.Stop(t.Context(), "osd.0"))
	c.run(old.zeph(), "put", "cold/by-0.2", file)
	c.run(old.zeph(), "put", "demo/by-0.2", file)
	for _, name := range []string{"cold/by-0.1", "cold/by-0.2", "demo/by-0.2"} {
		for who, got := range map[string][]byte{
			"zeph 0.1":   c.run(oldest.zeph(), "cat", name),
			"zeph 0.2":   c.run(old.zeph(), "cat", name),
			"Python 0.1": run(t, c.pyclient(v01, "get", name)),
			"Python 0.2": run(t, c.pyclient(v02, "get", name)),
		} {
			if !bytes.Equal(got, data) {
				t.Errorf("%s reads %d bytes of %s that differ from what was written", who, len(got), name)
			}
		}
	}
}

package v1

import (
	"flag"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/pkg/client"
)

var soak = flag.Duration("soak", 0, "duration of TestSoakUpdate")

// TestSoakUpdate upgrades and downgrades daemons between release 0.1 and the current tree in random order, while two
// client programs keep the cluster under load. A downgraded OSD gets an empty disk, because release 0.1 cannot read the
// current store format.
func TestSoakUpdate(t *testing.T) {
	if *soak == 0 {
		t.Skip("takes minutes: make soak-update")
	}
	old, now := v01.programs(t), current.programs(t)
	oldNotes, newNotes := v01.notes(t), current.notes(t)
	c := startReleased(t, old, "--osds", "6", "--hosts", "3")
	stored := c.fill()
	endOld, endNew := c.load(oldNotes, "released"), c.load(newNotes, "present")
	daemons, err := c.List()
	must(t, err)
	converted := make(map[string]bool)
	for began := time.Now(); time.Since(began) < *soak && !t.Failed(); {
		name, p := daemons[rand.N(len(daemons))].Name, []programs{old, now}[rand.N(2)]
		if p == old && converted[name] {
			c.replaceDisk(name, p)
		} else {
			c.replace(name, p)
		}
		converted[name] = p == now && strings.HasPrefix(name, "osd.")
	}
	endOld()
	endNew()
	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
}

// replaceDisk restarts an OSD with an empty disk and the given release's binaries, and waits until it has recovered all
// its data.
func (c *cluster) replaceDisk(name string, p programs) {
	c.t.Helper()
	must(c.t, c.Stop(c.t.Context(), name))
	c.zeph(p, "osd", "lost", name, "--yes")
	c.use(p)
	must(c.t, c.Replace(c.t.Context(), name))
	must(c.t, c.Start(c.t.Context(), name))
	c.waitHealthy(0)
	c.t.Logf("%s runs %s with an empty disk", name, filepath.Base(string(p)))
}

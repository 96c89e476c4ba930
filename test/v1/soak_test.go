package v1

import (
	"flag"
	"math/rand/v2"
	"testing"
	"time"

	"zeph/pkg/client"
)

var soak = flag.Duration("soak", 0, "duration of TestSoakUpdate")

// TestSoakUpdate upgrades and downgrades daemons between the previous release and the current tree in random order,
// while two client programs keep the cluster under load.
func TestSoakUpdate(t *testing.T) {
	if *soak == 0 {
		t.Skip("takes minutes: make soak-update")
	}
	old, now := previous.programs(t), current.programs(t)
	oldNotes, newNotes := previous.notes(t), current.notes(t)
	c := startReleased(t, old, "--osds", "6", "--hosts", "3")
	stored := c.fill()
	endOld, endNew := c.load(oldNotes, "released"), c.load(newNotes, "present")
	daemons, err := c.List()
	must(t, err)
	for began := time.Now(); time.Since(began) < *soak && !t.Failed(); {
		c.replace(daemons[rand.N(len(daemons))].Name, []programs{old, now}[rand.N(2)])
	}
	endOld()
	endNew()
	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
}

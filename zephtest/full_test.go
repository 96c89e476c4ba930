package zephtest_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// These tests lead three hosts into each circle of docs/internals/waits.md that needs an operator, and then do what
// health advises.

// smallCluster has three hosts with OSDs of 8 MiB.
type smallCluster struct {
	*zephtest.Cluster
	t        *testing.T
	capacity *uint64                   // of the OSDs that start from now on
	raw      map[string][]osdmap.OSDID // where CRUSH maps each PG
}

func startSmall(t *testing.T, osds, logEntries int) smallCluster {
	capacity := new(uint64(8 << 20))
	c := zephtest.Start(t, 1, osds, zephtest.Hosts(3), zephtest.Small(capacity, logEntries))
	return smallCluster{c, t, capacity, map[string][]osdmap.OSDID{}}
}

// poolOn creates a pool with one PG, which has the given id, on the given OSDs.
func (c smallCluster) poolOn(pg string, osds ...osdmap.OSDID) client.Pool {
	c.Command(nil, "pool create", client.Args{"name": "p" + pg, "pg_num": "1"})
	var list status.PGList
	c.Command(&list, "pg ls", client.Args{"pool": "p" + pg})
	c.raw[pg] = list.PGs[0].Up
	c.move(pg, osds...)
	c.awaitClean()
	pool, err := c.Client().Pool(c.t.Context(), "p"+pg)
	c.check(err)
	return pool
}

// move maps a PG to the given OSDs, which are on the hosts h0, h1 and h2.
func (c smallCluster) move(pg string, osds ...osdmap.OSDID) {
	items := pg
	for _, from := range c.raw[pg] {
		if to := osds[from%3]; to != from {
			items += fmt.Sprintf(" %d %d", from, to)
		}
	}
	c.Command(nil, "osd upmap", client.Args{"items": items, "yes": "true"})
}

func (c smallCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// put writes the objects whose numbers are in [from, to).
func (c smallCluster) put(pool client.Pool, from, to, size int) {
	c.t.Helper()
	for i := from; i < to; i++ {
		_, err := pool.WriteAt(c.t.Context(), fmt.Sprint(i), 0, bytes.Repeat([]byte{1}, size))
		c.check(err)
	}
}

func (c smallCluster) remove(pool client.Pool, from, to int) {
	c.t.Helper()
	for i := from; i < to; i++ {
		c.check(pool.Remove(c.t.Context(), fmt.Sprint(i)))
	}
}

// awaitAdvice waits until a health check gives some advice, and returns all its steps.
func (c smallCluster) awaitAdvice(code, advice string) (steps string) {
	c.t.Helper()
	c.Wait("advising "+advice, func(st *status.Status) bool {
		return slices.ContainsFunc(st.Health.Checks, func(check status.Check) bool {
			steps = strings.Join(check.Next, "\n")
			return check.Code == code && strings.Contains(steps, advice)
		})
	})
	return steps
}

func (c smallCluster) awaitClean() {
	c.t.Helper()
	c.Wait("clean", func(st *status.Status) bool {
		return st.Health.Status == status.OK && len(st.PGs.States) == 1 && st.PGs.States[0].State == "active+clean"
	})
}

// returnFull makes osd.1 miss the deletion of most objects, and return full.
func (c smallCluster) returnFull() client.Pool {
	pool := c.poolOn("1.0", 0, 1, 2)
	c.poolOn("2.0", 0, 1, 2) // this pool is idle, so osd.1 stays in its acting set
	c.put(pool, 0, 100, 64<<10)
	c.Stop("osd.1")
	c.remove(pool, 10, 100)
	*c.capacity = 6700 << 10 // 96 % of this is used
	c.Restart("osd.1")
	return pool
}

func TestFullOSDReturnsAfterDeletes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startSmall(t, 3, 8)
		pool := c.returnFull()
		c.awaitAdvice("OSD_FULL", "zeph osd replace 1 --yes")
		c.Wait("writable", func(st *status.Status) bool { return slices.Equal(st.Flags, []string{"nearfull"}) })
		c.put(pool, 10, 20, 64<<10)
		c.Stop("osd.1")
		c.Command(nil, "osd replace", client.Args{"ids": "1", "yes": "true"})
		c.StartEmpty(1)
		c.awaitClean()
	})
}

// If the log still has the deletions, there is no circle.
func TestFullOSDReplaysDeletes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startSmall(t, 3, 1000)
		c.returnFull()
		c.awaitClean()
	})
}

func TestFullOSDsExchangePGs(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startSmall(t, 6, 8)
		a, b := c.poolOn("1.0", 0, 1, 2), c.poolOn("2.0", 3, 4, 5)
		c.put(a, 0, 100, 64<<10)
		c.put(b, 0, 100, 64<<10)
		c.move("1.0", 3, 1, 2)
		c.move("2.0", 0, 4, 5)
		if steps := c.awaitAdvice("PG_BACKFILL_FULL", "delete data"); !strings.Contains(steps, "add an OSD to host h0,") {
			t.Errorf("the advice does not name the host:\n%s", steps)
		}
		c.remove(a, 40, 100)
		c.remove(b, 40, 100)
		c.awaitClean()
	})
}

func TestEveryActingOSDIsFullAndBehind(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startSmall(t, 4, 1000)
		pool := c.poolOn("1.0", 0, 1, 2)
		c.put(pool, 0, 100, 64<<10)
		for i := range 3 {
			c.Stop(fmt.Sprint("osd.", i))
			c.put(pool, 100+i, 101+i, 16<<10)
			c.Restart(fmt.Sprint("osd.", i))
			c.awaitAdvice("PG_RECOVERY_FULL", "delete data")
		}
		c.move("1.0", 3, 1, 2)
		c.awaitAdvice("PG_RECOVERY_FULL", "delete data")
		c.remove(pool, 50, 100)
		c.awaitClean()
	})
}

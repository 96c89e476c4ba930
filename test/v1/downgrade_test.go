package v1

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"testing"

	"zeph/pkg/client"
	"zeph/pkg/status"
)

// TestDowngrade backs the section "Downgrading" of docs/operate/upgrade.md. The current release creates a cluster, and
// uses every feature that a cluster can require, a rollback, and inline and encrypted S3 objects. Then each daemon
// returns to the previous release under load, and later to the current one.
func TestDowngrade(t *testing.T) { forPrevious(t, testDowngrade) }

func testDowngrade(t *testing.T, r release) {
	old, now := r.programs(t), current.programs(t)
	oldGateway, oldNotes := r.gateway(t), r.notes(t)
	c := startFilled(t, current, "3", "encrypt")
	c.rollBackLargeOmap()
	c.run(now.zeph(), "balancer", "mode", "upmap-read", "--yes")
	c.run(now.zeph(), "config", "set", "mon", "target_max_misplaced_ratio", "1")
	c.run(now.zeph(), "pool", "set", "demo", "pg_num", "16", "--yes")
	c.waitFor("the pool is resized", func() bool {
		var s status.Status
		must(t, json.Unmarshal(c.run(now.zeph(), "status", "-o", "json"), &s))
		return s.PGs.Total == 16+4+4 && len(s.Resizing) == 0
	})
	c.recoverOSD("osd.3", now, 2)

	daemons := []string{"osd.0", "mon.a", "osd.1", "mon.b", "osd.2", "mon.c", "osd.3"}
	end := c.load(oldNotes, "released")
	for _, name := range daemons {
		c.replace(name, old)
	}
	end()
	c.check()
	url, stop := c.startGateway(oldGateway)
	c.checkBuckets("after the downgrade", url, "resume")
	stop()

	must(t, c.Stop(t.Context(), "osd.0"))
	c.run(old.daemons().OSD, "store", "fsck", "--deep", "--data", filepath.Join(c.Dir(), "osd.0"))
	c.change(3)
	must(t, c.Start(t.Context(), "osd.0"))
	c.waitHealthy(0)
	for _, name := range daemons {
		c.replace(name, now)
	}
	c.check()
}

// rollBackLargeOmap rolls back an object whose omap the OSDs restore in several slices.
func (c *filled) rollBackLargeOmap() {
	c.t.Helper()
	const name = "small 21"
	ctx, want := c.t.Context(), c.pools["demo"][name]
	want.omap = maps.Clone(want.omap) // the snapshot monday keeps the small one
	c.withPool(func(pool client.Pool) {
		for batch := range 5 {
			entries := make(map[string][]byte)
			for i := range 500 {
				entries[fmt.Sprint("entry ", batch, i)] = fmt.Append(nil, i)
			}
			must(c.t, pool.SetOmap(ctx, name, entries))
			maps.Copy(want.omap, entries)
		}
		c.run(current.programs(c.t).zeph(), "snap", "create", "demo", "tuesday")
		tuesday, err := pool.Snap(ctx, "tuesday")
		must(c.t, err)
		_, err = pool.Put(ctx, name, bytes.NewReader(nil), client.PutOptions{})
		must(c.t, err)
		_, err = pool.Rollback(ctx, name, tuesday, client.PutOptions{})
		must(c.t, err)
	})
	c.pools["demo"][name] = want
}

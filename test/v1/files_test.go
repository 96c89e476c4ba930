package v1

import (
	"path/filepath"
	"slices"
	"testing"

	"zeph/pkg/client"
)

// TestLabs manages a running lab of a release with the current zeph, which must recognize the lab's processes.
func TestLabs(t *testing.T) { forPrevious(t, testLabs) }

func testLabs(t *testing.T, r release) {
	now := current.programs(t)
	c := startReleased(t, r.programs(t), "--mons", "1", "--osds", "3", "--no-page")
	stored := c.fill()
	lab := func(args ...string) {
		c.run(now.zeph(), slices.Concat([]string{"lab"}, args, []string{"--dir", c.Dir()})...)
	}
	// fsck needs the store's lock, so it fails while the OSD runs.
	stopped := func(name string) { c.run(now.daemons().OSD, "store", "fsck", "--data", filepath.Join(c.Dir(), name)) }
	lab("osd", "kill", "1")
	stopped("osd.1")
	lab("osd", "start", "1")
	c.waitHealthy(0)
	lab("down")
	for _, name := range []string{"osd.0", "osd.1", "osd.2"} {
		stopped(name)
	}
	c.use(now)
	lab("up")
	c.waitHealthy(0)
	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
}

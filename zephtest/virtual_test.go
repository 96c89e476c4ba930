package zephtest_test

import (
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestVirtualTime waits for the monitors to give up on a dead OSD, as the example in docs/use/go.md does.
func TestVirtualTime(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 4)
		pool := c.Pool("demo")
		put(t, pool, 0, 5)
		c.Kill("osd.1")
		time.Sleep(2 * time.Minute)
		c.WaitHealthy()
		c.Wait("without osd.1", func(st *status.Status) bool { return st.OSDs.In == 3 })
		get(t, pool, 5)
	})
}

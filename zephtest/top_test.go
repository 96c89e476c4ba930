package zephtest_test

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// In a cluster that requires authentication, a hot object shows up in "top", even after a leader change.
func TestTopFollowsTheLeader(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 3, 3, zephtest.Auth())
		pool := c.Pool("hot")
		hammer := func(name string) {
			for seen := false; !seen; {
				if _, err := pool.WriteAt(t.Context(), name, 0, []byte("x")); err != nil {
					t.Fatal(err)
				}
				time.Sleep(20 * time.Millisecond) // lets virtual time pass
				var top status.Top
				c.Command(&top, "top", nil)
				seen = slices.ContainsFunc(top.Objects, func(o status.TopObject) bool {
					return o.Name == name && o.Client == "client.admin" && o.WriteBytes > 0
				})
			}
		}
		hammer("before")
		var s status.Status
		c.Command(&s, "status", nil)
		c.Stop("mon." + s.Mons.Leader)
		hammer("after")
	})
}

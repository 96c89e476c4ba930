package zephtest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestLogCountsWhatWasCopied compares the cluster log with what an OSD has missed, and with what it then gives away.
func TestLogCountsWhatWasCopied(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		pool := c.Pool("demo")
		lines := func() []status.LogLine {
			var log status.LogLines
			c.Command(&log, "log", client.Args{"last": "1000"})
			return log.Lines
		}
		want := func(start string) {
			t.Helper()
			c.WaitHealthy()
			time.Sleep(10 * time.Second)
			if !slices.ContainsFunc(lines(), func(l status.LogLine) bool { return strings.HasPrefix(l.Text, start) }) {
				t.Errorf("no line starts with %q: %v", start, lines())
			}
		}
		c.Kill("osd.2")
		for i := range 40 {
			if _, err := pool.Append(t.Context(), fmt.Sprint(i), make([]byte, 1<<10)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		c.Restart("osd.2")
		want("the failure of osd.2 affected")
		want("recovery has finished: it copied 40 objects (40 KiB) in ")

		c.Command(nil, "flag set", client.Args{"flag": "noin"})
		added := c.AddOSD()
		c.Wait("the new OSD is up", func(s *status.Status) bool { return s.OSDs.Up == 4 })
		c.Command(nil, "flag set", client.Args{"flag": "norecover"})
		c.Command(nil, "flag set", client.Args{"flag": "nobackfill"})
		c.Command(nil, "osd in", client.Args{"id": added})
		c.Command(nil, "osd out", client.Args{"id": "0", "yes": "true", "force": "true"})
		for _, flag := range []string{"noin", "norecover", "nobackfill"} {
			c.Command(nil, "flag unset", client.Args{"flag": flag})
		}
		want("rebalancing has finished: it copied 40 objects (40 KiB) in ")

		before := len(lines())
		time.Sleep(time.Minute)
		if idle := lines()[before:]; len(idle) > 0 {
			t.Errorf("an idle cluster has logged %v", idle)
		}
	})
}

package cli

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
	"zeph/zephtest"
)

// A pool whose rule ignores hosts is pointed out, and the advice ends that.
func TestPoolThatSharesHosts(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s := &shell{t, zephtest.Start(t, 1, 4)}
		s.ok(nil, "crush", "move", "osd.0", "host=big", "root=default")
		s.ok(nil, "crush", "move", "osd.1", "host=big", "root=default")
		s.ok(nil, "crush", "rule", "create-replicated", "by-osd", "--type", "osd")
		s.ok(nil, "pool", "create", "s3", "--rule", "by-osd", "--pg-num", "8")
		time.Sleep(10 * time.Second) // virtual
		s.fails(cmdline.ExitFailed, "pool s3 has the rule by-osd", "host", "maintenance", "enter", "big")
		text, advice, found := strings.Cut(s.ok(nil, "status"), "to separate them: ")
		if !found || !strings.Contains(text, "HEALTH_OK") {
			t.Fatal(text + advice)
		}
		for command := range strings.SplitSeq(advice, "&&") {
			s.ok(nil, strings.Fields(command)[1:]...)
		}
		if text := s.ok(nil, "status"); strings.Contains(text, "share a host") {
			t.Error(text)
		}
	})
}

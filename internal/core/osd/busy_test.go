package osd

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func TestLargePartsDoNotWaitForLaterMaps(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("change nothing"))
	c := p.core
	for _, tt := range []struct {
		name     string
		interval osdmap.Epoch
		bytes    int
		waits    bool
	}{
		{"a large part", c.epoch(), sched.Large, false},
		{"a large part of an unknown interval", c.epoch() + 1, sched.Large, true},
		{"a small part", c.epoch(), sched.Large - 1, true},
	} {
		head := wire.PGHead{Interval: tt.interval}
		for _, body := range []any{&wire.PGPush{PGHead: head}, &wire.PGBundle{PGHead: head}} {
			m := core.Received{Epoch: c.epoch() + 1, Body: body, Bulk: make([]byte, tt.bytes)}
			if got := c.waiting.mustWait(&m); got != tt.waits {
				t.Errorf("%s in a %T: waits is %v", tt.name, body, got)
			}
		}
	}
}

func TestSlowDiskIsNotHung(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, tt := range []struct {
		name           string
		after, stalled time.Duration // time since the probe was submitted, and since the commit last made progress
		hangs          bool
	}{
		{"a short commit", 900 * ms, 900 * ms, false},
		{"a commit that has only started", 1100 * ms, 1090 * ms, true},
		{"a long commit that makes progress", 10_000 * ms, 300 * ms, false},
		{"a long commit that has stopped", 10_000 * ms, 1600 * ms, true},
	} {
		c := New(Config{})
		c.now.Mono = 10 * time.Second
		c.commits.proveDisk()
		c.now.Mono, c.stats.Stalled = c.now.Mono+tt.after, tt.stalled
		c.commits.noteStats()
		if got := c.commits.diskHangs(); got != tt.hangs {
			t.Errorf("%s: hangs is %v", tt.name, got)
		}
	}
}

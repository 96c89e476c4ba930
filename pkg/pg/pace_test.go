package pg

import (
	"testing"
	"time"

	"zeph/pkg/core"
)

// TestRecoveryRests checks that recovery pauses after a large object, and only while clients are active.
func TestRecoveryRests(t *testing.T) {
	const ms = time.Millisecond
	for _, test := range []struct {
		name   string
		busy   bool
		bytes  uint64
		client bool // a client waited for the object
		rest   time.Duration
		atOnce int
	}{
		{"a long object", true, 4 << 20, false, 80 * ms, 1},
		{"a long object for a client", true, 4 << 20, true, 0, 1},
		{"a short object", true, 4 << 10, false, 0, 4},
		{"clients are idle", false, 4 << 20, false, 0, 4},
	} {
		p := pace{host: &host{settings: Settings{Busy: test.busy}.withDefaults()}}
		p.refill()
		p.now = core.Time{Mono: time.Second}
		p.transferred(test.bytes, p.now.Mono-20*ms, test.client)
		if got := p.transfersAtOnce(); got != test.atOnce {
			t.Errorf("%s: %d at once, expected %d", test.name, got, test.atOnce)
		}
		for _, after := range []time.Duration{0, 79 * ms, 80 * ms} {
			p.now.Mono = time.Second + after
			if got, want := p.hasBudget(), after >= test.rest; got != want {
				t.Errorf("%s: after %v the next may begin: %v, expected %v", test.name, after, got, want)
			}
		}
	}
}

// TestIdleRecovery checks that recovery ignores its budget only while clients are idle, and that it uses its
// whole window only for small objects.
func TestIdleRecovery(t *testing.T) {
	for busy, atOnce := range map[bool]int{false: 32, true: 4} {
		p := pace{host: &host{settings: Settings{Busy: busy, IdleDepth: 32}.withDefaults()}}
		p.refill()
		for range 1000 {
			p.spend(4 << 10)
			p.transferred(4<<10, 0, false)
		}
		if p.hasBudget() == busy || p.transfersAtOnce() != atOnce {
			t.Errorf("busy %v: budget %v, %d at once, expected %d", busy, p.hasBudget(), p.transfersAtOnce(), atOnce)
		}
		if p.transferred(4<<20, 0, false); p.transfersAtOnce() != map[bool]int{false: 8, true: 1}[busy] {
			t.Errorf("busy %v: %d at once after a large object", busy, p.transfersAtOnce())
		}
	}
}

// TestSlowTransferShrinksWindow checks that a slow disk does not get more transfers than it can finish before they are
// sent again.
func TestSlowTransferShrinksWindow(t *testing.T) {
	p := pace{host: &host{settings: Settings{IdleDepth: 128}.withDefaults()}}
	for range 100 {
		p.transferred(4<<10, 0, false)
	}
	p.now.Mono = 2 * p.settings.Repeat
	for _, size := range []uint64{4 << 10, 4 << 20} {
		if p.transferred(size, 0, false); p.transfersAtOnce() != p.settings.RecoveryOps {
			t.Errorf("%d at once after a slow transfer of %d bytes", p.transfersAtOnce(), size)
		}
	}
}

// TestIdleWindow checks that full-speed recovery limits the bytes in flight, and that it starts transfers in groups
// only when the concurrency limit is high.
func TestIdleWindow(t *testing.T) {
	for _, test := range []struct {
		size             uint64
		atOnce, refillAt int
	}{{4 << 10, 128, 96}, {200 << 10, 40, 30}, {4 << 20, 8, 8}} {
		p := pace{host: &host{settings: Settings{IdleDepth: 128}.withDefaults()}}
		for range 1000 {
			p.transferred(test.size, 0, false)
		}
		if got := p.transfersAtOnce(); got != test.atOnce {
			t.Errorf("%d bytes: %d at once, expected %d", test.size, got, test.atOnce)
		}
		if p.waitsForGroup(test.refillAt) || test.refillAt < test.atOnce && !p.waitsForGroup(test.refillAt+1) {
			t.Errorf("%d bytes: new transfers do not start when %d are left", test.size, test.refillAt)
		}
	}
}

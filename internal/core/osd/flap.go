package osd

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// falls records the times at which this OSD was marked down while it was still running (a "fall"). If the cause
// persists, peers report the OSD again as soon as it boots, and each such flap costs two epochs and two rounds of
// peering for all of its PGs. To limit flapping, an OSD that was marked down boots again only once enough peers reply
// to its pings (like Ceph's _is_healthy), and backs off if it is marked down repeatedly. (A Ceph OSD instead exits
// after being marked down five times in ten minutes.)
type falls struct {
	at []time.Duration // times of the falls within fallWindow, oldest first
	// when the OSD last told the monitors that it is waiting to boot; reset to 0 when it is marked down
	sent time.Duration
	why  string // last logged reason for waiting to boot; empty if none since the OSD was marked down
}

const (
	fallWindow = 10 * time.Minute
	freeFalls  = 2                // times the OSD may be marked down within fallWindow before backoff starts
	maxDelay   = 30 * time.Second // maximum backoff after repeated falls
	// unreachedWait is the initial limit on how long an OSD that was marked down waits for peers to reply before it
	// boots anyway. Without a limit it could wait forever, because every OSD that the osdmap shows as up may in fact
	// have exited.
	unreachedWait = time.Minute
	maxDoublings  = 4               // unreachedWait doubles each time the OSD is marked down, up to this many times
	waitsEvery    = 2 * time.Second // how often to tell the monitors that the OSD is waiting
)

// add records that the OSD was marked down at the given time.
func (f *falls) add(now time.Duration) {
	f.at = slices.DeleteFunc(f.at, func(at time.Duration) bool { return now-at > fallWindow })
	f.at = append(f.at, now)
	f.sent, f.why = 0, ""
}

// last returns when the OSD was last marked down.
func (f *falls) last() time.Duration { return f.at[len(f.at)-1] }

// delay returns how long the OSD backs off before it boots again. The backoff is one second after the OSD is marked
// down for the third time within fallWindow, and doubles each time after that.
func (f *falls) delay() time.Duration {
	n := len(f.at) - freeFalls
	if n <= 0 {
		return 0
	}
	return min(time.Second<<min(n-1, 10), maxDelay)
}

// maxWait returns how long the OSD waits for enough peers to reply, measured from when it was last marked down.
func (f *falls) maxWait() time.Duration { return unreachedWait << min(len(f.at)-1, maxDoublings) }

// reportWait logs why the OSD is waiting to boot again, and sends the reason to the monitors.
func (l *lifecycle) reportWait(why string) {
	f := &l.falls
	if l.now.Mono-f.last() < l.probeInterval() {
		return // the replies to the first pings may still be in flight
	}
	if f.why == "" {
		l.cfg.Rare.Sometimes("osd waits before it boots again")
		l.log(core.Warn, "waiting before booting again", "why", why, "epoch", l.epoch())
		f.why = why
	}
	if f.sent == 0 || l.now.Mono-f.sent >= waitsEvery {
		f.sent = max(l.now.Mono, 1)
		l.mons.ask(wire.TypeBoot, &wire.Boot{OSD: l.cfg.ID, GID: l.gid, Store: l.super.Store, Waits: why, LostAddr: l.lostAddr}, time.Second, func(core.Answered) {})
	}
}

// whyWait returns why the OSD has to wait before it boots again, or an empty string if it can boot.
func (l *lifecycle) whyWait() string {
	if len(l.falls.at) == 0 || l.isSuperseded() { // its peers would never reply, and the monitors must hear of it
		return ""
	}
	if l.lostAddr != "" {
		return "its machine no longer has the address " + l.lostAddr
	}
	since := l.now.Mono - l.falls.last()
	if left := l.falls.delay() - since; left > 0 {
		return fmt.Sprintf("it was marked down %d times in %d minutes; booting again in %d s", len(l.falls.at), fallWindow/time.Minute, (left+time.Second-1)/time.Second)
	}
	if since >= l.falls.maxWait() {
		return ""
	}
	return l.beats.whyUnreached()
}

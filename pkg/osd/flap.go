package osd

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// falls records when this OSD was marked down although it ran. If the cause persists, its peers will report it again after it boots. Each such fall
// costs two epochs, and all its PGs peer twice. So after a fall the OSD boots only when enough peers answer it (Ceph: _is_healthy). After repeated
// falls it also waits longer each time (in Ceph such an OSD ends after five falls in ten minutes).
type falls struct {
	at   []time.Duration // times of the falls within fallWindow, the latest last
	sent time.Duration   // when the monitors were last informed that the OSD waits after this fall; 0: not yet
	why  string          // logged reason for which the OSD waits after this fall; empty: none yet
}

const (
	fallWindow    = 10 * time.Minute
	freeFalls     = 2                // number of falls in fallWindow that cause no delay
	maxDelay      = 30 * time.Second // longest delay because of repeated falls
	unreachedWait = time.Minute      // after the first fall the OSD waits at most this long for peers: all that the osdmap has up may have ended
	maxDoublings  = 4                // unreachedWait doubles with each fall, at most this many times
	waitsEvery    = 2 * time.Second  // interval of messages to the monitors that the OSD waits
)

// add records a fall.
func (f *falls) add(now time.Duration) {
	f.at = slices.DeleteFunc(f.at, func(at time.Duration) bool { return now-at > fallWindow })
	f.at = append(f.at, now)
	f.sent, f.why = 0, ""
}

// last returns the time of the last fall.
func (f *falls) last() time.Duration { return f.at[len(f.at)-1] }

// delay returns how long the OSD waits after the last fall because there were several: a second after the third one, and twice as long each time.
func (f *falls) delay() time.Duration {
	n := len(f.at) - freeFalls
	if n <= 0 {
		return 0
	}
	return min(time.Second<<min(n-1, 10), maxDelay)
}

// maxWait returns how long after the last fall the OSD waits at most until enough peers answer.
func (f *falls) maxWait() time.Duration { return unreachedWait << min(len(f.at)-1, maxDoublings) }

// reportWait logs why the OSD waits before it boots again, and sends the reason to the monitors.
func (l *lifecycle) reportWait(why string) {
	f := &l.falls
	if l.now.Mono-f.last() < l.set.HeartbeatInterval {
		return // the first pings may not be answered yet
	}
	if f.why == "" {
		l.cfg.Rare.Sometimes("osd waits before it boots again")
		l.log(core.Warn, "waits before it boots again", "why", why, "epoch", l.epoch())
		f.why = why
	}
	if f.sent == 0 || l.now.Mono-f.sent >= waitsEvery {
		f.sent = max(l.now.Mono, 1)
		l.mons.ask(wire.TypeBoot, &wire.Boot{OSD: l.cfg.ID, GID: l.gid, Store: l.super.Store, Waits: why}, time.Second, func(core.Answered) {})
	}
}

// whyWait returns why the OSD has to wait before it boots again, or an empty string if it can boot.
func (l *lifecycle) whyWait() string {
	if len(l.falls.at) == 0 {
		return ""
	}
	since := l.now.Mono - l.falls.last()
	if left := l.falls.delay() - since; left > 0 {
		return fmt.Sprintf("it was marked down %d times in %d minutes; boots again in %d s", len(l.falls.at), fallWindow/time.Minute, (left+time.Second-1)/time.Second)
	}
	if since >= l.falls.maxWait() {
		return ""
	}
	return l.beats.whyUnreached()
}

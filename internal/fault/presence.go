package fault

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"sync"
	"time"
)

// A sign is a fact that a daemon shows by a lock on one byte of a Dir. Each sign and daemon has a range of 2^32 bytes,
// and the position of the lock within it is a stamp.
type sign int64

const (
	awake   sign = iota // when it last found a pause of its own in the list
	obeying             // it understands the list; the daemons of release 0.13 do not show this
	started             // when its process started
)

const signBytes = 1 << 32

// rangeOf returns the first byte of a daemon's sign.
func (s sign) rangeOf(daemon string) int64 {
	h := fnv.New64a()
	h.Write([]byte(daemon))
	return int64(s)<<61 | int64(h.Sum64()&(1<<29-1))<<32
}

// stampOf returns the low bits of a time's Unix milliseconds. They are never 0, which stands for no stamp.
func stampOf(t time.Time) uint32 { return max(1, uint32(t.UnixMilli())) }

// timeOf is the inverse of stampOf, for a time in the 49 days before now.
func timeOf(stamp uint32, now time.Time) time.Time {
	const slack = time.Minute // it may have been taken after now was read
	latest := now.Add(slack).UnixMilli()
	return time.UnixMilli(latest - int64(uint32(latest)-stamp))
}

// ownIncarnation identifies this process.
var ownIncarnation = stampOf(time.Now())

// presence is this process's hold on a Dir. A process loses its locks on a directory when it closes any descriptor of
// it, so it opens only one, and keeps it.
type presence struct {
	open   func() (*os.File, error)
	stamps sync.Map // maps the ranges that it has locked to their stamps, because a process does not see its own locks
}

var presences sync.Map // maps a Dir to its *presence

// Acknowledge shows, until this process exits, that a daemon obeys the faults in d. It writes nothing. It ignores
// errors, because the daemon must start anyway; Ungated then lists the daemon.
func (d Dir) Acknowledge(daemon string) {
	d.show(obeying, daemon, 1) // first, for isTooOld
	d.show(started, daemon, ownIncarnation)
}

// isTooOld reports whether a daemon is known to run, but does not understand the list.
func (d Dir) isTooOld(daemon string) bool {
	before, _ := d.stamp(started, daemon)
	obeys, err := d.stamp(obeying, daemon)
	after, _ := d.stamp(started, daemon) // it may have exited in between
	return err == nil && obeys == 0 && before != 0 && after == before
}

// noteAwake shows that the daemon of a pause is running again.
func (d Dir) noteAwake(pause *Fault, now time.Time) {
	if _, hasWoken := d.wakeOf(pause, now); hasWoken {
		return
	}
	if earliest := pause.Since.Add(time.Millisecond); now.Before(earliest) { // the clock has been set back
		now = earliest
	}
	d.show(awake, pause.Daemon(), stampOf(now))
}

// wakeOf returns when the daemon of a pause noticed that it had been resumed.
func (d Dir) wakeOf(pause *Fault, now time.Time) (at time.Time, hasWoken bool) {
	stamp, _ := d.stamp(awake, pause.Daemon()) // without a stamp, the pause stays listed
	at = timeOf(stamp, now)
	return at, stamp != 0 && at.After(pause.Since)
}

func (d Dir) show(s sign, daemon string, stamp uint32) {
	entry, _ := presences.LoadOrStore(d, &presence{open: sync.OnceValues(func() (*os.File, error) { return os.Open(string(d)) })})
	p := entry.(*presence)
	if f, err := p.open(); err == nil {
		if old, _ := p.stamps.Swap(s.rangeOf(daemon), stamp); old != stamp { // or the sign would vanish for a moment
			lockByte(f, s.rangeOf(daemon), stamp)
		}
	}
}

// stamp returns the stamp of a daemon's sign, or 0 if no process shows the sign.
func (d Dir) stamp(s sign, daemon string) (uint32, error) {
	var f *os.File
	var err error
	if entry, isDaemon := presences.Load(d); isDaemon {
		p := entry.(*presence)
		if own, ok := p.stamps.Load(s.rangeOf(daemon)); ok {
			return own.(uint32), nil
		}
		f, err = p.open()
	} else if f, err = os.Open(string(d)); err == nil {
		defer f.Close()
	}
	if err != nil {
		return 0, err
	}
	return lockedByte(f, s.rangeOf(daemon))
}

// Ungated returns the given daemons for which no process obeys the faults in d.
func (d Dir) Ungated(daemons []string) (ungated []string, err error) {
	for _, name := range daemons {
		stamp, err := d.stamp(obeying, name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the locks of %s: %w", d, err)
		}
		if stamp == 0 {
			ungated = append(ungated, name)
		}
	}
	return ungated, nil
}

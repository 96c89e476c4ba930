package realtime

import (
	"sync/atomic"
	"time"
)

// alarm wakes the loop at a given time. It causes most of an idle daemon's wakeups, so it must be cheap. On Linux a
// time.Timer is expensive, because the Go runtime waits for it with millisecond precision while the runtime's sysmon
// thread keeps waking up. On Linux the alarm therefore uses a timerfd, which the kernel makes readable at the deadline.
type alarm struct {
	at    time.Duration // when the alarm fires, on the loop's clock
	rung  atomic.Bool   // the alarm has fired and has not been rearmed
	file  *timerFile    // the timerfd; nil if the alarm uses a time.Timer instead
	timer *time.Timer
}

// newAlarm returns an alarm that calls ring when it fires; ring must not block. Only the loop goroutine may use the
// alarm. If cheap is false, the alarm uses a time.Timer instead of a timerfd. A time.Timer is better for tests with a
// fake clock, and for clients, since one process may run thousands of clients.
func newAlarm(ring func(), cheap bool) *alarm {
	a := new(alarm)
	a.rung.Store(true)
	now := func() {
		a.rung.Store(true) // must happen before the loop wakes up and sets the alarm again
		ring()
	}
	if cheap {
		a.file = openTimerFile(now)
	}
	if a.file == nil {
		a.timer = time.AfterFunc(time.Hour, now)
	}
	return a
}

// set makes the alarm fire no later than the given time. Allowing it to fire early saves a system call in the common
// case where the loop waits for the same deadline again.
func (a *alarm) set(at, now time.Duration) {
	if !a.rung.Load() && a.at <= at {
		return
	}
	a.at = at
	a.rung.Store(false)
	in := max(at-now, 1)
	if a.file != nil {
		a.file.set(in)
	} else {
		a.timer.Reset(in)
	}
}

func (a *alarm) stop() {
	if a.file != nil {
		a.file.close()
	} else {
		a.timer.Stop()
	}
}

package realtime

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// loop owns the core. Only the goroutine that has claimed the loop from the mailbox may use it; see borrow.go.
type loop struct {
	*World
	core    core.Core
	clock   clock
	timers  timers
	due     *alarm // rings when the next task or timer is due
	tasks   []periodicTask
	events  []core.Event
	effects []core.Effect
	results []core.Token // the reads of this turn whose results count as unsent replies
	ended   error        // why the loop has ended; nil while it runs
}

// periodicTask is work that the loop does periodically. It may run up to one interval late, so that an idle loop does
// not have to wake up just for this task. The core's timers usually wake the loop more often anyway.
type periodicTask struct {
	every, next time.Duration
	do          func()
}

// errExit means that the core asked to exit without an error.
var errExit = errors.New("exit")

var errPanicked = errors.New("the core panicked")

func (w *World) loop(c core.Core) error {
	l := &loop{World: w, core: c, clock: clock{read: w.cfg.Clock, skew: w.cfg.WallSkew}, due: newAlarm(w.box.wakeLoop, w.cheapAlarm)}
	defer l.due.stop()
	l.repeat(closeIdleEvery, func() { w.closeIdleLinks(l.clock.last) })
	if w.cfg.Entity.Kind() == wire.OSD {
		l.repeat(reportInProgressEvery, w.reportInProgress)
		l.repeat(evictSlowEvery, w.evictSlowClient)
	}
	if w.store != nil {
		l.repeat(statsEvery, w.store.sendStats)
	}
	if w.readers != nil {
		l.repeat(evictSlowEvery, w.readers.review)
		l.repeat(evictSlowEvery, w.readers.skipLateReads)
	}
	w.running = l
	for {
		for l.pass() {
		}
		if l.ended == errExit { // keep the claim, so that no goroutine uses the core again
			return nil
		} else if l.ended != nil {
			return l.ended
		}
		w.box.release(false)
		l.await()
	}
}

// await blocks until the loop's own goroutine has been woken and has claimed the loop.
func (l *loop) await() {
	select {
	case <-l.box.wake:
	case <-l.killed:
	}
	if l.cfg.Entity.Kind() == wire.Client {
		// Let other runnable goroutines post their operations first, so that one system call sends them all.
		runtime.Gosched()
	}
	for !l.box.claim(true) {
		<-l.box.wake
	}
}

// pass runs the periodic tasks and timers that are due, and then one turn. It returns false if the loop has ended. If
// there are no events, it sets the alarm and also returns false.
func (l *loop) pass() bool {
	select {
	case <-l.killed:
		l.ended = cmp.Or(l.ended, l.cause, errExit)
	default:
	}
	if l.ended != nil {
		return false
	}
	l.events = l.box.take(l.events[:0])
	// read the clock after taking the events, because lease checks must not use a stale time (protocol 16.2)
	now := l.clock.now()
	l.runDue(now.Mono)
	if len(l.events) == 0 {
		l.setAlarm(now.Mono)
		return false
	}
	// If the turn panics, errPanicked remains set, so the loop stays stopped even if a borrower's caller recovers.
	l.ended = errPanicked
	l.ended = l.turn(now)
	return l.ended == nil
}

func (l *loop) repeat(every time.Duration, do func()) {
	l.tasks = append(l.tasks, periodicTask{every, l.clock.mono() + every, do})
}

// runDue runs the periodic tasks that are due, and queues an event for each timer that is due.
func (l *loop) runDue(now time.Duration) {
	if l.store != nil {
		l.store.push() // finished transactions may have freed space in the store's queue
	}
	for i := range l.tasks {
		if c := &l.tasks[i]; now >= c.next {
			c.next = now + c.every
			c.do()
		}
	}
	for key, ok := l.timers.takeDue(now); ok; key, ok = l.timers.takeDue(now) {
		l.box.put(core.Fired{Key: key})
	}
}

// setAlarm arranges for the loop to be woken when the next task or timer is due. now is the current time.
func (l *loop) setAlarm(now time.Duration) {
	until := l.tasks[0].next + l.tasks[0].every
	for _, c := range l.tasks[1:] {
		until = min(until, c.next+c.every)
	}
	if l.store != nil && l.store.waitingCount.Load() > 0 {
		until = min(until, l.clock.last+resubmitEvery)
	}
	if at, ok := l.timers.next(); ok {
		until = min(until, at)
	}
	l.due.set(until, now)
}

// turn passes one batch of events (l.events) to the core, and executes the resulting effects.
func (l *loop) turn(now core.Time) error {
	defer l.sending.Write()
	l.turnBegan.Store(int64(now.Mono))
	l.lastTurn.Store(int64(now.Mono))
	defer l.turnBegan.Store(noTurn)
	for _, ev := range l.events {
		l.step(now, ev)
	}
	if l.store != nil {
		l.store.sendChangedStats(now.Mono)
	}
	for i, e := range l.effects {
		l.effects[i] = nil
		if err := l.carryOut(e); err != nil {
			return err
		}
	}
	l.effects = l.effects[:0]
	if len(l.results) > 0 {
		l.readers.resultsSent(l.results)
		l.results = l.results[:0]
	}
	clear(l.events)
	return nil
}

func (l *loop) step(now core.Time, ev core.Event) {
	if done, ok := ev.(core.ReadDone); ok {
		if resultBytes(done.Result) > 0 {
			l.results = append(l.results, done.Token)
		}
		l.stepRead(now, done.Token, ev)
		return
	}
	r, ok := ev.(core.Received)
	if !ok || r.Request&oneWay == 0 {
		l.effects = append(l.effects, l.core.Step(now, ev)...)
		return
	}
	held := l.box.takeMessage(r.Request)
	r.Request = 0
	l.effects = append(l.effects, l.core.Step(now, r)...)
	held.Release()
}

func (l *loop) carryOut(e core.Effect) error {
	switch e := e.(type) {
	case core.Send:
		l.currentRun().send(e, nil)
	case dataEffect:
		l.carryOutData(e)
	case core.Call:
		l.currentRun().call(e)
	case core.Reply:
		l.reply(e, nil, 0)
	case core.Fail:
		l.refuse(e)
	case core.Drop:
		l.drop(e)
	case core.Publish:
		l.currentRun().publish(e)
	case core.Report:
		l.currentRun().report(e)
	case core.Demand:
		l.setDemand(e)
	case core.Recycle:
		buffers.Put(e.Bulk)
	case core.Tap:
		l.tapReads.Go(func() { l.box.put(l.readTap(&e)) })
	case core.InspectLog:
		l.tapReads.Go(func() { l.box.put(l.log.inspect(e.Token)) })
	case core.Measure:
		l.measured.begin(e.Token, l.cfg.Clock())
	case core.Submit:
		l.store.submit(e)
	case core.Read:
		l.readers.add(e)
	case core.Hurry:
		l.readers.hurry(e.Locked)
	case core.SetTimer:
		l.timers.add(e)
	case core.Continue:
		l.box.put(e)
	case core.Propose, core.Barrier:
		l.log.node.Do(e)
	case core.ChangeMembers:
		l.log.mons.startChange(e)
		l.log.node.Do(e)
	case core.NewMonmap:
		l.newMonmap(e)
	case core.Log:
		l.cfg.Logger.Log(background, slog.Level(e.Level), e.Message, e.Args...)
	case core.Ready:
		l.ready.Do(l.cfg.Ready)
		l.warnIfOpen()
	case core.Rename:
		return l.rename(e)
	case core.Exit:
		if e.Err == nil {
			return errExit
		}
		return e.Err
	default:
		if l.cfg.Other == nil {
			panic(fmt.Sprintf("world: unknown effect %T", e))
		}
		l.cfg.Other(e)
	}
	return nil
}

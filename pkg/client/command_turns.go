package client

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// commandLocks lets a monitor command run while the client sends no other with the same name. A monitor of release 0.11
// or older needs that to keep a paged reply apart from the others. The zero value is ready to use.
type commandLocks struct {
	mu     sync.Mutex
	byName map[string]*commandLock
}

// commandLock is a readers-writer lock for one command name, whose waits can be canceled.
type commandLock struct {
	running   int           // commands in flight
	exclusive int           // commands that are running alone, or waiting to
	wasShared bool          // commands have overlapped since running was last 0
	changed   chan struct{} // closed and replaced when a command leaves
}

// commandTurn is one command's hold on a commandLock.
type commandTurn struct {
	locks              *commandLocks
	name               string
	isRunning, isAlone bool
}

// take waits until a command may run, alone or beside others. Unless it fails, the caller must release the turn.
func (ls *commandLocks) take(ctx context.Context, name string, alone bool, timeout time.Duration) (*commandTurn, error) {
	deadline := time.Now().Add(timeout)
	t := &commandTurn{locks: ls, name: name, isAlone: alone}
	if alone {
		ls.with(name, func(l *commandLock) { l.exclusive++ })
	}
	for changed := t.tryStart(); changed != nil; changed = t.tryStart() {
		select {
		case <-changed:
		case <-ctx.Done():
			t.release()
			return nil, ctx.Err()
		case <-time.After(time.Until(deadline)):
			t.release()
			return nil, withDeadline(fmt.Errorf("%w: an earlier call is still waiting for the monitors", ErrTimeout))
		}
	}
	return t, nil
}

// with calls a function with the lock for a name, which exists only while it is in use.
func (ls *commandLocks) with(name string, use func(*commandLock)) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.byName == nil {
		ls.byName = make(map[string]*commandLock)
	}
	l := ls.byName[name]
	if l == nil {
		l = &commandLock{changed: make(chan struct{})}
		ls.byName[name] = l
	}
	use(l)
	if l.running == 0 && l.exclusive == 0 {
		delete(ls.byName, name)
	}
}

// tryStart returns nil if the command may run now, or else a channel that says when to try again.
func (t *commandTurn) tryStart() (changed <-chan struct{}) {
	t.locks.with(t.name, func(l *commandLock) {
		if (t.isAlone && l.running > 0) || (!t.isAlone && l.exclusive > 0) {
			changed = l.changed
			return
		}
		l.wasShared = l.running > 0
		l.running++
		t.isRunning = true
	})
	return changed
}

// keepAlone reports whether the command has run alone so far. If so, it stays alone until it is released.
func (t *commandTurn) keepAlone() bool {
	t.locks.with(t.name, func(l *commandLock) {
		if !t.isAlone && !l.wasShared {
			t.isAlone = true
			l.exclusive++
		}
	})
	return t.isAlone
}

func (t *commandTurn) release() {
	t.locks.with(t.name, func(l *commandLock) {
		if t.isRunning {
			l.running--
		}
		if t.isAlone {
			l.exclusive--
		}
		close(l.changed)
		l.changed = make(chan struct{})
	})
}

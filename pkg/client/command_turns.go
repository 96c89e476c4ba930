package client

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// commandTurns lets a monitor command run while the client sends no other with the same name. A monitor of release 0.11
// or older needs that to keep a paged reply apart from the others. The zero value is ready to use.
type commandTurns struct {
	mu     sync.Mutex
	byName map[string]*commandTurn
}

// commandTurn is a readers-writer lock for one command name, whose waits can be canceled.
type commandTurn struct {
	running   int           // commands in flight
	exclusive int           // commands that are running alone, or waiting to
	changed   chan struct{} // closed and replaced when either number has decreased
}

// take waits until a command may run, alone or beside others. Unless it fails, the caller must call release.
func (ts *commandTurns) take(ctx context.Context, name string, alone bool, timeout time.Duration) (release func(), _ error) {
	exclusive := 0
	if alone {
		exclusive = 1
	}
	deadline := time.Now().Add(timeout)
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t := ts.turn(name)
	t.exclusive += exclusive
	for (alone && t.running > 0) || (!alone && t.exclusive > 0) {
		changed := t.changed
		ts.mu.Unlock()
		err := awaitTurn(ctx, changed, deadline)
		ts.mu.Lock()
		t = ts.turn(name)
		if err != nil {
			ts.leave(name, 0, exclusive)
			return nil, err
		}
	}
	t.running++
	return func() {
		ts.mu.Lock()
		defer ts.mu.Unlock()
		ts.leave(name, 1, exclusive)
	}, nil
}

func awaitTurn(ctx context.Context, changed <-chan struct{}, deadline time.Time) error {
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Until(deadline)):
		return withDeadline(fmt.Errorf("%w: an earlier call of this command is still waiting for the monitors", ErrTimeout))
	}
}

func (ts *commandTurns) turn(name string) *commandTurn {
	if ts.byName == nil {
		ts.byName = make(map[string]*commandTurn)
	}
	if ts.byName[name] == nil {
		ts.byName[name] = &commandTurn{changed: make(chan struct{})}
	}
	return ts.byName[name]
}

// leave subtracts a command from the counts, and wakes those that wait.
func (ts *commandTurns) leave(name string, running, exclusive int) {
	t := ts.byName[name]
	t.running -= running
	t.exclusive -= exclusive
	close(t.changed)
	t.changed = make(chan struct{})
	if t.running == 0 && t.exclusive == 0 {
		delete(ts.byName, name)
	}
}

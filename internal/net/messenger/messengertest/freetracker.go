package messengertest

import (
	"fmt"
	"sync"

	"zeph/internal/net/messenger/messengertest/script"
)

// freeTracker checks that each message that was passed to a messenger is freed exactly once.
type freeTracker struct {
	log   *script.Log
	mu    sync.Mutex
	names []string
	freed []int
}

// track returns a Free function for a message. The function clears the message's buffers, to simulate their reuse by
// the owner.
func (l *freeTracker) track(name string, memory ...[]byte) func() {
	l.mu.Lock()
	defer l.mu.Unlock()
	number := len(l.names)
	l.names = append(l.names, name)
	l.freed = append(l.freed, 0)
	return func() {
		l.mu.Lock()
		l.freed[number]++
		times := l.freed[number]
		l.mu.Unlock()
		if times > 1 {
			l.log.Errorf("%s was freed %d times", name, times)
			return
		}
		for _, b := range memory {
			clear(b)
		}
	}
}

// check returns an error if a message was not freed. Call it after all messengers have closed.
func (l *freeTracker) check() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for number, times := range l.freed {
		if times == 0 {
			return fmt.Errorf("%s was never freed", l.names[number])
		}
	}
	return nil
}

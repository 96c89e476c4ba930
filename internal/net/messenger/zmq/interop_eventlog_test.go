package zmq_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// eventually is the timeout of every wait in a test.
const eventually = testenv.Patience

// eventLog records the events on one side in order, one line per event.
type eventLog struct {
	mu      sync.Mutex
	lines   []string
	read    int           // number of lines that a test has waited for or skipped
	changed chan struct{} // closed when the next line is added
	print   bool
}

func newEventLog() *eventLog { return &eventLog{changed: make(chan struct{})} }

func (l *eventLog) add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	line := fmt.Sprintf(format, args...)
	l.lines = append(l.lines, line)
	if l.print {
		fmt.Println(line)
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// waitFor waits for a line that starts with the given text, and returns the rest of that line. Earlier lines are
// skipped.
func (l *eventLog) waitFor(t testing.TB, begin string) string {
	t.Helper()
	deadline := time.NewTimer(eventually)
	defer deadline.Stop()
	for {
		rest, ok, changed := l.find(begin)
		if ok {
			return rest
		}
		select {
		case <-changed:
		case <-deadline.C:
			t.Fatalf("no %q in %v. What happened:\n%v", begin, eventually, l)
		}
	}
}

func (l *eventLog) find(begin string) (rest string, ok bool, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, line := range l.lines[l.read:] {
		if rest, ok := strings.CutPrefix(line, begin); ok {
			l.read += i + 1
			return strings.TrimSpace(rest), true, nil
		}
	}
	return "", false, l.changed
}

// until waits until a condition holds.
func until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(eventually); !holds(); <-tick.C {
		if time.Now().After(end) {
			t.Fatalf("timeout after %v: %s", eventually, what)
		}
	}
}

// repeatUntil calls do until there is a line that starts with the given text.
func (l *eventLog) repeatUntil(t testing.TB, begin string, do func()) {
	t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(eventually); len(l.all(begin)) == 0; <-tick.C {
		if time.Now().After(end) {
			t.Fatalf("no %q in %v. What happened:\n%v", begin, eventually, l)
		}
		do()
	}
}

// all returns the lines that start with the given text.
func (l *eventLog) all(begin string) (found []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, line := range l.lines {
		if strings.HasPrefix(line, begin) {
			found = append(found, line)
		}
	}
	return found
}

// wantNone checks that no line starts with the given text.
func (l *eventLog) wantNone(t testing.TB, begin string) {
	t.Helper()
	if found := l.all(begin); found != nil {
		t.Errorf("%d times %q. What happened:\n%v", len(found), begin, l)
	}
}

func (l *eventLog) String() string { return "\t" + strings.Join(l.all(""), "\n\t") }

package logqueue

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestWritesAreSynchronousWhileTheOutputKeepsUp(t *testing.T) {
	var out strings.Builder
	w := New(&out)
	w.patience = time.Hour
	for i := range 100 {
		fmt.Fprintln(w, i)
		if !strings.HasSuffix(out.String(), fmt.Sprintln(i)) {
			t.Fatalf("line %d has not been written: %q", i, out.String())
		}
	}
}

// paused is an output that takes nothing until it is resumed.
type paused struct {
	strings.Builder
	resumed chan struct{}
}

func (p *paused) Write(b []byte) (int, error) {
	<-p.resumed
	return p.Builder.Write(b)
}

func TestStalledOutputLosesOnlyWhatItCounts(t *testing.T) {
	out := &paused{resumed: make(chan struct{})}
	w := New(out)
	w.SetNotice(func(to io.Writer, dropped int) { fmt.Fprintln(to, "dropped", dropped) })
	const writers, each, size = 4, 1000, 1024
	line := strings.Repeat("x", size-1) + "\n"
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range each {
				fmt.Fprint(w, line)
			}
		})
	}
	wg.Wait()
	w.Flush(time.Millisecond) // returns although nothing can be written

	close(out.resumed)
	w.Flush(time.Hour)
	fmt.Fprintln(w, "again")
	w.Flush(time.Hour)
	const kept = capacity / size
	if want := strings.Repeat(line, kept) + fmt.Sprintln("dropped", writers*each-kept) + "again\n"; out.String() != want {
		t.Errorf("the output has %d bytes instead of %d, and ends with %q", out.Len(), len(want), out.String()[max(0, out.Len()-40):])
	}
}

package messenger

import (
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

func TestBudgetWaitsForSpace(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newBudget(100)
		if !b.acquire(70, nil, nil) {
			t.Fatal("an empty budget has no free bytes")
		}
		got := make(chan bool, 1)
		evictions := 0
		go func() { got <- b.acquire(40, nil, func() { evictions++ }) }()
		time.Sleep(evictInterval * 3 / 2)
		synctest.Wait()
		select {
		case <-got:
			t.Fatal("a budget of 100 bytes gave 70 and 40")
		default:
		}
		if evictions != 1 {
			t.Errorf("%d evictions in one and a half times evictInterval, want 1", evictions)
		}
		b.release(70)
		if !<-got {
			t.Error("acquire returned false")
		}
		if used := b.used.Load(); used != 40 {
			t.Errorf("%d bytes used, want 40", used)
		}
	})
}

func TestBudgetGivesAnyAmountWhenEmpty(t *testing.T) {
	b := newBudget(10)
	if !b.tryAcquire(1000) {
		t.Error("a message longer than the budget can never arrive")
	}
	if b.tryAcquire(1) {
		t.Error("a budget that is exceeded gave more bytes")
	}
}

func TestBudgetGivesUpWhenDone(t *testing.T) {
	b := newBudget(10)
	b.tryAcquire(10)
	done := make(chan struct{})
	close(done)
	if b.acquire(1, done, func() {}) {
		t.Error("a full budget gave a byte")
	}
}

// A release wakes every waiting reader whose request now fits, not only the first.
func TestBudgetWakesAll(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newBudget(100)
		b.tryAcquire(100)
		done := make(chan bool)
		for range 10 {
			go func() { done <- b.acquire(10, nil, func() {}) }()
		}
		synctest.Wait()
		b.release(100)
		for range 10 {
			if !<-done {
				t.Error("acquire returned false")
			}
		}
	})
}

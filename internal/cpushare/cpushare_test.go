package cpushare

import (
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestBorrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var changes []int
		s := &Share{own: 1, most: 2, set: func(n int) { changes = append(changes, n) }}
		expectAfter := func(d time.Duration, want ...int) {
			t.Helper()
			time.Sleep(d) // virtual time
			s.mu.Lock()
			defer s.mu.Unlock()
			if !slices.Equal(changes, want) {
				t.Fatalf("GOMAXPROCS was set to %v, expected %v", changes, want)
			}
		}
		for range 3 {
			s.Borrow()
			expectAfter(linger*3/4, 2)
		}
		expectAfter(linger, 2, 1)
		s.Borrow()
		expectAfter(2*linger, 2, 1, 2, 1)
	})
}

// TestCurrent checks that a process never exceeds a GOMAXPROCS that the user chose.
func TestCurrent(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	t.Setenv(Env, "")
	if Current() != nil {
		t.Error("the process may borrow CPUs outside a lab")
	}
	t.Setenv(Env, "1")
	if s := Current(); (s != nil) != (runtime.NumCPU() > 1) || s != nil && s.most != 2 {
		t.Errorf("with one of %d CPUs, the share is %+v", runtime.NumCPU(), s)
	}
}

// Package cpushare lets a daemon exceed its share of the CPUs for a while.
//
// A lab divides the CPUs evenly among its daemons, which suits client load. During recovery, however, a few OSDs do all
// the work, and an even split would leave most of the CPUs idle.
package cpushare

import (
	"os"
	"runtime"
	"sync"
	"time"
)

// Env names the environment variable that tells a daemon that a lab chose its GOMAXPROCS, rather than the user.
const Env = "ZEPH_LAB_SHARES_CPUS"

// linger is how long a process keeps borrowed CPUs. Changing GOMAXPROCS stops the world, so it should be rare.
const linger = 500 * time.Millisecond

// Share is a process's share of the CPUs. It is safe for concurrent use.
type Share struct {
	own, most int
	set       func(processors int)

	mu       sync.Mutex
	giveBack *time.Timer // nil unless CPUs are borrowed
}

// Current returns the share of this process, or nil if the process must not exceed it or already has all CPUs.
func Current() *Share {
	own := runtime.GOMAXPROCS(0)
	if os.Getenv(Env) == "" || own >= runtime.NumCPU() {
		return nil
	}
	return &Share{own: own, most: min(2*own, runtime.NumCPU()), set: func(n int) { runtime.GOMAXPROCS(n) }}
}

// Borrow doubles the share until shortly after the last call.
func (s *Share) Borrow() {
	restoreTimers()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.giveBack != nil {
		s.giveBack.Reset(linger)
		return
	}
	s.set(s.most)
	s.giveBack = time.AfterFunc(linger, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.set(s.own)
		s.giveBack = nil
	})
}

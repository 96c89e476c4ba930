package sched

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

const object = 4 << 20

// saturated is a disk that always has more large writes waiting. It commits one after the other.
type saturated struct {
	Disk
	now          time.Duration
	sent, stored uint64
}

// run lets the disk work at a rate in MB/s, and returns how long its queue is in the end.
func (s *saturated) run(rate int, length time.Duration) time.Duration {
	each := object * time.Microsecond / time.Duration(rate)
	for end := s.now + length; ; {
		for s.Admits(object, s.now) {
			s.sent++
			s.Submitted(core.Token{N: s.sent}, object, s.now)
		}
		if s.now >= end {
			return time.Duration(s.sent-s.stored) * each
		}
		s.now, s.stored = s.now+each, s.stored+1
		s.Durable(core.Token{N: s.stored}, s.now)
	}
}

func TestQueueFollowsTheDisk(t *testing.T) {
	var s saturated
	for _, rate := range []int{150, 2000, 60, 500} {
		if got := s.run(rate, 20*time.Second); got < queueTime*2/3 || got > queueTime*5/4 {
			t.Errorf("at %d MB/s, the queue takes %v", rate, got)
		}
		if got := s.Strain(s.now); got != 0 {
			t.Errorf("at %d MB/s, the strain is %v", rate, got)
		}
	}
	s.Hurry(s.now)
	if got := s.run(500, hurryTime*3/4); got > queueTime/3 {
		t.Errorf("after a new map, the queue takes %v", got)
	}
	s.Latency = 100 * time.Millisecond
	if got := s.run(500, 20*time.Second); got < 2*queueTime {
		t.Errorf("with slow syncs, the queue takes only %v", got)
	}
}

func TestVerySlowDisk(t *testing.T) {
	var s saturated
	if got := s.run(10, 5*time.Second); s.Queued() != object || s.Strain(s.now) != 0 {
		t.Errorf("the queue takes %v, and the strain is %v", got, s.Strain(s.now))
	}
	if !s.Admits(4096, s.now) {
		t.Error("a small write has to wait")
	}
	if got := s.run(10, strainAfter); s.Strain(s.now) != got {
		t.Errorf("the strain is %v, want %v", s.Strain(s.now), got)
	}
}

func TestIdleDiskStartsOver(t *testing.T) {
	var s saturated
	s.run(2000, time.Second)
	for s.stored < s.sent {
		s.stored++
		s.Durable(core.Token{N: s.stored}, s.now)
	}
	s.now += 2 * restartIdle
	s.run(10, 0)
	if s.Queued() != object {
		t.Errorf("%d bytes are queued", s.Queued())
	}
}

func TestOrderOfWaiters(t *testing.T) {
	var d Disk
	d.Submitted(core.Token{N: 1}, object, 0)
	wait := func(pg uint32, since time.Duration, awaited bool) {
		d.Wait(Waiter{PG: osdmap.PGID{Seed: pg}, Bytes: object, Since: since, Awaited: awaited})
	}
	wait(1, 0, false)
	wait(2, 0, false)
	wait(3, headStart/2, true)
	wait(4, 2*headStart, true)
	wait(5, 0, false)
	d.Withdraw(osdmap.PGID{Seed: 2})
	if _, ok := d.Next(0); ok {
		t.Fatal("a waiter passes although the queue is full")
	}
	d.Durable(core.Token{N: 1}, time.Second)
	if d.Admits(object, time.Second) {
		t.Error("new data passes the waiters")
	}
	var order []uint32
	for w, ok := d.Next(time.Second); ok; w, ok = d.Next(time.Second) {
		order = append(order, w.PG.Seed)
		if !d.Admits(object, time.Second) {
			t.Errorf("pg %v is not admitted in its turn", w.PG)
		}
	}
	if want := []uint32{3, 1, 5, 4}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

package api

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

// source is a fake data source, standing in for data such as the caps that the monitors store.
type source struct {
	value int
	delay time.Duration // delay of each read
	err   error
	reads int
}

func (s *source) read(context.Context) (int, error) {
	s.reads++
	value, err := s.value, s.err
	time.Sleep(s.delay)
	return value, err
}

func TestRecent(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := &source{value: 1}
		r := &recent[int]{read: s.read}
		get := func(what string, after time.Time, want int, duration time.Duration) {
			t.Helper()
			began := time.Now()
			if got, err := r.get(after); got != want || err != nil {
				t.Errorf("%s: got %d, %v, want %d", what, got, err, want)
			}
			if took := time.Since(began); took != duration {
				t.Errorf("%s: took %v, want %v", what, took, duration)
			}
		}
		lately := func() time.Time { return time.Now().Add(-maxAge) }

		get("the first read", lately(), 1, 0)
		s.value = 2
		time.Sleep(maxAge / 2)
		get("a young value", lately(), 1, 0)
		get("a value that must be new", time.Now().Add(-1), 2, 0)
		time.Sleep(maxAge)
		s.value = 3
		get("an old value", lately(), 3, 0)
		if s.reads != 3 {
			t.Errorf("%d reads, want 3", s.reads)
		}

		time.Sleep(maxAge)
		s.value, s.delay = 4, 10*time.Second
		get("while the monitors elect a leader", lately(), 3, patience)
		time.Sleep(s.delay)
		get("after the election", time.Now().Add(-maxOld), 4, 0)

		s.delay, s.err = 0, errors.New("no monitor answers")
		time.Sleep(maxAge)
		get("without monitors", lately(), 4, 0)
		time.Sleep(maxOld)
		if _, err := r.get(lately()); !errors.Is(err, s.err) {
			t.Errorf("long without monitors: %v, want %v", err, s.err)
		}
	})
}

// get does not share the result of an in-flight read that started before the time passed to get, because that result
// may be stale.
func TestRecentDuringRead(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := &source{value: 1, delay: patience / 2}
		r := &recent[int]{read: s.read}
		go func() { _, _ = r.get(time.Now().Add(-1)) }()
		time.Sleep(s.delay / 2)
		synctest.Wait()
		s.value = 2
		if got, err := r.get(time.Now().Add(-1)); got != 2 || err != nil {
			t.Errorf("got %d, %v, want 2", got, err)
		}
	})
}

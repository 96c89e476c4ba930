package deployment

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/fault"
)

// A run's faults outlast it by at most leaseTime. That is long enough for several renewals to fail on a busy machine.
const (
	leaseTime     = 15 * time.Second
	renewInterval = 3 * time.Second
)

// Lease holds the faults that the gates make for a chaos run, and keeps renewing them. The zero value holds none.
type Lease struct {
	mu      sync.Mutex
	list    List // set by Add
	faults  []fault.Fault
	timer   *time.Timer // for the next renewal; nil if there are no faults
	renewed time.Time   // when the last successful renewal started
	lapse   error       // faults have expired early, and no caller knows yet
}

// Add starts a fault. It may equal another one.
func (l *Lease) Add(list List, f fault.Fault) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = list
	l.faults = append(l.faults, f)
	err := l.renew()
	if err != nil {
		l.faults = l.faults[:len(l.faults)-1]
	}
	return err
}

// Remove ends one fault like f, if there is one. Like Clear, it also returns an error if faults have
// expired while they were held, because the run has then not tested what it claims.
func (l *Lease) Remove(f fault.Fault) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.faults, func(one fault.Fault) bool { return f.IsLike(&one) })
	if i < 0 {
		return nil
	}
	return l.keepOnly(slices.Delete(l.faults, i, i+1))
}

// Clear ends all faults.
func (l *Lease) Clear() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.faults) == 0 {
		return nil
	}
	return l.keepOnly(nil)
}

func (l *Lease) keepOnly(faults []fault.Fault) error {
	l.faults = faults
	if err := l.renew(); err != nil {
		return fmt.Errorf("%w; the fault expires by itself within %v", err, leaseTime)
	}
	lapse := l.lapse
	l.lapse = nil
	return lapse
}

// renew writes the faults, and schedules the next renewal. The caller holds mu.
func (l *Lease) renew() error {
	start := time.Now()
	err := l.list.Renew(l.faults, leaseTime)
	if gap := time.Since(l.renewed); !l.renewed.IsZero() && gap > leaseTime {
		l.lapse = fmt.Errorf("network faults expired early, because the run could not renew them for %v",
			gap.Round(time.Second))
	}
	if err == nil {
		l.renewed = start
	}
	if l.timer != nil {
		l.timer.Stop()
	}
	if len(l.faults) == 0 {
		l.timer, l.renewed = nil, time.Time{}
		return err
	}
	l.timer = time.AfterFunc(renewInterval, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.timer != nil {
			_ = l.renew() // a failure matters only if it causes a lapse
		}
	})
	return err
}

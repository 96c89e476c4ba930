package main

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/stats"
)

// sample holds the client's measurements.
type sample struct {
	Ops   int64 `json:"ops"`
	Time  int64 `json:"time"` // nanoseconds
	P50   int64 `json:"p50"`  // nanoseconds; 0 for one-way messages
	P99   int64 `json:"p99"`
	Usage usage `json:"usage"`
}

// answerTimeout is how long the client waits for a reply before it gives up.
const answerTimeout = 20 * time.Second

// drive keeps the connection under load. It calls begin at the start of the measurement period.
func drive(dial dialer, addr string, l load, begin func()) (sample, error) {
	d := &driver{
		load: l, start: time.Now(), sent: make([]atomic.Int64, l.window),
		counted: make(chan struct{}, 1), broken: make(chan error, 1),
	}
	d.latencies.Store(new(stats.Histogram))
	c, err := dial(addr, l, d.answered, d.fail)
	if err != nil {
		return sample{}, fmt.Errorf("dial %s: %w", addr, err)
	}
	d.client.Store(&c)
	if l.oneWay {
		return d.oneWayMessages(c, begin)
	}
	return d.calls(c, begin)
}

// driver generates the load. It has one slot per concurrent call, and starts a slot's next call as soon as the previous
// one completes.
type driver struct {
	load
	start     time.Time
	client    atomic.Pointer[client]
	latencies atomic.Pointer[stats.Histogram] // call latencies; replaced when the measurement period starts and ends
	sent      []atomic.Int64                  // send time of each slot's current call, in nanoseconds since start
	stopping  atomic.Bool
	open      sync.WaitGroup
	counted   chan struct{}
	broken    chan error
}

// answered handles a reply. It reads the clock only once, because the completion time of a call is also the start time
// of the slot's next call.
func (d *driver) answered(slot uint64) {
	if d.oneWay {
		d.counted <- struct{}{}
		return
	}
	now := int64(time.Since(d.start))
	was := d.sent[slot].Swap(now)
	d.latencies.Load().Add(time.Duration(now - was))
	if d.stopping.Load() {
		d.open.Done()
		return
	}
	if err := (*d.client.Load()).send(request, slot); err != nil {
		d.fail(err)
	}
}

func (d *driver) fail(err error) {
	select {
	case d.broken <- err:
	default: // only the first error is needed
	}
}

func (d *driver) calls(c client, begin func()) (sample, error) {
	d.open.Add(d.window)
	for slot := range d.window {
		d.sent[slot].Store(int64(time.Since(d.start)))
		if err := c.send(request, uint64(slot)); err != nil {
			return sample{}, err
		}
	}
	if err := c.flush(); err != nil {
		return sample{}, err
	}
	if err := d.wait(d.warmUp); err != nil {
		return sample{}, err
	}
	s, measured, err := d.measure(begin)
	if err != nil {
		return sample{}, err
	}
	s.Ops = int64(measured.Count())
	s.P50, s.P99 = int64(measured.Percentile(50)), int64(measured.Percentile(99))
	return s, d.stop()
}

// measure waits until the measurement period has elapsed and at least one call has completed. It returns a sample with
// the elapsed time and resource usage, and a histogram of the call latencies.
func (d *driver) measure(begin func()) (sample, *stats.Histogram, error) {
	measured := new(stats.Histogram)
	before, t := usageNow(), time.Now()
	d.latencies.Store(measured)
	begin()
	err := d.wait(d.measured)
	for deadline := time.Now().Add(answerTimeout); err == nil && measured.Count() == 0 && time.Now().Before(deadline); {
		err = d.wait(time.Millisecond)
	}
	d.latencies.Store(new(stats.Histogram))
	elapsed := time.Since(t)
	return sample{Time: int64(elapsed), Usage: usageNow().since(before)}, measured, err
}

// wait blocks for the duration t, or returns an error if the connection breaks.
func (d *driver) wait(t time.Duration) error {
	select {
	case err := <-d.broken:
		return err
	case <-time.After(t):
		return nil
	}
}

// stop waits for the calls in flight to complete.
func (d *driver) stop() error {
	d.stopping.Store(true)
	idle := make(chan struct{})
	go func() {
		d.open.Wait()
		close(idle)
	}()
	return d.await(idle)
}

func (d *driver) await(done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case err := <-d.broken:
		return err
	case <-time.After(answerTimeout):
		return fmt.Errorf("no reply for %v", answerTimeout)
	}
}

// oneWayMessages sends one-way messages for the measurement period, and waits until the server has counted all of them.
func (d *driver) oneWayMessages(c client, begin func()) (sample, error) {
	warmed, err := d.sendFor(c, d.warmUp, 0)
	if err != nil {
		return sample{}, err
	}
	before, t := usageNow(), time.Now()
	begin()
	all, err := d.sendFor(c, d.measured, warmed)
	if err != nil {
		return sample{}, err
	}
	elapsed := time.Since(t)
	return sample{Ops: int64(all - warmed), Time: int64(elapsed), Usage: usageNow().since(before)}, nil
}

// sendFor sends one-way messages for the duration t. sent is the number of messages sent so far, and the result is the
// new total.
func (d *driver) sendFor(c client, t time.Duration, sent uint64) (uint64, error) {
	// Reading the clock costs as much as sending a small message, so it is read only once every 32 messages.
	const clockEvery = 32
	until := time.Now().Add(t)
	for more := true; more; {
		if err := c.send(oneWay, 0); err != nil {
			return 0, err
		}
		sent++
		more = d.size < 64<<10 && sent%clockEvery != 0 || time.Now().Before(until)
	}
	if err := c.send(count, sent); err != nil {
		return 0, err
	}
	if err := c.flush(); err != nil {
		return 0, err
	}
	return sent, d.await(d.counted)
}

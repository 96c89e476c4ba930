// Package calibrate measures this machine, so that the simulator can predict how a lab on it performs.
//
// It measures only primitives: the raw disk, the loopback interface, and the CPU time that one OSD and its client spend
// per message, byte and commit, and how much that OSD's latencies vary. Replication, recovery and contention are
// left for the simulator to predict.
package calibrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"zeph/internal/lab/loadgen"
	"zeph/internal/lab/stats"
	"zeph/internal/run/daemon"
	"zeph/internal/sim/hardware"
)

// Options configures a calibration.
type Options struct {
	Dir      string            // an existing directory on the disk to measure
	Round    time.Duration     // length of each round of a measurement; default 400ms
	Progress func(what string) // called before each group of measurements
}

// rounds is how often each primitive is measured. The median counts, so that a brief disturbance does not.
const rounds = 3

// Run measures the machine. It leaves nothing behind in the directory.
func Run(ctx context.Context, o Options) (_ *hardware.Spec, err error) {
	h := &hardware.Spec{Shared: true, CPU: hardware.CPU{Cores: runtime.GOMAXPROCS(0)}}
	h.Cache = hardware.Size(daemon.AvailableMemory() / 4 * 3 >> 20 << 20) // the rest is for the daemons
	if _, err := stats.CPUTime(os.Getpid()); err != nil {
		return nil, fmt.Errorf("calibration requires Linux: %w", err)
	}
	if o.Dir, err = os.MkdirTemp(o.Dir, "zeph-calibrate-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(o.Dir)) }()
	for _, part := range []struct {
		name    string
		measure func(context.Context, *hardware.Spec) error
	}{{"the disk", o.disk}, {"the loopback interface", o.loopback}, {"one OSD", o.osd}} {
		o.Progress(part.name)
		if err := part.measure(ctx, h); err != nil {
			return nil, fmt.Errorf("measure %s: %w", part.name, err)
		}
	}
	return h, nil
}

// timePerOp repeats op on several workers, and returns the time on a clock divided by the number of operations. A round
// ends early after most operations. op gets a sequence number that continues across the rounds.
func (o *Options) timePerOp(ctx context.Context, clock func() time.Duration, workers, most int, op func(worker, n int) error) (time.Duration, error) {
	var times []float64
	var next atomic.Int64
	for range rounds {
		first, began, length := next.Load(), clock(), cmp.Or(o.Round, 400*time.Millisecond)
		err := loadgen.Each(ctx, workers, workers, func(ctx context.Context, worker int) error {
			for i, end := 0, time.Now().Add(length); i < most/workers && ctx.Err() == nil; i++ {
				if i > 0 && time.Now().After(end) { // reading a CPU clock takes time, so do it rarely
					if clock()-began >= minClockTime {
						break
					}
					end = time.Now().Add(length)
				}
				if err := op(worker, int(next.Add(1)-1)); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
		times = append(times, float64(clock()-began)/float64(next.Load()-first))
	}
	return max(1, time.Duration(stats.Median(times))), nil
}

// minClockTime is how far the clock must advance in a round. A CPU clock counts in steps of 10 ms, and advances slowly
// on a busy machine.
const minClockTime = 100 * time.Millisecond

// inFlight is the number of concurrent requests that keeps the machine busy.
var inFlight = 8 * runtime.GOMAXPROCS(0)

const unlimited = math.MaxInt32

var started = time.Now()

func wallClock() time.Duration { return time.Since(started) }

// rateOf returns the rate at which n bytes take the time d, in whole megabytes per second.
func rateOf(n int, d time.Duration) hardware.Rate {
	return hardware.Rate(max(1, math.Round(float64(n)/max(d, time.Microsecond).Seconds()/1e6))) * hardware.MB
}

// rounded rounds a measured time to a precision that reads well.
func rounded(d time.Duration) time.Duration { return max(time.Microsecond, d.Round(time.Microsecond)) }

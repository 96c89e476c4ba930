package calibrate

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/stats"
	"zeph/internal/sim/hardware"
	"zeph/pkg/client"
)

// osd measures the CPU time that an OSD without replicas and its client spend on a message, a commit and a byte. It
// sends one small request at a time, because a lab spreads its requests over several processes, each of which has to
// wake up for almost every message.
func (o *Options) osd(ctx context.Context, h *hardware.Spec) (err error) {
	dir := filepath.Join(o.Dir, "lab")
	l, err := lab.Up(ctx, lab.Options{Dir: dir, Mons: 1, OSDs: 1, Pool: lab.Pool{Name: "calibrate", PGs: 8}, Foreground: true})
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
		defer cancel()
		err = errors.Join(err, l.Down(ctx))
	}()
	daemons, err := l.List()
	if err != nil {
		return err
	}
	osd := daemons[slices.IndexFunc(daemons, func(d lab.Daemon) bool { return d.Kind == lab.OSD })].Pid
	c, err := l.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(ctx, "calibrate")
	if err != nil {
		return err
	}
	p := &prober{Options: o, pool: pool, osd: osd, data: make([]byte, extent)}
	rand.Read(p.data)
	p.measure(ctx, h)
	return p.err
}

// prober sends requests to one OSD.
type prober struct {
	*Options
	pool client.Pool
	osd  int // its pid
	data []byte
	err  error // the first failure, after which the results mean nothing
}

const (
	// mostWritten limits a round of large writes, in extents.
	mostWritten = 128
	// largeInFlight keeps the machine busy with large requests, whose CPU time would otherwise include idle spinning.
	largeInFlight = 4
)

func (p *prober) measure(ctx context.Context, h *hardware.Spec) {
	write := func(name string, size int) error {
		_, err := p.pool.Apply(ctx, name, new(client.Write).WriteAt(0, p.data[:size]))
		return err
	}
	read := func(name string) error {
		_, release, err := p.pool.ReadChunk(ctx, name, 0, extent)
		if err == nil {
			release()
		}
		return err
	}
	p.err = errors.Join(write("large", extent), write("small", block))

	// The model charges both the sender and the receiver, for the request, for the reply and for the data.
	small, _ := p.run(ctx, 1, unlimited, func(int) error { return read("small") })
	commit, commits := p.run(ctx, 1, unlimited, func(int) error { return write("small", block) })
	cached, _ := p.run(ctx, largeInFlight, unlimited, func(int) error { return read("large") })
	h.CPU.Message, h.CPU.Throughput, h.CPU.Commit = rounded(small/4), rateOf(2*extent, cached-small), rounded(commit-small)

	// Large writes bypass the page cache, so the first read of each comes from the disk.
	stored, writes := p.run(ctx, largeInFlight, mostWritten, func(n int) error { return write(fmt.Sprint(n), extent) })
	fetched, _ := p.run(ctx, largeInFlight, max(largeInFlight, len(writes)/rounds), func(n int) error { return read(fmt.Sprint(n % len(writes))) })
	h.CPU.Write, h.CPU.Read = rateOf(extent, stored-cached-2*h.CPU.Commit), rateOf(extent, fetched-cached-h.CPU.Message)

	// Slow commits come from the store as well as the disk, for example when the journal grows. The model attributes
	// both to the sync.
	h.Disk.Spread = spreadOf(commits, h.Disk.Sync)
	h.Disk.Sync = rounded(h.Disk.Spread.Mean(h.Disk.Sync))
	// The order in which work gets a core matters only when there is more work than cores.
	_, reads := p.run(ctx, inFlight, unlimited, func(int) error { return read("small") })
	h.CPU.Spread = spreadOf(reads, percentile(reads, 500))
}

// run repeats a request as timePerOp does. It returns the CPU time per request, and all latencies in ascending order.
func (p *prober) run(ctx context.Context, workers, most int, request func(n int) error) (time.Duration, []time.Duration) {
	if p.err != nil {
		return 0, nil
	}
	var failure atomic.Pointer[error] // all workers read the clock
	clock := func() time.Duration {
		server, errA := stats.CPUTime(p.osd)
		own, errB := stats.CPUTime(os.Getpid())
		if err := cmp.Or(errA, errB); err != nil {
			failure.Store(&err)
		}
		return server + own
	}
	latencies := make([][]time.Duration, workers)
	cpu, err := p.timePerOp(ctx, clock, workers, most, func(worker, n int) error {
		began := time.Now()
		err := request(n)
		latencies[worker] = append(latencies[worker], time.Since(began))
		return err
	})
	if p.err = cmp.Or(err, ctx.Err()); p.err == nil && failure.Load() != nil {
		p.err = *failure.Load()
	}
	return cpu, slices.Sorted(slices.Values(slices.Concat(latencies...)))
}

// percentile returns a percentile, given in thousandths, of sorted times.
func percentile(sorted []time.Duration, thousandths int) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[len(sorted)*thousandths/1000]
}

// spreadOf returns the spread of a part of some sorted latencies. That part has the given median, and is taken to cause
// all of their variation.
func spreadOf(sorted []time.Duration, median time.Duration) hardware.Spread {
	at := func(thousandths int) hardware.Factor {
		excess := percentile(sorted, thousandths) - percentile(sorted, 500)
		return min(hardware.MaxFactor, hardware.Once+hardware.Once*hardware.Factor(excess)/hardware.Factor(max(1, median)))
	}
	return hardware.Spread{P90: at(900), P99: at(990), P999: at(999)}
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"zeph/bench/ceph/workload"
	"zeph/bench/internal/figures"
)

// poolPGs is the number of PGs in the pool under test.
const poolPGs = 32

// system is a cluster under test: Ceph, or one build of Zeph.
type system interface {
	name() string
	osds() ([]int, error) // returns the process IDs of the OSDs
	// client returns a command that runs a job on the pool under test. It prints its result and exits right after the
	// measurement.
	client(ctx context.Context, j workload.Job) *exec.Cmd
	// pythonClient is like client, for reads and writes from Python.
	pythonClient(ctx context.Context, j workload.Job) *exec.Cmd
	// dropCaches evicts object data from all caches. The index stays in memory, because a running Ceph OSD keeps
	// RocksDB's caches.
	dropCaches(ctx context.Context) error
	// checkpoints returns the mean number of checkpoints that the running OSDs have completed, or 0 for Ceph.
	checkpoints(ctx context.Context) (float64, error)
	end() error

	states(ctx context.Context) (pgStates, error)
	// awaitClean waits until all PGs are clean, and returns when recovery ended, without the delay of reporting it.
	awaitClean(ctx context.Context) (time.Time, error)
	setFlag(ctx context.Context, flag string, on bool) error
	stopLast(ctx context.Context) error // stops the OSD with the highest id
	startLast(ctx context.Context) error

	operate(ctx context.Context) (operator, error)
}

// reading is the result of one measurement.
type reading struct {
	Turn      int     `json:"turn"`
	System    string  `json:"system"`
	Encrypted bool    `json:"encrypted,omitempty"`
	Op        string  `json:"op"`
	Size      int     `json:"size"`
	InFlight  int     `json:"in_flight"`
	Ops       float64 `json:"ops"`             // operations per second
	P50       float64 `json:"p50_ms"`          // median latency
	P99       float64 `json:"p99_ms"`          // 99th percentile latency
	P999      float64 `json:"p999_ms"`         // 99.9th percentile latency
	Max       float64 `json:"max_ms"`          // highest latency
	OSDs      float64 `json:"osds_cpu_us"`     // CPU time of all OSDs per operation
	Client    float64 `json:"client_cpu_us"`   // CPU time of the client per operation
	Peak      float64 `json:"largest_osd_mib"` // highest peak RSS of any OSD since it started

	Seconds     float64 `json:"seconds,omitempty"`         // measured duration; a row that runs out of objects ends early
	FromDisk    float64 `json:"disk_read_bytes,omitempty"` // bytes that the OSDs read from their disks per operation
	Checkpoints float64 `json:"checkpoints,omitempty"`     // completed during the measurement, per OSD of Zeph

	// In a rebuild beside saturating clients: their throughput, in percent of what it was just before.
	Kept float64 `json:"clients_keep_percent,omitempty"`
	// raw I/O operations per second, measured in the same round as this reading; see measureLimit
	Limit float64 `json:"limit,omitempty"`

	count int // number of operations
}

func (r reading) row() row { return row{r.Op, r.Size, r.InFlight} }

// measure runs the benchmark on plain and then on encrypted clusters. It calls save with the report's header and then
// with each reading.
func (r *report) measure(ctx context.Context, o options, save func(any) error, progress io.Writer) (err error) {
	var root cephRoot
	if o.ceph {
		if root, err = findCeph(ctx, o.cephRoot, progress); err != nil {
			return err
		}
		if r.Ceph, err = root.version(ctx); err != nil {
			return err
		}
		if err := r.chooseDisk(o.cephDisk, func() (time.Duration, error) { return measureOverwrite(ctx) }); err != nil {
			return err
		}
		o.cephDisk = r.CephDisk
	}
	if err := checkPython(ctx, o, root); err != nil {
		return err
	}
	for _, encrypted := range o.sessions {
		if len(o.changes)+len(o.rowsOf(0, encrypted))+len(o.rowsOf(o.turns, encrypted)) == 0 {
			continue
		}
		c := &contest{report: r, options: o, encrypted: encrypted, save: save, progress: progress}
		if err := errors.Join(c.run(ctx, root), c.end()); err != nil {
			return err
		}
	}
	return nil
}

// contest is a set of clusters that are compared with each other. They are all plain, or all encrypted.
type contest struct {
	report    *report
	options   options
	encrypted bool
	save      func(any) error
	progress  io.Writer
	subjects  []*subject
}

func (c *contest) run(ctx context.Context, root cephRoot) error {
	if err := c.start(ctx, root); err != nil {
		return err
	}
	if c.report.isEmpty() {
		if err := c.save(c.report.header); err != nil {
			return err
		}
	}
	if c.options.changes != nil {
		return c.measureChanges(ctx)
	}
	for turn := range c.options.turns + 1 {
		for _, r := range c.options.rowsOf(turn, c.encrypted) {
			err := c.measure(ctx, turn, r)
			fmt.Fprintln(c.progress)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *contest) start(ctx context.Context, root cephRoot) error {
	if c.options.ceph {
		fmt.Fprintf(c.progress, "starting Ceph %s%s, %s\n", c.report.Ceph, c.report.cephSettings(), sessionName(c.encrypted))
		s, err := startCeph(ctx, root, c.options, c.encrypted)
		if err != nil {
			return fmt.Errorf("ceph: %w", err)
		}
		c.subjects = append(c.subjects, newSubject(s))
		if c.options.erasure {
			// The first trial decides, so that the header holds for all readings.
			if c.report.Plugin, err = s.createErasurePool(ctx, c.report.Plugin, c.options.seconds); err != nil {
				return fmt.Errorf("ceph: %w", err)
			}
		}
	}
	for _, b := range c.options.builds {
		fmt.Fprintf(c.progress, "starting %s of %s, %s\n", b.name, b.directory, sessionName(c.encrypted))
		z, err := startZeph(ctx, b, c.options, c.encrypted)
		if err != nil {
			return fmt.Errorf("%s: %w", b.name, err)
		}
		c.subjects = append(c.subjects, newSubject(z))
	}
	return nil
}

func (c *contest) end() (err error) {
	for _, s := range c.subjects {
		err = errors.Join(err, s.end())
	}
	return err
}

// measure measures a row on every system, in an order that rotates with the turn.
func (c *contest) measure(ctx context.Context, turn int, r row) (err error) {
	o, seconds := c.options, c.options.secondsOf(r)
	if r.op == "sustained" {
		fmt.Fprintf(c.progress, "%v s for each system: %v:", seconds, r)
	} else {
		fmt.Fprintf(c.progress, "turn %d of %d: %v:", turn+1, o.turns, r)
	}
	for _, s := range c.subjects {
		if err := s.removeLeftover(ctx); err != nil {
			return fmt.Errorf("%s: remove the objects of the previous row: %w", s.name(), err)
		}
	}
	var limit float64
	if o.limits {
		if limit, err = measureLimit(ctx, r, o.erasure, time.Duration(o.seconds*float64(time.Second)/2)); err != nil {
			return fmt.Errorf("physical limit: %w; -limits=false skips it", err)
		}
	}
	if limit > 0 {
		fmt.Fprintf(c.progress, " limit %s", figures.PerSecond(limit))
	}
	for i := range c.subjects {
		s := c.subjects[(i+turn)%len(c.subjects)]
		got, err := s.measure(ctx, r, seconds)
		if err != nil {
			return fmt.Errorf("%s: %v: %w", s.name(), r, err)
		}
		got.Turn, got.Encrypted, got.Limit = turn+1, c.encrypted, limit
		fmt.Fprintf(c.progress, " %s %s", s.name(), figures.PerSecond(got.Ops))
		c.report.readings = append(c.report.readings, got)
		if err := c.save(got); err != nil {
			return err
		}
	}
	return nil
}

func (s *subject) measure(ctx context.Context, r row, seconds float64) (reading, error) {
	switch r.op {
	case "degraded":
		return s.measureDegraded(ctx, r, seconds)
	case "rebuild", "rebuild-light", "rebuild-busy":
		return s.measureRebuild(ctx, r, seconds)
	}
	return s.measureLoad(ctx, r, seconds)
}

func sessionName(encrypted bool) string {
	if encrypted {
		return "encrypted"
	}
	return "plain"
}

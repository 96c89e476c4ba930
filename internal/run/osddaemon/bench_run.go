package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/durable"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

// benchResult holds all benchmark results.
type benchResult struct {
	Folder string     `json:"folder"`
	Raw    benchRow   `json:"raw"`
	Store  []benchRow `json:"store"`
}

// benchRow is the result of one measurement.
type benchRow struct {
	What       string  `json:"what"`
	Size       int     `json:"size_bytes"`
	Submitters int     `json:"submitters"` // concurrent writes
	Writes     int     `json:"writes"`
	PerSecond  float64 `json:"writes_per_second"`
	Ratio      float64 `json:"ratio"` // write rate relative to the raw disk's rate, which is measured just beforehand
	CPU        float64 `json:"cpu_us_per_write"`
	P50        float64 `json:"p50_us"`
	P99        float64 `json:"p99_us"`
}

// Limits on the space that a benchmark uses, in bytes.
const (
	benchFree   = 2 << 30    // free space required to run the benchmark
	benchStore  = 1536 << 20 // size of each test store
	benchNew    = 512 << 20  // total size of the new objects written to each store
	benchRawLen = 16 << 20   // size of the raw disk test file
)

// benchPlan specifies what to measure.
type benchPlan struct {
	sizes      []int // object sizes in bytes
	submitters []int // concurrency levels
	aged       int   // number of small objects that age the store of the last row
	time       time.Duration
}

func wholePlan(seconds float64) benchPlan {
	return benchPlan{[]int{4 << 10, 64 << 10, 4 << 20}, []int{1, 16, 64}, agedObjects, time.Duration(seconds * float64(time.Second))}
}

// bench measures a disk.
type bench struct {
	ctx    context.Context
	dir    string        // the benchmark's temporary directory
	each   time.Duration // how long each measurement runs
	raw    *blockio.File
	at     int64           // offset of the next write to raw
	took   []time.Duration // latency of each write to raw
	result benchResult
}

// runBench runs the benchmark in a temporary directory under dir. The progress callback receives the number of the
// current result row.
func runBench(ctx context.Context, dir string, plan benchPlan, progress func(row, rows int)) (result *benchResult, err error) {
	free, err := durable.FreeSpace(dir)
	if err != nil {
		return nil, err
	}
	if free < benchFree {
		return nil, fmt.Errorf("it needs %s of free space, but only %s is available: free some, or select another disk with --data", units.SizeText(benchFree), units.SizeText(free))
	}
	b := &bench{ctx: ctx, result: benchResult{Folder: dir}}
	if b.dir, err = os.MkdirTemp(dir, "zeph-bench-"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	rows := 2*len(plan.sizes)*len(plan.submitters) + 1
	b.each = plan.time / time.Duration(rows)
	if err := b.openRaw(); err != nil {
		return nil, err
	}
	defer b.raw.Close()
	for _, size := range plan.sizes {
		for _, submitters := range plan.submitters {
			progress(len(b.result.Store)+1, rows)
			if err := b.measureStore(size, submitters); err != nil {
				return nil, err
			}
		}
	}
	progress(rows, rows)
	if err := b.measureAged(slices.Max(plan.sizes), plan.aged); err != nil {
		return nil, err
	}
	b.result.Raw = newRow("raw disk", 4096, 1, b.took, sum(b.took), b.result.Raw.CPU/float64(len(b.took)))
	b.result.Raw.Ratio = 1
	return &b.result, nil
}

func sum(all []time.Duration) (s time.Duration) {
	for _, d := range all {
		s += d
	}
	return s
}

// newRow computes a result row from the latencies of all writes. cpu is in microseconds per write.
func newRow(what string, size, submitters int, took []time.Duration, all time.Duration, cpu float64) benchRow {
	slices.Sort(took)
	us := func(share float64) float64 {
		return float64(took[int(share*float64(len(took)-1))].Nanoseconds()) / 1000
	}
	return benchRow{What: what, Size: size, Submitters: submitters, Writes: len(took), PerSecond: float64(len(took)) / all.Seconds(), CPU: cpu, P50: us(.5), P99: us(.99)}
}

// openRaw creates and fully allocates the raw disk test file.
func (b *bench) openRaw() (err error) {
	if b.raw, err = blockio.Open(filepath.Join(b.dir, "raw"), nil); err != nil {
		return err
	}
	return errors.Join(b.raw.WriteDirect(blockio.Buffer(benchRawLen), 0), b.raw.Sync())
}

// measureRaw writes to the raw disk for a quarter of the time allotted to one result row, and returns the writes per
// second.
func (b *bench) measureRaw() (float64, error) {
	data, first, cpu := blockio.Buffer(4096), len(b.took), cpuTime()
	for end := time.Now().Add(b.each / 4); len(b.took) == first || time.Now().Before(end); b.at = (b.at + 4096) % benchRawLen {
		if b.ctx.Err() != nil {
			return 0, b.ctx.Err()
		}
		began := time.Now()
		if err := errors.Join(b.raw.WriteDirect(data, b.at), b.raw.Sync()); err != nil {
			return 0, err
		}
		b.took = append(b.took, time.Since(began))
	}
	b.result.Raw.CPU += float64((cpuTime() - cpu).Microseconds())
	return float64(len(b.took)-first) / sum(b.took[first:]).Seconds(), nil
}

// cpuTime returns the CPU time that the process has used.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for an invalid argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// measureStore measures writing new objects to a fresh store, and then overwriting them.
func (b *bench) measureStore(size, submitters int) error {
	if err := b.createStore(); err != nil {
		return err
	}
	return b.withStore(size, func(w *benchWriter) error {
		made, err := b.measureWrites("new objects", w, submitters, benchNew/size, func(n uint64) uint64 { return n })
		if err != nil {
			return err
		}
		_, err = b.measureWrites("overwrites", w, submitters, 1<<62, func(n uint64) uint64 { return n * 0x9e3779b1 % made })
		return err
	})
}

func (b *bench) storeDir() string { return filepath.Join(b.dir, "store") }

// createStore replaces the store with one that has an empty PG.
func (b *bench) createStore() error {
	if err := os.RemoveAll(b.storeDir()); err != nil {
		return err
	}
	if _, err := disk.Mkfs(b.storeDir(), disk.Identity{FSID: osdmap.UUID{1}}); err != nil {
		return err
	}
	t := new(store.Txn)
	t.MakePG(benchPG, 1)
	return b.withStore(store.BlockSize, func(w *benchWriter) error { return submit(w.st, t) })
}

// withStore opens the store, calls work with a writer of objects of the given size, and closes the store.
func (b *bench) withStore(size int, work func(*benchWriter) error) (err error) {
	st, err := disk.Open(b.storeDir(), disk.Config{Size: benchStore, QueueBytes: 1 << 30})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			// remove the directory before closing the store, because an interrupted process may exit during Close
			_ = os.RemoveAll(b.dir)
			_ = st.Close()
			return
		}
		err = st.Close()
	}()
	w := &benchWriter{st: st, data: blockio.Buffer(size)}
	for i := range w.data {
		w.data[i] = byte(i * i >> 8) // avoid all-zero data, which some disks optimize away
	}
	return work(w)
}

// measureWrites measures the write rate of the raw disk and then of the store, and returns the number of store writes
// issued. The most argument limits that number, and the object callback maps a write's sequence number to an object
// number.
func (b *bench) measureWrites(what string, w *benchWriter, submitters, most int, object func(n uint64) uint64) (uint64, error) {
	raw, err := b.measureRaw()
	if err != nil {
		return 0, err
	}
	var next atomic.Int64
	var all sync.WaitGroup
	took, errs := make([][]time.Duration, submitters), make([]error, submitters)
	cpu, began := cpuTime(), time.Now()
	for i := range submitters {
		all.Go(func() {
			for errs[i] == nil && (len(took[i]) == 0 || time.Since(began) < b.each*3/4) {
				n := next.Add(1) - 1
				if n >= int64(most) {
					return
				}
				start := time.Now()
				errs[i] = errors.Join(b.ctx.Err(), w.write(object(uint64(n)), uint64(n)))
				took[i] = append(took[i], time.Since(start))
			}
		})
	}
	all.Wait()
	elapsed, used := time.Since(began), cpuTime()-cpu
	if err := errors.Join(errs...); err != nil {
		return 0, err
	}
	each := slices.Concat(took...)
	row := newRow(what, len(w.data), submitters, each, elapsed, float64(used.Microseconds())/float64(len(each)))
	row.Ratio = row.PerSecond / raw
	b.result.Store = append(b.result.Store, row)
	return uint64(len(each)), nil
}

var benchPG = osdmap.PGID{Pool: 1}

func benchKey(object uint64) store.Key {
	return store.Key{Pool: 1, Hash: uint32(object * 0x9e3779b9), Name: fmt.Sprint("object ", object)}
}

// benchWriter writes objects to a store.
type benchWriter struct {
	st   *disk.Store
	data []byte // content of each object
}

// write writes an object along with the metadata that an OSD would record: its version, the PG's info, and an entry for
// the client's request.
func (w *benchWriter) write(object, n uint64) error {
	t, k := new(store.Txn), benchKey(object)
	t.Write(k, 0, w.data)
	t.SetVersion(k, store.Version{Epoch: 1, Seq: n + 1}, 0)
	t.SetInfo(benchPG, w.data[:200])
	t.SetRows(benchPG, store.Row{Key: fmt.Sprint(n % 1000), Value: w.data[:200]})
	return submit(w.st, t)
}

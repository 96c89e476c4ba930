package objectcmd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"zeph/internal/lab/loadgen"
	"zeph/internal/lab/stats"
	"zeph/pkg/client"
)

// overwrittenSize is the size of the objects in zeph bench overwrite.
const overwrittenSize = 1 << 20

// bench runs one benchmark.
type bench struct {
	p     client.Pool
	f     *benchFlags
	size  int    // bytes per operation
	count int    // number of objects
	name  string // prefix of the objects' names
	data  []byte // the contents of each object

	next          atomic.Int64 // index of the next object to create; once it reaches count, writes overwrite objects
	reads, writes stats.Histogram
	total         *loadgen.Result
}

func newBench(p client.Pool, size int, f *benchFlags) *bench {
	b := &bench{p: p, f: f, size: size, count: f.objects, name: fmt.Sprintf("bench-%08x-", rand.Uint32())}
	if f.partial {
		size = overwrittenSize
	}
	b.data = make([]byte, size)
	if b.count <= 0 {
		b.count = max(f.threads, min(1024, 64<<20/size))
	}
	for i := range b.data {
		b.data[i] = byte(rand.Uint32())
	}
	return b
}

// run runs the benchmark for the configured duration. For reads and partial writes, it creates the objects first.
// Operations still in flight at the deadline are completed and counted.
func (b *bench) run(ctx context.Context) error {
	if b.f.reads > 0 || b.f.partial {
		if err := b.fill(ctx); err != nil {
			return fmt.Errorf("bench: prepare: %w", err)
		}
	}
	b.total = loadgen.Load{Workers: b.f.threads, Op: b.op}.Run(ctx, time.Duration(b.f.seconds*float64(time.Second)))
	return ctx.Err()
}

// fill creates all objects.
func (b *bench) fill(ctx context.Context) error {
	b.next.Store(int64(b.count))
	return loadgen.Each(ctx, b.f.threads, b.count, func(ctx context.Context, i int) error {
		_, err := b.p.Put(ctx, b.object(int64(i)), bytes.NewReader(b.data), client.PutOptions{})
		return err
	})
}

func (b *bench) object(i int64) string { return fmt.Sprintf("%s%d", b.name, i) }

// op executes one read or write, and records its latency if it succeeds.
func (b *bench) op(ctx context.Context, _, _ int) (err error) {
	begun, h := time.Now(), &b.writes
	if rand.IntN(100) < b.f.reads {
		h = &b.reads
		_, err = b.p.GetTo(ctx, b.object(rand.Int64N(int64(b.count))), io.Discard)
	} else if b.f.partial {
		offset := rand.IntN(len(b.data)/b.size) * b.size
		_, err = b.p.WriteAt(ctx, b.object(rand.Int64N(int64(b.count))), uint64(offset), b.data[:b.size])
	} else {
		err = b.write(ctx)
	}
	if err == nil {
		h.Add(time.Since(begun))
	}
	return err
}

// write creates the next object or, once all exist, overwrites a random one.
func (b *bench) write(ctx context.Context) error {
	i := b.next.Add(1) - 1
	if i >= int64(b.count) {
		i = rand.Int64N(int64(b.count))
	}
	_, err := b.p.Put(ctx, b.object(i), bytes.NewReader(b.data), client.PutOptions{})
	return err
}

// clear removes the objects, unless --keep is set.
func (b *bench) clear(ctx context.Context) {
	if b.f.keep {
		return
	}
	loadgen.Each(ctx, b.f.threads, min(int(b.next.Load()), b.count), func(ctx context.Context, i int) error {
		b.p.Remove(ctx, b.object(int64(i))) // best effort: leftover objects can be identified by their name prefix
		return nil
	})
}

func (b *bench) result(what string) *benchResult {
	seconds := b.total.Elapsed.Seconds()
	var errs []string
	for _, err := range b.total.Errors {
		errs = append(errs, err.Error())
	}
	return &benchResult{What: what, Pool: b.p.Name(), Size: b.size, Threads: b.f.threads, Objects: b.count, Seconds: seconds,
		Write: side(&b.writes, b.size, seconds), Read: side(&b.reads, b.size, seconds), Failed: b.total.Failed, Errors: errs}
}

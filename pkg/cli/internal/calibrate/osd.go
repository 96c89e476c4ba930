package calibrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"zeph/internal/hardware"
	"zeph/internal/stats"
	"zeph/pkg/client"
	"zeph/pkg/lab"
)

// osd measures the CPU time that an OSD without replicas and its client spend on a message, on a byte, and on a
// commit. It sends one request at a time, because a lab spreads its requests over several processes, each of which
// has to wake up for almost every message.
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
	var failure error
	clock := func() time.Duration {
		server, errA := stats.CPUTime(osd)
		own, errB := stats.CPUTime(os.Getpid())
		failure = cmp.Or(failure, errA, errB)
		return server + own
	}
	data := make([]byte, extent)
	rand.Read(data)
	if _, err := pool.Put(ctx, "large", bytes.NewReader(data), client.PutOptions{}); err != nil {
		return err
	}
	if _, err := pool.Put(ctx, "small", bytes.NewReader(data[:1]), client.PutOptions{}); err != nil {
		return err
	}
	read := func(name string) func(int, int) error {
		return func(int, int) error {
			_, release, err := pool.ReadChunk(ctx, name, 0, extent)
			if err == nil {
				release()
			}
			return err
		}
	}
	write := func(int, int) error {
		_, err := pool.Put(ctx, "small", bytes.NewReader(data[:1]), client.PutOptions{IfExists: true})
		return err
	}
	cpuPerOp := func(op func(int, int) error) time.Duration {
		d, err := o.timePerOp(ctx, clock, 1, unlimited, op)
		failure = cmp.Or(failure, err)
		return d
	}
	// The model charges both the sender and the receiver, for the request, for the reply and for the data.
	small := cpuPerOp(read("small"))
	h.CPU.Message = rounded(small / 4)
	h.CPU.Throughput = rateOf(2*extent, cpuPerOp(read("large"))-small)
	h.CPU.Commit = rounded(cpuPerOp(write) - small)
	return failure
}

package calibrate

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/hardware"
	"zeph/pkg/client"
	"zeph/pkg/lab"
)

// osdRequests is the number of requests that one OSD has in flight. With only one, most of its CPU time would go to
// waking up.
const osdRequests = 4

// osd measures the CPU time that an OSD without replicas and its client spend on alternating writes and reads, of one
// byte and of one extent.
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
	var clockErr error
	clock := func() time.Duration {
		server, errA := CPUTime(osd)
		own, errB := CPUTime(os.Getpid())
		clockErr = errors.Join(clockErr, errA, errB)
		return server + own
	}
	writeAndRead := func(size int) (time.Duration, error) {
		data := make([]byte, size)
		rand.Read(data)
		var exists [osdRequests]bool
		return o.timePerOp(ctx, clock, osdRequests, unlimited, func(i, _ int) error {
			name := fmt.Sprint("object.", i)
			if _, err := pool.Put(ctx, name, bytes.NewReader(data), client.PutOptions{IfExists: exists[i]}); err != nil {
				return err
			}
			exists[i] = true
			_, release, err := pool.ReadChunk(ctx, name, 0, size)
			if err == nil {
				release()
			}
			return err
		})
	}
	small, err := writeAndRead(1)
	if err != nil {
		return err
	}
	large, err := writeAndRead(extent)
	// The model charges both the sender and the receiver, for each of the four messages and for both copies of the data.
	h.CPU.Message, h.CPU.Throughput = rounded(small/8), rateOf(4*extent, large-small)
	return errors.Join(err, clockErr)
}

// CPUTime returns the user and system time of a process. It requires Linux.
func CPUTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// Fields 14 and 15 in proc(5) count ticks of 10 ms. They follow the command's name, which may contain spaces.
	var user, system time.Duration
	_, err = fmt.Sscan(strings.Join(strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[11:13], " "), &user, &system)
	return (user + system) * 10 * time.Millisecond, err
}

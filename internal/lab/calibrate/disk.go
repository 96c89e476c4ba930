package calibrate

import (
	"context"
	"crypto/rand"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"zeph/internal/disk/blockio"
	"zeph/internal/sim/hardware"
)

const (
	block     = 4 << 10
	extent    = 1 << 20 // size of a sequential request
	diskFiles = 8       // each has one request in flight, as several OSDs on one disk do
	// maxExtents limits a round of writes, so that calibration needs at most 1.5 GiB of space.
	maxExtents = 512
)

// disk measures the disk with direct I/O, as the store uses it.
func (o *Options) disk(ctx context.Context, h *hardware.Spec) error {
	var files [diskFiles]*blockio.File
	var buffers [diskFiles][]byte
	var extents [diskFiles]int64 // number of extents in each file
	for i := range files {
		name := filepath.Join(o.Dir, fmt.Sprint("file", i))
		var err error
		if files[i], err = blockio.Open(name, nil); err != nil {
			return err
		}
		defer os.Remove(name)
		defer files[i].Close()
		if err := files[i].Extend(rounds * maxExtents / diskFiles * extent); err != nil {
			return err
		}
		buffers[i] = blockio.Buffer(extent)
		rand.Read(buffers[i])
	}
	write, err := o.timePerOp(ctx, wallClock, diskFiles, maxExtents, func(i, _ int) error {
		extents[i]++
		return files[i].WriteDurable(buffers[i], (extents[i]-1)*extent)
	})
	if err != nil {
		return err
	}
	var position [diskFiles]int64
	read, err := o.timePerOp(ctx, wallClock, diskFiles, unlimited, func(i, _ int) error {
		position[i]++
		_, err := files[i].ReadDirect(buffers[i], position[i]%extents[i]*extent)
		return err
	})
	if err != nil {
		return err
	}
	access, err := o.timePerOp(ctx, wallClock, 1, unlimited, func(_, n int) error {
		const stride = 7919 * block // scatters the reads
		i := n % diskFiles
		_, err := files[i].ReadDirect(buffers[i][:block], int64(n)*stride%(extents[i]*extent))
		return err
	})
	if err != nil {
		return err
	}
	commit := func(i, _ int) error { // like a journal, which overwrites its segments in order
		position[i]++
		return files[i].WriteDurable(buffers[i][:block], position[i]*block%extent)
	}
	sync, err := o.timePerOp(ctx, wallClock, 1, unlimited, commit)
	if err != nil {
		return err
	}
	overlapped, err := o.timePerOp(ctx, wallClock, diskFiles, unlimited, commit)
	h.Disk = hardware.Disk{
		Read: rateOf(extent, read), Write: rateOf(extent, write), Access: rounded(access), Sync: rounded(sync),
		Depth: int(min(diskFiles, max(1, math.Round(float64(sync)/float64(overlapped))))),
	}
	return err
}

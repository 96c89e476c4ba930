package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"zeph/internal/lab/loadgen"
)

// measureLimit returns the operations per second that the machine achieves for a row's workload with raw disk or
// network I/O, without any storage software.
func measureLimit(ctx context.Context, r row, erasure bool, d time.Duration) (float64, error) {
	stored, copies := r, 3
	if erasure {
		stored.size, copies = (r.size+dataShards-1)/dataShards, erasureOSDs
	}
	switch r.op {
	case "write", "create", "sustained":
		return rawWrites(ctx, stored, copies, d)
	case "rebuild":
		return rawWrites(ctx, stored, 1, d)
	case "read":
		return rawReads(ctx, r, d)
	}
	return 0, nil
}

// rawFile is the size in bytes of each file that rawWrites overwrites. It also caps the size of a single write.
const rawFile = 64 << 20

// rawWrites writes to one file for each replica or shard. All operations in flight share one direct write and one sync.
func rawWrites(ctx context.Context, r row, copies int, d time.Duration) (float64, error) {
	dir, err := os.MkdirTemp("", "bench-limit")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	data, free, err := directBuffer(rawFile)
	if err != nil {
		return 0, err
	}
	defer free()
	rand.Read(data)
	files := make([]*os.File, copies)
	for i := range files {
		if files[i], err = createSynced(filepath.Join(dir, strconv.Itoa(i))); err != nil {
			return 0, err
		}
		defer files[i].Close()
		// Fill the file first, so that the timed writes do not have to allocate blocks.
		if _, err := files[i].Write(data); err != nil {
			return 0, err
		}
	}
	group := min(r.inFlight, rawFile/r.size)
	length := (group*r.size + 4095) &^ 4095
	result := loadgen.Load{Workers: copies, Op: func(_ context.Context, worker, n int) error {
		_, err := files[worker].WriteAt(data[:length], int64(n%(rawFile/length)*length))
		return err
	}}.Run(ctx, d)
	return result.Rate() * float64(group) / float64(copies), result.Err()
}

// rawReads fetches replies of the row's size from memory, over one loopback connection for each operation in flight.
func rawReads(ctx context.Context, r row, d time.Duration) (float64, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	reply, conns, buffers := make([]byte, r.size), make([]net.Conn, r.inFlight), make([][]byte, r.inFlight)
	rand.Read(reply)
	for i := range conns {
		if conns[i], err = net.Dial("tcp", l.Addr().String()); err != nil {
			return 0, err
		}
		defer conns[i].Close()
		server, err := l.Accept()
		if err != nil {
			return 0, err
		}
		buffers[i] = make([]byte, r.size)
		go func() {
			defer server.Close()
			for request := make([]byte, 1); ; {
				_, readErr := server.Read(request)
				if _, err := server.Write(reply); cmp.Or(readErr, err) != nil {
					return
				}
			}
		}()
	}
	result := loadgen.Load{Workers: r.inFlight, Op: func(_ context.Context, worker, _ int) error {
		_, writeErr := conns[worker].Write(reply[:1])
		_, err := io.ReadFull(conns[worker], buffers[worker])
		return errors.Join(writeErr, err)
	}}.Run(ctx, d)
	return result.Rate(), result.Err()
}

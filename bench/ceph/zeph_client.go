package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"

	"zeph/bench/ceph/workload"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// clientArgument makes this binary act as the client for Zeph. A separate process has its own CPU time.
const clientArgument = "zeph-client"

// serveJob runs the job on the standard input against Zeph.
func serveJob(ctx context.Context) error {
	daemon.AddHeapHeadroom() // as the zeph command and the S3 gateway do
	return workload.Serve(ctx, os.Stdin, os.Stdout, func(j workload.Job) (workload.Pool, error) {
		c, err := client.Open(ctx, func(o *client.OpenOptions) { o.ClusterFile = j.Config })
		if err != nil {
			return nil, err
		}
		p, err := c.Pool(ctx, j.Pool)
		return zephPool{p}, err
	})
}

type zephPool struct{ pool client.Pool }

func (p zephPool) Put(ctx context.Context, name string, data []byte) error {
	_, err := p.pool.Put(ctx, name, bytes.NewReader(data), client.PutOptions{})
	return err
}

func (p zephPool) WriteAt(ctx context.Context, name string, data []byte, offset int) error {
	_, err := p.pool.WriteAt(ctx, name, uint64(offset), data)
	return err
}

// Get receives and verifies the object in the library's own buffer.
func (p zephPool) Get(ctx context.Context, name string, _ []byte) (int, error) {
	info, err := p.pool.GetTo(ctx, name, io.Discard)
	return int(info.Size), err
}

func (p zephPool) Remove(ctx context.Context, name string) error {
	if err := p.pool.Remove(ctx, name); !errors.Is(err, client.ErrNotFound) {
		return err
	}
	return nil
}

package main

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"zeph/pkg/client"
)

// librarySteps use the Go library. They show the cluster's own rate, because a get syncs no file.
var librarySteps = []step{
	{"put", eachObject(func(ctx context.Context, b *bench, pool client.Pool, name string) error {
		file, err := os.Open(filepath.Join(b.path("tree"), name))
		if err != nil {
			return err
		}
		defer file.Close()
		_, err = pool.Put(ctx, "a/"+name, file, client.PutOptions{})
		return err
	})},
	{"list", withPool(func(ctx context.Context, b *bench, pool client.Pool) error {
		n := 0
		for _, err := range pool.List(ctx, client.ListOptions{Prefix: "a/"}) {
			if err != nil {
				return err
			}
			n++
		}
		return b.checkCount(n)
	})},
	{"get", eachObject(func(ctx context.Context, b *bench, pool client.Pool, name string) error {
		data, _, err := pool.Get(ctx, "a/"+name)
		if err != nil {
			return err
		}
		return writeFile(b.path("got"), name, data)
	})},
	checkDownload,
	{"copy", eachObject(func(ctx context.Context, _ *bench, pool client.Pool, name string) error {
		_, err := pool.Copy(ctx, "a/"+name, pool, "b/"+name, client.PutOptions{})
		return err
	})},
	{"remove", eachObject(func(ctx context.Context, _ *bench, pool client.Pool, name string) error {
		return pool.Remove(ctx, "b/"+name)
	})},
	{"", emptyPool},
}

// libraryWorkers is how many calls of the Go library are in flight, which is as many as the command line uses.
const libraryWorkers = 512

func withPool(do func(context.Context, *bench, client.Pool) error) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		c, err := b.lab.Connect(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		pool, err := c.Pool(ctx, "demo")
		if err != nil {
			return err
		}
		return do(ctx, b, pool)
	}
}

func eachObject(do func(context.Context, *bench, client.Pool, string) error) func(context.Context, *bench) error {
	return withPool(func(ctx context.Context, b *bench, pool client.Pool) error {
		return b.eachFile(ctx, libraryWorkers, func(ctx context.Context, name string) error {
			return do(ctx, b, pool, name)
		})
	})
}

// eachFile calls do for the input's files, several at a time, until one fails.
func (b *bench) eachFile(ctx context.Context, workers int, do func(ctx context.Context, name string) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var taken atomic.Int64
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for i := taken.Add(1); i <= int64(len(b.tree.names)) && ctx.Err() == nil; i = taken.Add(1) {
				if err := do(ctx, b.tree.names[i-1]); err != nil {
					cancel(err)
				}
			}
		})
	}
	group.Wait()
	return context.Cause(ctx)
}

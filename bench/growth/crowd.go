package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// crowd is a group of in-process clients, each with its own connections.
type crowd struct {
	file    string // the cluster file
	isOpen  bool   // the cluster needs no keys, so each client has a name of its own
	clients []*client.Client
	pools   []client.Pool // by client
}

// grow connects additional clients concurrently until there are n clients in total.
func (c *crowd) grow(ctx context.Context, n int) error {
	cluster, err := realtime.ReadCluster(c.file)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	var connecting sync.WaitGroup
	var failed error
	for i := len(c.clients); i < n; i++ {
		cfg := client.Config{Cluster: cluster, Transport: zmq.New(zmq.Settings{})}
		if c.isOpen {
			cfg.Name = fmt.Sprintf("growth-%d", i)
		}
		connecting.Go(func() {
			conn, pool, err := connect(ctx, cfg)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = err
				return
			}
			c.clients, c.pools = append(c.clients, conn), append(c.pools, pool)
		})
	}
	connecting.Wait()
	if failed != nil {
		return fmt.Errorf("%d of %d clients connected: %w", len(c.clients), n, failed)
	}
	return nil
}

func connect(ctx context.Context, cfg client.Config) (*client.Client, client.Pool, error) {
	c, err := client.Connect(ctx, cfg)
	if err != nil {
		return nil, client.Pool{}, err
	}
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		return nil, client.Pool{}, errors.Join(err, c.Close())
	}
	return c, pool, nil
}

func (c *crowd) close() error {
	var closing sync.WaitGroup
	errs := make([]error, len(c.clients))
	for i, conn := range c.clients {
		closing.Go(func() { errs[i] = conn.Close() })
	}
	closing.Wait()
	return errors.Join(errs...)
}

package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
)

// writer writes small objects sequentially on its own connection.
type writer struct {
	*loadgen.Driver
	client        *client.Client
	acked, unsure atomic.Int64 // number of acknowledged writes, and of writes with an unknown outcome
}

const (
	writeSize     = 16 << 10
	writeInterval = 10 * time.Millisecond
)

func (s *story) startWriter(ctx context.Context) error {
	c, err := s.lab.Connect(ctx)
	if err != nil {
		return err
	}
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		return errors.Join(err, c.Close())
	}
	s.writer = &writer{client: c}
	s.writer.Driver = loadgen.Load{
		Workers:  1,
		Interval: func() time.Duration { return writeInterval },
		Op:       func(ctx context.Context, _, n int) error { return s.write(ctx, pool, n) },
	}.Start(ctx)
	return nil
}

// write writes object i. The client retries automatically until it times out.
func (s *story) write(ctx context.Context, pool client.Pool, i int) error {
	data := make([]byte, writeSize)
	io.ReadFull(noise(uint64(i)), data) // reading from noise never fails
	name := fmt.Sprintf("writer/%06d", i)
	c := content{sum: sha256.Sum256(data), size: writeSize}
	switch _, err := pool.Put(ctx, name, bytes.NewReader(data), client.PutOptions{}); {
	case err == nil:
		s.writer.acked.Add(1)
	case errors.Is(err, client.ErrUnknown):
		c.unsure = true
		s.writer.unsure.Add(1)
	default:
		return fmt.Errorf("%s: %w", name, err)
	}
	s.stored.add(name, c)
	return nil
}

// reportWriter prints the writer's results for a phase, and returns an error if a write failed.
func (s *story) reportWriter(phase *loadgen.Result) error {
	s.line("the writer: %d writes acknowledged, %d unknown; longest wait in this phase %.2f s",
		s.writer.acked.Load(), s.writer.unsure.Load(), phase.Stall.Seconds())
	s.longestWait = max(s.longestWait, phase.Stall)
	return phase.Err()
}

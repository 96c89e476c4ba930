package zephtest_test

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestCrowdInLittleMemory checks the memory budget. Many clients concurrently write and read far more data than the
// OSDs may buffer. All operations must succeed, including small ones, and no OSD may exceed its budget. Senders block
// while a receiver's budget is exhausted, which must not cause a deadlock between OSDs.
func TestCrowdInLittleMemory(t *testing.T) {
	t.Parallel()
	const (
		memory  = 4 << 20
		clients = 16
		size    = 512 << 10
	)
	c := zephtest.Start(t, 1, 3, zephtest.Memory(memory))
	c.Pool("demo")
	peak, stop := watchHeld(c)
	var all sync.WaitGroup
	for i := range clients {
		cl := c.Client()
		all.Go(func() {
			if err := writeAndRead(t, cl, i, size); err != nil {
				t.Errorf("client %d: %v", i, err)
			}
		})
	}
	all.Wait()
	close(stop)
	switch most := <-peak; {
	case most > memory:
		t.Errorf("an OSD held %d bytes, its budget is %d", most, memory)
	case most < size:
		t.Errorf("no OSD held more than %d bytes: nothing was counted", most)
	}
	ended(t, c)
	if held := c.Held(); held > size {
		t.Errorf("%d bytes are held when all is done", held)
	}
}

// writeAndRead writes large and small objects, and reads them back.
func writeAndRead(t *testing.T, c *client.Client, i, size int) error {
	pool, err := c.Pool(t.Context(), "demo")
	if err != nil {
		return err
	}
	var ops sync.WaitGroup
	errs := make(chan error, 8)
	for k, n := range []int{size, 100, size, 100} {
		ops.Go(func() {
			name, data := fmt.Sprintf("crowd-%d-%d", i, k), bytes.Repeat([]byte{byte(i + k)}, n)
			if _, err := pool.Put(t.Context(), name, bytes.NewReader(data), client.PutOptions{}); err != nil {
				errs <- err
				return
			}
			if got, _, err := pool.Get(t.Context(), name); err != nil || !bytes.Equal(got, data) {
				errs <- fmt.Errorf("%s has %d bytes of %d: %w", name, len(got), n, err)
			}
		})
	}
	ops.Wait()
	close(errs)
	return <-errs
}

// watchHeld measures the memory that OSDs hold until stop is closed, and returns the highest value.
func watchHeld(c *zephtest.Cluster) (peak chan int, stop chan struct{}) {
	peak, stop = make(chan int, 1), make(chan struct{})
	go func() {
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		most := 0
		for {
			select {
			case <-tick.C:
				most = max(most, c.Held())
			case <-stop:
				peak <- most
				return
			}
		}
	}()
	return peak, stop
}

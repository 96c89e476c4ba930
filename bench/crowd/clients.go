package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// answers holds the results of a request sent to every client in a process.
type answers struct {
	After  []time.Duration // how long each successful client waited
	Failed int             // number of clients that gave up
	Cause  string          // a sample error from one of the failed clients
}

// member is one of the benchmark's clients.
type member struct {
	config client.Config
	client *client.Client // nil if it could not connect
}

// serve runs n clients in this process. Each line of stdin is a request to all of them; the response is a line of JSON
// on stdout. It returns when stdin is closed.
func serve(ctx context.Context, clusterFile string, n int, every time.Duration) error {
	cluster, err := realtime.ReadCluster(clusterFile)
	if err != nil {
		return err
	}
	members := make([]*member, n)
	for i := range members {
		members[i] = &member{config: client.Config{Cluster: cluster, Transport: zmq.New(zmq.Settings{}), Name: fmt.Sprintf("crowd-%d-%d", os.Getpid(), i)}}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		var do func(*member) error
		switch in.Text() {
		case "connect":
			do = func(m *member) error { return m.connect(ctx, every) }
		case "map":
			do = func(m *member) error { return m.freshMap(ctx) }
		default:
			return fmt.Errorf("unknown question %q", in.Text())
		}
		if err := json.NewEncoder(os.Stdout).Encode(askAll(members, do)); err != nil {
			return err
		}
	}
	return in.Err() // the clients' connections close when the process exits
}

// askAll calls do for all members concurrently, and collects the results.
func askAll(members []*member, do func(*member) error) answers {
	var mu sync.Mutex
	var all sync.WaitGroup
	var s answers
	began := time.Now()
	for _, m := range members {
		all.Go(func() {
			err := do(m)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				s.Failed++
				s.Cause = err.Error()
				return
			}
			s.After = append(s.After, time.Since(began))
		})
	}
	all.Wait()
	return s
}

func (m *member) connect(ctx context.Context, every time.Duration) (err error) {
	if m.client, err = client.Connect(ctx, m.config); err == nil {
		go m.read(ctx, every)
	}
	return err
}

// freshMap waits until a monitor replies with the newest map.
func (m *member) freshMap(ctx context.Context) error {
	if m.client == nil {
		return errors.New("the client never connected")
	}
	_, err := m.client.Map(ctx, client.MapOptions{Fresh: true})
	return err
}

// read reads a random object periodically until ctx is done.
func (m *member) read(ctx context.Context, every time.Duration) {
	for {
		select {
		case <-time.After(time.Duration(rand.Int64N(int64(2 * every)))):
		case <-ctx.Done():
			return
		}
		pool, err := m.client.Pool(ctx, "demo")
		if err == nil {
			_, _, err = pool.Get(ctx, object(rand.IntN(objects)))
		}
		if err != nil && ctx.Err() == nil {
			fmt.Fprintf(os.Stderr, "%s %v\n", time.Now().Format("15:04:05.000"), err)
		}
	}
}

package main

import (
	"context"
	"fmt"
	"time"

	"zeph/internal/stats"
	"zeph/pkg/messenger"
	"zeph/pkg/messenger/zmq"
	"zeph/pkg/wire"
)

// pingEvery is the ping interval.
const pingEvery = 20 * time.Millisecond

// measureHeartbeat measures ping latency on the heartbeat traffic class while 4 MiB calls saturate the data class.
func measureHeartbeat(ctx context.Context, pings int) (*heartbeat, error) {
	l := load{size: 4 << 20, window: 8, warmUp: 300 * time.Millisecond, measured: time.Duration(pings) * pingEvery}
	ctx, cancel := context.WithTimeout(ctx, l.measured+answerTimeout)
	defer cancel()
	srv, err := start(ctx, zeph, append([]string{"server"}, l.args()...)...)
	if err != nil {
		return nil, err
	}
	defer srv.end()
	addr, err := srv.readLine("listening")
	if err != nil {
		return nil, fmt.Errorf("server %w", err)
	}
	to, err := zephPeer(addr)
	if err != nil {
		return nil, err
	}
	m, err := newZeph("client.bench", messenger.Config{Transport: zmq.New(zmq.Settings{})}, nil)
	if err != nil {
		return nil, err
	}
	defer m.Close(ctx)
	return pingBeside(ctx, m, to, l, pings)
}

// pingBeside sends pings while the load l is running.
func pingBeside(ctx context.Context, m *messenger.Messenger, to messenger.Peer, l load, pings int) (*heartbeat, error) {
	begun, ended := make(chan struct{}), make(chan error, 1)
	var bulk sample
	go func() {
		var err error
		bulk, err = drive(linkDialer(m, to), "", l, func() { close(begun) })
		ended <- err
	}()
	select {
	case err := <-ended:
		return nil, err
	case <-begun:
	}
	var seen stats.Histogram
	err := ping(ctx, m.Link(to, wire.Heartbeat), pings, &seen)
	if err != nil {
		return nil, err
	}
	if err := <-ended; err != nil {
		return nil, err
	}
	ms := func(p float64) float64 { return float64(seen.Percentile(p)) / 1e6 }
	return &heartbeat{Pings: pings, P50: ms(50), P99: ms(99),
		BulkBytes: float64(bulk.Ops) * float64(l.size) / float64(bulk.Time) * 1e3}, nil
}

// linkDialer returns a dialer that uses an existing messenger.
func linkDialer(m *messenger.Messenger, to messenger.Peer) dialer {
	return func(_ string, l load, answered func(uint64), failed func(error)) (client, error) {
		return newZephClient(m.Link(to, wire.Data), l, answered, failed), nil
	}
}

// ping sends n pings at regular intervals, without waiting for replies.
func ping(ctx context.Context, link *messenger.Link, n int, seen *stats.Histogram) error {
	beat := time.NewTicker(pingEvery)
	defer beat.Stop()
	results := make(chan error, n)
	for range n {
		sent := time.Now()
		m := &messenger.Message{Header: wire.Header{Type: wire.TypePing}, Body: wire.AppendBody(nil, &wire.Ping{Sent: 1})}
		link.Go(m, callTimeout, func(answer *messenger.Message, err error) {
			if err == nil {
				answer.Release()
				seen.Add(time.Since(sent))
			}
			results <- err
		})
		<-beat.C
	}
	for range n {
		select {
		case err := <-results:
			if err != nil {
				return fmt.Errorf("ping: %w", err)
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

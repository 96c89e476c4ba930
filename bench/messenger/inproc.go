package main

import (
	"context"
	"fmt"

	"zeph/pkg/messenger"
	"zeph/pkg/messenger/inproc"
)

// measureInproc measures small calls between two messengers in this process. It uses two kinds of call: the same writes
// as the network benchmark, and empty echo requests, which isolate the messenger's overhead.
func measureInproc(ctx context.Context, o options) ([]result, error) {
	var results []result
	for _, name := range []string{"write", "echo"} {
		for _, window := range []int{64, 256} {
			l := load{window: window, empty: name == "echo", warmUp: o.warmUp, measured: o.measured}
			var readings []reading
			for range o.rounds {
				if ctx.Err() != nil {
					return nil, ctx.Err()
				}
				r, err := inprocOnce(ctx, l)
				if err != nil {
					return nil, fmt.Errorf("inproc: %v: %w", l, err)
				}
				readings = append(readings, r)
			}
			results = append(results, newResult(name, l, readings))
		}
	}
	return results, nil
}

func inprocOnce(ctx context.Context, l load) (reading, error) {
	network := inproc.New()
	srv, err := listenZeph(network, "inproc://*", nil)
	if err != nil {
		return reading{}, err
	}
	defer srv.Close(ctx)
	cli, err := newZeph("client.bench", messenger.Config{Transport: network}, nil)
	if err != nil {
		return reading{}, err
	}
	defer cli.Close(ctx)
	s, err := drive(linkDialer(cli, messenger.Peer{Addrs: srv.Addrs()}), "", l, func() {})
	if err != nil {
		return reading{}, err
	}
	return newReading(s, usage{})
}

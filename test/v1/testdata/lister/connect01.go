//go:build ignore

package main

import (
	"context"

	"zeph/pkg/client"
	"zeph/pkg/messenger/zmq"
	"zeph/pkg/world"
)

// connect replaces the function in connect.go for release 0.1, which has no client.Open.
func connect(ctx context.Context, file, software string) (*client.Client, error) {
	cluster, err := world.ReadCluster(file)
	if err != nil {
		return nil, err
	}
	return client.Connect(ctx, client.Config{Cluster: cluster, Transport: zmq.New(zmq.Settings{}), Software: software})
}

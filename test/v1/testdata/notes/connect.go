package main

import (
	"context"

	"zeph/pkg/client"
)

func connect(ctx context.Context, file, software string) (*client.Client, error) {
	return client.Open(ctx, func(o *client.OpenOptions) { o.ClusterFile, o.Software = file, software })
}

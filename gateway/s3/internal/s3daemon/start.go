package s3daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// gateway holds the parts of a server that depend on the cluster.
type gateway struct {
	*settings
	log        *slog.Logger
	buckets    []api.BucketSpec // to be created
	masterKeys []api.MasterKey
	proxies    *api.Proxies

	listener net.Listener
	client   *client.Client
	store    *bucket.Store
	server   *api.Server
}

// start connects to the cluster, opens the buckets and sets up the server. It can be repeated after a failure.
func (g *gateway) start(ctx context.Context) (err error) {
	g.close()
	if g.client, err = g.open(ctx); err != nil {
		return err
	}
	if g.listener, err = g.awaitRestore(ctx, g.client, g.listener, g.log); err != nil {
		return err
	}
	pool, err := g.findPool(ctx, g.client)
	if err != nil {
		return err
	}
	if err := g.checkDataPool(ctx, g.client); err != nil {
		return err
	}
	g.store, err = bucket.Open(ctx, bucket.Config{Pool: pool, DataPool: g.dataPool, Memory: daemon.Memory(), Log: g.log})
	if err != nil {
		return err
	}
	if err := g.checkNoRestore(ctx, g.client); err != nil {
		return err
	}
	g.server, err = api.New(api.Config{
		Store: g.store, Client: g.client, Pool: g.pool, Root: g.root, ACLs: g.acls,
		Region: g.region, Domain: g.domain, Origin: g.origin, Memory: daemon.Memory(), Log: g.log, Proxies: g.proxies,
		Encryption: &api.EncryptionConfig{
			KMSKeys: g.kmsKeys, MasterKeys: g.masterKeys, PlaintextFallback: g.plaintextFallback,
		},
	})
	if err != nil {
		return err
	}
	for _, b := range g.buckets {
		if err := g.server.CreateBucket(ctx, b); err != nil {
			return err
		}
	}
	return g.advise(ctx, g.log, pool)
}

// close releases what start has opened.
func (g *gateway) close() {
	if g.store != nil {
		closeStore(g.store, g.log)
	}
	if g.client != nil {
		g.client.Close()
	}
	g.client, g.store, g.server = nil, nil, nil
}

// closeStore stops the store's background work. If the cluster does not respond, other gateways take over the
// unfinished work.
func closeStore(store *bucket.Store, log *slog.Logger) {
	ended := make(chan error, 1)
	go func() { ended <- store.Close() }()
	var err error
	select {
	case err = <-ended:
	case <-time.After(endTimeout):
		err = errors.New("the cluster is too slow")
	}
	if err != nil {
		log.Warn("another server, or the next start, removes the data of interrupted requests", "err", err)
	}
}

// retryPause is the time between two attempts to start.
const retryPause = 500 * time.Millisecond

// retryTimeouts calls attempt again while it times out, for at most limit. Any other error needs the operator, and is
// returned at once.
func retryTimeouts(ctx context.Context, limit time.Duration, log *slog.Logger, attempt func(context.Context) error) error {
	deadline := time.Now().Add(limit)
	for {
		err := attempt(ctx)
		timedOut := errors.Is(err, client.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
		if !timedOut || !time.Now().Before(deadline) {
			return err
		}
		log.Warn("waiting for the cluster; zeph health shows its state", "err", err)
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return err
		}
	}
}

package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"zeph/internal/net/clienttransport"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/net/socks"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
)

// probeDelay is how long a client tries to reach the known monitors under their known names, before it checks whether a
// monitor with a different name has taken over one of their addresses.
const probeDelay = time.Second

// renamed is the error that cancels a connection attempt when a different monitor is found at a known monitor's
// address. It holds the monitor that was found.
type renamed struct{ realtime.ClusterMon }

func (r renamed) Error() string { return "mon." + r.Name + " is now at " + r.Control }

// Connect connects to a cluster. It returns once a monitor has sent the osdmap. If cfg.Cluster names a
// proxy, cfg.Transport must be the default.
//
// If the cluster has monitors that are missing from cfg.Cluster, the client saves their addresses in the user's state
// directory, so that later connections work even after all the monitors in cfg.Cluster have been replaced.
func Connect(ctx context.Context, cfg Config) (*Client, error) {
	if err := cfg.prepareTransport(); err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	seeds := moncache.Seeds(cfg.Cluster)
	attempt, cancel := context.WithCancelCause(ctx)
	var probes sync.WaitGroup
	for _, m := range seeds {
		if strings.HasPrefix(m.Control, "tcp://") {
			probes.Go(func() { probe(attempt, cfg, m, seeds, cancel) })
		}
	}
	c, err := connect(attempt, cfg, seeds)
	cancel(nil)
	probes.Wait()
	if found := (renamed{}); err != nil && errors.As(context.Cause(attempt), &found) {
		return connect(ctx, cfg, moncache.Merge([]realtime.ClusterMon{found.ClusterMon}, seeds))
	}
	return c, err
}

// prepareTransport routes the transport, or else the default one, through the cluster's proxy.
func (cfg *Config) prepareTransport() (err error) {
	if cfg.Cluster == nil {
		return errors.New("the Config needs a Cluster; see client.ReadCluster")
	}
	if err := cfg.defaultTransport(); err != nil {
		return err
	}
	cfg.Transport, err = socks.Route(cfg.Transport, cfg.Cluster.Proxy)
	return err
}

// defaultTransport gives cfg the default transport if it has none.
func (cfg *Config) defaultTransport() (err error) {
	if cfg.Transport != nil {
		return nil
	}
	if cfg.Transport, err = newTransport(); err != nil {
		return err
	}
	if cfg.Logger != nil {
		for _, text := range clienttransport.Warnings() {
			cfg.Logger.Warn(text)
		}
	}
	return nil
}

// newTransport returns the default transport. Tests replace it.
var newTransport = func() (Transport, error) { return clienttransport.New("", zmq.Settings{}) }

// probe checks which monitor is listening at m's address, and calls found if that monitor is not among the known ones
// in seeds. The client has to learn the monitor's name, because a monitor rejects sessions addressed to any other name.
func probe(ctx context.Context, cfg Config, m realtime.ClusterMon, seeds []realtime.ClusterMon, found func(error)) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(probeDelay):
	}
	var err error
	m.Name, err = moncache.Identify(ctx, cfg.Transport, cfg.Cluster.FSID, m.Control)
	if err == nil && len(moncache.Merge(seeds, []realtime.ClusterMon{m})) > len(seeds) {
		found(renamed{m})
	}
}

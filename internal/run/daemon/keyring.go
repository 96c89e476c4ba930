package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// KeyringPath returns the path of the daemon's keyring, which is in its data directory.
func (c *Common) KeyringPath() string { return filepath.Join(c.Data, "keyring") }

// Keyring reads the daemon's keyring. It returns an empty one if there is none.
func (c *Common) Keyring() (*auth.Keyring, error) {
	k, err := auth.ReadKeyring(c.KeyringPath())
	if errors.Is(err, fs.ErrNotExist) {
		return new(auth.Keyring), nil
	}
	return k, err
}

// Auth returns the keys that the daemon uses to authenticate as the named entity, such as osd.3. A monitor uses the
// cluster key. Without a keyring, Auth returns nil and the daemon is unauthenticated.
func (c *Common) Auth(name string) (*realtime.Auth, error) {
	k, err := c.Keyring()
	if err != nil {
		return nil, err
	}
	// Until the daemon learns the cluster's authentication policy, require every peer to authenticate.
	all := core.Demand{Mons: true, OSDs: true, Clients: true}
	if mon, ok := k.Entry(auth.MonName); ok && !mon.Signer.IsZero() {
		return &realtime.Auth{Key: auth.NewKey(), Cluster: []auth.ClusterPublic{mon.Signer.Public()}, Signer: mon.Signer, Demand: all}, nil
	}
	if err := cmp.Or(k.Check(auth.MonName), k.Check(name)); err != nil {
		return nil, fmt.Errorf("%s: %w", c.KeyringPath(), err)
	}
	e, ok := k.Entry(name)
	switch {
	case len(k.Encode()) == 0:
		return nil, nil
	case len(k.Entries) == 0:
		return nil, fmt.Errorf("%s: it has no section [%s]", c.KeyringPath(), name)
	case !ok:
		return nil, fmt.Errorf("%s: it belongs to %s, not to %s", c.KeyringPath(), k.Entries[0].Name, name)
	case e.Key.IsZero():
		return nil, fmt.Errorf(`%s: [%s] has no line "key = …"`, c.KeyringPath(), name)
	}
	return &realtime.Auth{Key: e.Key, Cluster: e.Cluster, Demand: all}, nil
}

// ConnectAsDaemon connects a client that authenticates with the daemon's key, if it has one. name appears in logs.
func (c *Common) ConnectAsDaemon(ctx context.Context, cluster *realtime.Cluster, name string) (*client.Client, error) {
	transport, err := c.Transport()
	if err != nil {
		return nil, err
	}
	return client.Connect(ctx, c.withOwnKey(client.Config{Cluster: c.WithKnownMonitors(cluster), Transport: transport, Name: name}))
}

// withOwnKey makes a client authenticate with the daemon's keyring, if there is one. On an OSD, the client then
// connects with the OSD's own identity.
func (c *Common) withOwnKey(cfg client.Config) client.Config {
	ring, err := c.Keyring()
	if err != nil || len(ring.Entries) == 0 {
		return cfg
	}
	own := *cfg.Cluster
	own.Keys = realtime.Keyrings{Path: c.KeyringPath()}
	cfg.Cluster = &own
	if _, mon := ring.Entry(auth.MonName); mon {
		return cfg
	}
	for _, entry := range ring.Entries {
		if e, err := wire.ParseEntity(entry.Name); err == nil && e.Kind() == wire.OSD {
			cfg.Daemon = e
			break
		}
	}
	return cfg
}

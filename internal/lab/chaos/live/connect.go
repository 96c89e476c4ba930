package live

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// clientSource says how to connect to the cluster. It has paths instead of keys, so the journal holds no secret.
type clientSource struct {
	ClusterFile string `json:"cluster_file,omitempty"` // empty if the file comes from a Compose project's relay
	Keyring     string `json:"keyring,omitempty"`
	Name        string `json:"name,omitempty"`

	fetched *realtime.Cluster // replaces the cluster file if not nil
}

// findCluster returns the cluster that any other command would use. If there is none, it asks the relay of the only
// running Compose project, so that users who work through docker compose exec need no cluster file.
func findCluster(ctx context.Context, o client.OpenOptions) (clientSource, *realtime.Cluster, error) {
	file, path, err := o.ReadCluster()
	if errors.Is(err, runninglab.ErrNone) && o.Name == "" && o.Keyring == "" {
		file, err := new(deployment.Compose).ClusterFile(ctx)
		if err != nil {
			return clientSource{}, nil, fmt.Errorf("found no cluster file and no running lab, and %w", err)
		}
		return clientSource{fetched: file}, file, nil
	}
	if err != nil {
		return clientSource{}, nil, err
	}
	source := clientSource{Name: o.Name}
	source.ClusterFile, err = filepath.Abs(path)
	if err == nil && file.Keys.Path != "" {
		source.Keyring, err = filepath.Abs(file.Keys.Path)
	}
	return source, file, err
}

// open connects a client. It reads the cluster file each time, because a lab rewrites it if a monitor's ports change.
func (s clientSource) open(ctx context.Context, keepOldMap bool) (*client.Client, error) {
	return s.openWithTimeout(ctx, targets.OpTimeout, keepOldMap)
}

func (s clientSource) openWithTimeout(ctx context.Context, timeout time.Duration, keepOldMap bool) (*client.Client, error) {
	return client.Open(ctx, func(o *client.OpenOptions) {
		o.ClusterFile, o.Keyring, o.Cluster, o.Name = s.ClusterFile, s.Keyring, s.fetched, s.Name
		o.Timeout, o.Deaf = timeout, keepOldMap
	})
}

// connectFirst connects the admin client, and notes which cluster it has reached.
func (c *Cluster) connectFirst(ctx context.Context) (err error) {
	if c.admin, err = c.journal.Client.open(ctx, false); err != nil {
		return err
	}
	m, err := c.admin.Map(ctx, client.MapOptions{})
	if err == nil {
		c.journal.Created = m.Created()
	}
	return err
}

// errReplaced means that the monitors at the cluster's addresses belong to a new cluster.
var errReplaced = errors.New("the cluster has been replaced by a new one")

// Connect connects a client in the same way as the user's commands do.
func (c *Cluster) Connect(ctx context.Context, options targets.ClientOptions) (*client.Client, error) {
	conn, err := c.journal.Client.open(ctx, options.KeepOldMap)
	if err != nil {
		return nil, err
	}
	m, err := conn.Map(ctx, client.MapOptions{})
	if err == nil {
		err = c.checkIdentity(m)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

func (c *Cluster) checkIdentity(m *osdmap.Map) error {
	if m.FSID().String() != c.journal.FSID {
		return fmt.Errorf("the cluster file is now for cluster %v, not %s", m.FSID(), c.journal.FSID)
	}
	if m.Created() != c.journal.Created {
		return errReplaced
	}
	return nil
}

// reconnect replaces the admin client, so that the undo checks the cluster's identity again and does not depend on
// addresses from before the faults. If the user's cluster file is gone or is now for another cluster, it gets a file
// from the deployment.
func (c *Cluster) reconnect(ctx context.Context) error {
	c.disconnect()
	source := &c.journal.Client
	file, err := realtime.ReadCluster(source.ClusterFile)
	isUsable := err == nil && file.FSID.String() == c.journal.FSID
	if !isUsable && source.fetched == nil {
		own, err := c.ClusterFile(ctx)
		if err != nil {
			return err
		}
		*source = clientSource{fetched: own}
	}
	c.admin, err = c.Connect(ctx, targets.ClientOptions{})
	return err
}

func (c *Cluster) disconnect() {
	if c.admin != nil {
		c.admin.Close()
		c.admin = nil
	}
}

// freshMap returns the newest osdmap.
func (c *Cluster) freshMap(ctx context.Context) (*osdmap.Map, error) {
	m, err := c.admin.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, err
	}
	return m, c.checkIdentity(m)
}

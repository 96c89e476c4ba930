package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"

	"zeph/internal/core"
	"zeph/internal/disk/durable"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/pkg/wire"
)

// MonmapName is the file in the data directory that caches the latest monitor list, in cluster file format.
const MonmapName = "monmap.yaml"

// Monitors returns the monitors that the daemon connects to at startup: first those listed in its data directory (see
// MonmapName), then those in the per-user monitor cache and the cluster file, which may be newer. version is the
// version of the list in the data directory, or 0. If that list is invalid, Monitors logs a warning and skips it, and
// the next monmap from a monitor replaces it.
func (c *Common) Monitors(file *realtime.Cluster, log *slog.Logger) (dests []core.Dest, version uint64) {
	kept, err := c.storedMonitors(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the stored list of monitors cannot be used; using the cluster file instead", "cluster", c.Cluster, "err", err)
	}
	return slices.Clip(c.WithKnownMonitors(file).Dests()), kept.Version
}

// WithKnownMonitors returns a copy of the cluster file extended with every monitor returned by Monitors. Use the copy
// only for connecting, because it may list the same monitor several times with different addresses.
func (c *Common) WithKnownMonitors(file *realtime.Cluster) *realtime.Cluster {
	kept, _ := c.storedMonitors(file) // Monitors logs the error
	all := *file
	all.Mons = moncache.Merge(kept.Mons, moncache.Seeds(file))
	return &all
}

// storedMonitors reads the daemon's stored list of monitors. After an error, the list is empty.
func (c *Common) storedMonitors(file *realtime.Cluster) (realtime.Cluster, error) {
	name := filepath.Join(c.Data, MonmapName)
	kept, err := realtime.ReadCluster(name)
	if err != nil {
		return realtime.Cluster{}, err
	}
	if kept.FSID != file.FSID {
		return realtime.Cluster{}, fmt.Errorf("%s: it belongs to cluster %v, not %v", name, kept.FSID, file.FSID)
	}
	return *kept, nil
}

// KeepMonmap stores the list of monitors for the next start, and caches it for new daemons on this host.
func (c *Common) KeepMonmap(file *realtime.Cluster, m *wire.Monmap) error {
	moncache.Save(file, m)
	if err := c.CheckFolder(); err != nil {
		return err
	}
	kept := realtime.ClusterOf(file.FSID, m)
	return durable.WriteFile(filepath.Join(c.Data, MonmapName), append([]byte("# The monitors as last known to this daemon.\n"), kept.Encode()...), c.fileMode())
}

package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/durable"
	"zeph/pkg/wire"
	"zeph/pkg/world"
)

// MonmapName is the file in the data directory that caches the latest monitor list, in cluster file format.
const MonmapName = "monmap.yaml"

// Monitors returns the monitors that the daemon connects to at startup: first the ones in its stored list (see
// MonmapName), then the ones in the cluster file, which may be newer. version is the stored list's version, or 0. If
// that list is invalid, Monitors logs a warning and uses only the cluster file, and the next monmap from a monitor
// replaces the list.
func (c *Common) Monitors(file *world.Cluster, log *slog.Logger) (dests []core.Dest, version uint64) {
	name := filepath.Join(c.Data, MonmapName)
	kept, err := world.ReadCluster(name)
	if err == nil && kept.FSID != file.FSID {
		err = fmt.Errorf("%s: it belongs to cluster %v, not %v", name, kept.FSID, file.FSID)
	}
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			log.Warn("the stored list of monitors cannot be used; using the cluster file instead", "cluster", c.Cluster, "err", err)
		}
		return file.Dests(), 0
	}
	dests = kept.Dests()
	for _, m := range file.Mons {
		if old, ok := kept.Mon(m.Name); !ok || old.Control != m.Control {
			dests = append(dests, m.Dest())
		}
	}
	return slices.Clip(dests), kept.Version
}

// KeepMonmap stores the list of monitors for the next start.
func (c *Common) KeepMonmap(file *world.Cluster, m *wire.Monmap) error {
	if err := c.CheckFolder(); err != nil {
		return err
	}
	kept := world.ClusterOf(file.FSID, m)
	return durable.WriteFile(filepath.Join(c.Data, MonmapName), append([]byte("# The monitors as last known to this daemon.\n"), kept.Encode()...), c.fileMode())
}

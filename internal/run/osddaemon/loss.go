package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/core/osd"
	"zeph/internal/disk/durable"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/internal/run/terminal"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

// acceptedName is the name of a marker file in the data directory. The file is created when the OSD decides to continue
// despite lost journal writes, and is removed once adoptIncarnation has recorded the OSD's last gid in the store.
const acceptedName = "loss-accepted"

// openStore opens the OSD's store. If only the tail of the journal is lost and every acknowledged write has another
// replica, openStore automatically continues without the lost writes. Peering then treats the store as it would after
// any unclean shutdown, and recovers those writes from the other replicas.
func openStore(dir string, cfg disk.Config, log *slog.Logger, currentMap func() (*osdmap.Map, error)) (*disk.Store, error) {
	marker := filepath.Join(dir, acceptedName)
	_, err := os.Stat(marker)
	adopts := err == nil
	st, err := disk.Open(dir, cfg)
	if loss := (*disk.LossError)(nil); errors.As(err, &loss) && loss.LikeTornWrite() {
		log.Error("the journal has lost writes; asking the monitors whether they have other replicas", "loss", loss.Journal)
		if why := checkReplicated(currentMap); why != nil {
			return nil, fmt.Errorf("cannot recover automatically, because %w: %w", why, err)
		}
		if _, err := disk.AcceptLoss(dir, cfg); err != nil {
			return nil, err
		}
		log.Warn("continuing without the lost writes, which peering recovers from the other replicas: check the disk")
		st, err = disk.Open(dir, cfg)
		// A copy of a running OSD's directory can show the same journal loss, but must not take over that OSD's
		// identity.
		if err == nil && !st.Moved() {
			adopts = true
			// best effort: the marker is needed only if this startup fails before adoptIncarnation completes
			_ = durable.WriteFile(marker, fmt.Appendln(nil, loss.Journal), 0o640)
		}
	}
	if err != nil {
		return nil, err
	}
	for _, text := range st.Warnings() {
		log.Warn(text)
	}
	if adopts {
		if err := adoptIncarnation(st, currentMap, marker); err != nil {
			return nil, errors.Join(fmt.Errorf("rejoin the cluster after the loss of writes: %w", err), st.Close())
		}
	}
	return st, nil
}

// adoptIncarnation records the gid of the OSD's last incarnation in the store, because the original record may be among
// the lost writes. Without it, the monitors would reject the store as an old copy.
func adoptIncarnation(st *disk.Store, currentMap func() (*osdmap.Map, error), marker string) error {
	m, err := currentMap()
	if err != nil {
		return err
	}
	t, err := osd.AdoptIncarnation(st, m)
	if err != nil {
		return err
	}
	if err := submit(st, t); err != nil {
		return err
	}
	return os.RemoveAll(marker)
}

// checkReplicated returns an error if any pool may acknowledge a write before the write can survive the loss of one
// OSD.
func checkReplicated(currentMap func() (*osdmap.Map, error)) error {
	m, err := currentMap()
	if err != nil {
		return fmt.Errorf("it is unknown whether other replicas exist (%w)", err)
	}
	for pool := range m.Pools() {
		if pool.MinSize < 2 {
			return fmt.Errorf("pool %s accepts writes with a single replica", pool.Name)
		}
		if pool.MinSize <= pool.K {
			return fmt.Errorf("pool %s accepts writes with only the %d shards that reads need", pool.Name, pool.K)
		}
	}
	return nil
}

// mapWait is how long an OSD with a corrupt journal waits for the monitors, which may also be starting.
const mapWait = 30 * time.Second

// currentMap gets the osdmap from the monitors. The store's own maps are not enough, because the newest of them may be
// among the lost writes.
func (s *settings) currentMap(ctx context.Context, cluster *realtime.Cluster) (*osdmap.Map, error) {
	ctx, cancel := context.WithTimeout(ctx, mapWait)
	defer cancel()
	c, err := s.ConnectAsDaemon(ctx, cluster, "starting")
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Map(ctx, client.MapOptions{Fresh: true})
}

// acceptedLoss is the result of the "store accept-loss" command.
type acceptedLoss struct {
	Folder  string `json:"folder"`
	Lost    bool   `json:"lost"`
	Loss    string `json:"loss,omitempty"`
	Partial bool   `json:"partial"` // see disk.LossError
}

func acceptLossCommand() *cobra.Command {
	f := new(dataDir)
	cmd := &cobra.Command{
		Use:   "accept-loss",
		Short: "Make a store with a corrupt journal usable again, without the lost writes",
		Long: `Make a store whose journal has lost writes usable again.

The store keeps every write before the first lost one, and permanently discards all later ones, even if they were
acknowledged. Objects without another replica revert to older versions, disappear, or are reported as corrupt. Copy
the directory first if the journal may still be recoverable. If other OSDs have replicas of all objects, replace the
store instead. The command discards nothing if the journal is intact.`,
		Example: "  zeph-osd store accept-loss --data /var/lib/zeph/osd.3",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(); err != nil {
				return err
			}
			result := acceptedLoss{Folder: f.Data}
			line := terminal.NewLine(cmd.ErrOrStderr())
			err := untilInterrupted(cmd.Context(), func() error {
				line.Update("replaying the journal of %s", f.Data)
				loss, err := disk.AcceptLoss(f.Data, disk.Config{})
				if loss == nil || err != nil {
					return err
				}
				result.Lost, result.Loss, result.Partial = true, loss.Journal.Error(), loss.Partial
				return durable.WriteFile(filepath.Join(f.Data, acceptedName), []byte(result.Loss+"\n"), 0o640)
			})
			line.Erase()
			if err != nil {
				return withStopAdvice(err)
			}
			return print(cmd.OutOrStdout(), f.output, &result, result.show)
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

func (r *acceptedLoss) show(w io.Writer) {
	if !r.Lost {
		fmt.Fprintln(w, "the journal has lost nothing")
		return
	}
	fmt.Fprintf(w, "accepted: %s\n", r.Loss)
	if r.Partial {
		fmt.Fprintln(w, "parts of the lost writes had reached kv.db, so some objects may be inconsistent")
	}
	fmt.Fprintf(w, "next, list the affected objects, then start the OSD: zeph-osd store fsck --deep --data %s\n", shell.Quote(r.Folder))
}

package mondaemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"zeph/internal/core"
	"zeph/internal/disk/durable"
	"zeph/internal/run/consensus"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
)

func mkfsCommand() *cobra.Command {
	s := new(settings)
	join := false
	cmd := &cobra.Command{
		Use:   "mkfs",
		Short: "Create a monitor's data directory",
		Long: `Create a monitor's data directory. To create it and join a cluster in one step, use zeph-mon run --mkfs.

The cluster file must name every monitor's store, because all monitors of a new cluster vote. A monitor that finds
that its cluster already exists joins it as a new member, so to replace a lost directory, use the unchanged cluster
file. With --join, the directory is for a monitor that will be added to an existing cluster. That monitor gets a
new store, and zeph mon add then makes it a member.`,
		Args: daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.validate(); err != nil {
				return err
			}
			id, err := s.mkfs(join, consensus.MakeVouched)
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "mon.%s: store %v of cluster %v in %s\n", id.name, id.store, id.fsid, s.Data)
			}
			return err
		},
	}
	s.flags(cmd.Flags())
	cmd.Flags().BoolVar(&join, "join", false, "create the directory for a monitor that joins an existing cluster")
	return cmd
}

// makeFunc creates a monitor's Raft log. It is one of consensus.Make, MakeUnverified and MakeVouched.
type makeFunc func(dir, name, store string, first []core.Member) error

func (s *settings) mkfs(join bool, make makeFunc) (identity, error) {
	if err := s.checkNotOSD(); err != nil {
		return identity{}, err
	}
	m, cluster, err := s.mine()
	if err != nil {
		return identity{}, err
	}
	id := identity{fsid: cluster.FSID, name: s.name, store: m.Store}
	if join {
		if !m.Store.IsZero() {
			return id, fmt.Errorf("cluster file %s: mon.%s: its store %v belongs to another directory, and the votes in that directory would be lost: remove the store from the line, and mkfs --join chooses a new one", s.Cluster, s.name, m.Store)
		}
		id.store = realtime.NewUUID()
	}
	var first []core.Member
	if !join {
		if first, err = firstMembers(cluster); err != nil {
			return id, fmt.Errorf("cluster file %s: %w", s.Cluster, err)
		}
	}
	if err := durable.MkdirPrivate(s.Data); err != nil {
		return id, err
	}
	if old, err := readIdentity(s.Data); err == nil {
		return id, fmt.Errorf("directory %s: it already contains a monitor's data: mon.%s, cluster %v", s.Data, old.name, old.fsid)
	} else if _, there := os.Stat(filepath.Join(s.Data, identityName)); !errors.Is(there, fs.ErrNotExist) {
		return id, err
	}
	if err := makeLog(s.Data, id, first, make); err != nil {
		return id, err
	}
	return id, id.write(s.Data)
}

// checkNotOSD returns an error if the data directory has an OSD's store, because the two would share a keyring.
func (s *settings) checkNotOSD() error {
	if _, err := os.Lstat(filepath.Join(s.Data, "super")); err == nil {
		return fmt.Errorf("directory %s belongs to an OSD; give the monitor an empty directory with --data", s.Data)
	}
	return nil
}

// makeLog creates the replicated log. An existing log is left alone, because either an earlier mkfs was interrupted
// before it wrote the identity file, or the log contains a Raft vote that must not be forgotten.
func makeLog(dir string, id identity, first []core.Member, make makeFunc) error {
	err := make(dir, id.name, id.store.String(), first)
	if errors.Is(err, fs.ErrExist) && len(first) > 0 {
		return nil // the log's owner is verified later, when the log is opened
	}
	return err
}

// firstMembers returns the initial voting members of a new cluster's Raft log.
func firstMembers(c *realtime.Cluster) ([]core.Member, error) {
	var members []core.Member
	var errs []error
	for _, m := range c.Mons {
		if m.Store == (osdmap.UUID{}) {
			errs = append(errs, fmt.Errorf("mon.%s: the store is missing: add a new UUID, such as %v", m.Name, realtime.NewUUID()))
		}
		members = append(members, core.Member{Name: m.Name, ID: consensus.MemberID(m.Name, m.Store.String()), Addr: m.Control, Voter: true})
	}
	return members, errors.Join(errs...)
}

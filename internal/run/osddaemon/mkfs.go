package osddaemon

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/core/osd"
	"zeph/internal/run/daemon"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

func mkfsCommand() *cobra.Command {
	s := new(settings)
	cmd := &cobra.Command{
		Use:   "mkfs",
		Short: "Create an empty store in the data directory",
		Args:  daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.complete(); err != nil {
				return err
			}
			for _, v := range daemon.Settings(cmd.Flags()) {
				if v.From == "command line" && slices.Contains([]string{"class", "crush-location", "weight"}, v.Name) {
					s.Logger(cmd.ErrOrStderr()).Warn("mkfs does not store --" + v.Name + ": pass it to zeph-osd run, too")
				}
			}
			id, err := s.create(cmd.Context(), cmd.ErrOrStderr())
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "%v: store %v of cluster %v in %s\n", id.OSD, id.Store, id.FSID, s.Data)
			}
			return err
		},
	}
	s.flags(cmd.Flags())
	return cmd
}

// mkfs creates the store and writes the OSD's identity into it. If an earlier mkfs was interrupted between these steps,
// mkfs completes the remaining step.
func (s *settings) mkfs() (disk.Identity, error) {
	cluster, err := s.ReadCluster()
	if err != nil {
		return disk.Identity{}, err
	}
	id, err := disk.Mkfs(s.Data, disk.Identity{FSID: cluster.FSID, OSD: osdmap.OSDID(s.id), Store: s.store})
	made := err == nil
	if errors.Is(err, disk.ErrExists) {
		id, err = s.unfinished(cluster.FSID, err)
	}
	if err != nil {
		return id, err
	}
	st, err := disk.Open(s.Data, disk.Config{Want: &id})
	if err != nil {
		return id, err
	}
	began, err := begin(st, id)
	if err == nil && !began && !made {
		err = fmt.Errorf("directory %s: %w: it belongs to %v", s.Data, disk.ErrExists, id.OSD)
	}
	return id, errors.Join(err, st.Close())
}

// begin writes the OSD's identity into an empty store, and reports whether the store was empty. It is also called on
// every start, because mkfs may have been interrupted before it wrote the identity.
func begin(st store.Store, id disk.Identity) (bool, error) {
	if used, err := hasContent(st); err != nil || used {
		return false, err
	}
	return true, submit(st, osd.Mkfs(id.FSID, id.OSD, id.Store))
}

// unfinished returns the identity of an existing store, such as one left by an interrupted mkfs, provided that it
// matches the identity that was requested.
func (s *settings) unfinished(fsid osdmap.UUID, exists error) (disk.Identity, error) {
	id, err := disk.ReadSuper(s.Data)
	if err != nil {
		return id, err
	}
	if id.FSID != fsid || id.OSD != osdmap.OSDID(s.id) {
		return id, fmt.Errorf("%w: it belongs to %v of cluster %v", exists, id.OSD, id.FSID)
	}
	return id, nil
}

// hasContent reports whether a store contains anything.
func hasContent(st store.Store) (bool, error) {
	items, _, err := st.List(store.Key{}, store.Key{Pool: 1}, 1)
	if err != nil || len(items) > 0 {
		return true, err
	}
	pgs, err := st.PGs()
	return len(pgs) > 0, err
}

// submit runs a transaction and waits until it is durable.
func submit(st store.Store, t *store.Txn) error {
	done := make(chan error, 1)
	if err := st.Submit(t, func(err error) { done <- err }); err != nil {
		return err
	}
	return <-done
}

package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"zeph/internal/disk/durable"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/store/disk"
	"zeph/pkg/wire"
)

// adopt moves an unused store from a sibling directory into the data directory, if that has no store yet. This reclaims
// a store left behind by a container that no longer exists. The OSD's id comes from the store, not from the directory's
// name. A purged OSD leaves its directory behind too, so adopt waits for the monitors, and takes only a store that they
// know.
func (s *settings) adopt(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger) error {
	if _, err := disk.ReadSuper(s.Data); !errors.Is(err, disk.ErrNoStore) {
		return nil // join uses the store, or reports what is wrong with it
	}
	parent := filepath.Dir(filepath.Clean(s.Data))
	entries, err := os.ReadDir(parent)
	if err != nil {
		return fmt.Errorf("--adopt: %w", err)
	}
	var dirs []string
	var stores []disk.Identity
	for _, e := range entries {
		dir := filepath.Join(parent, e.Name())
		if id, err := disk.ReadSuper(dir); err == nil && id.FSID == cluster.FSID && (s.id < 0 || int32(id.OSD) == s.id) {
			dirs, stores = append(dirs, dir), append(stores, id)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	c, err := s.connectToAdopt(ctx, cluster, log, dirs...)
	if err != nil {
		return err
	}
	defer c.Close()
	for i, dir := range dirs {
		log := log.With("osd", int32(stores[i].OSD), "from", dir)
		known, err := isKnown(ctx, c, stores[i])
		if err != nil {
			return err
		}
		if !known {
			log.Warn("not taking over a store that the cluster no longer has; if its OSD was purged, you can delete the directory")
		} else if err := disk.Move(dir, s.Data); err == nil {
			log.Info("took over an unused store")
			return nil
		} else if !errors.Is(err, disk.ErrInUse) {
			log.Warn("cannot take over a store", "err", err)
		}
	}
	return nil
}

// errUnknownStore stops an OSD whose own directory belongs to a purged OSD. It would wait forever for the monitors to
// accept its key, and pass its health check meanwhile.
var errUnknownStore = errors.New("the cluster no longer has this store or its key: if you purged or destroyed its OSD, " +
	"remove this container or move the directory away; otherwise keep the directory, because the monitors may have lost " +
	"state, and see zeph-mon recover --help")

// ownStoreWait is how long an OSD delays its start for checkOwnStore. Without a quorum it then starts anyway, so that
// it responds to zeph-osd check and export-maps.
const ownStoreWait = 5 * time.Second

// checkOwnStore calls stop if the monitors do not know the store that is already in the data directory. If they are
// slow to reply, it continues in the background until ctx is done.
func (s *settings) checkOwnStore(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, stop func(error)) {
	own, err := disk.ReadSuper(s.Data)
	if err != nil || s.id >= 0 || own.FSID != cluster.FSID {
		return
	}
	before, done := *s, make(chan struct{}) // a copy, because the starting OSD changes its settings
	ask := func() (bool, error) {
		c, err := before.connectToAdopt(ctx, cluster, log, before.Data)
		if err != nil {
			return false, err
		}
		defer c.Close()
		return isKnown(ctx, c, own)
	}
	go func() {
		defer close(done)
		known, err := ask()
		for ; err != nil && !isRejected(err); known, err = ask() {
			select {
			case <-ctx.Done():
				return
			case <-time.After(enrollPause):
			}
		}
		if !known {
			stop(errors.Join(fmt.Errorf("--adopt: %v in %s: %w", own.OSD, before.Data, errUnknownStore), err))
		}
	}()
	select {
	case <-done:
	case <-time.After(ownStoreWait):
	}
}

// isRejected reports whether the monitors have rejected a client's key, or its lack of one.
func isRejected(err error) bool { return errors.Is(err, wire.NoAccess) || errors.Is(err, wire.Denied) }

// connectToAdopt connects to the monitors. If they require a key and there is none for client.bootstrap-osd, it tries
// the keys of the OSDs in dirs.
func (s *settings) connectToAdopt(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, dirs ...string) (*client.Client, error) {
	log.Info("asking the monitors which stores they know", "cluster", s.Cluster)
	c, err := s.connect(ctx, cluster)
	for _, dir := range dirs {
		if !isRejected(err) {
			break
		}
		other := s.Common
		other.Data = dir
		c, err = other.ConnectAsDaemon(ctx, cluster, "starting")
	}
	if err != nil {
		return nil, fmt.Errorf("--adopt: ask the monitors which stores they know: %w", err)
	}
	return c, nil
}

// isKnown reports whether the cluster has an OSD with this store. The id proves nothing, because a purged OSD's id is
// given to the next new OSD.
func isKnown(ctx context.Context, c *client.Client, id disk.Identity) (bool, error) {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return false, fmt.Errorf("--adopt: read the osdmap: %w", err)
	}
	if o, exists := m.OSD(id.OSD); !exists || o.Destroyed || !o.Store.IsZero() {
		return exists && !o.Destroyed && o.Store == id.Store, nil
	}
	// The OSD has never booted, so only the monitors know for which store its id is reserved.
	reply, err := lookUpStore(ctx, c, id.Store)
	if err != nil && !errors.Is(err, wire.WrongStore) { // WrongStore means that the store was retired
		return false, fmt.Errorf("--adopt: look up the store of %v: %w", id.OSD, err)
	}
	return strings.Contains(reply, id.OSD.String()+hasStore), nil
}

// lockSiblings locks the parent of the data directory. An OSD with --adopt holds this lock until it has opened its
// store, because until then the store would look unused to the OSDs that start beside it.
func lockSiblings(ctx context.Context, data string) (*os.File, error) {
	parent := filepath.Dir(filepath.Clean(data))
	if err := durable.MkdirAll(parent, 0o755); err != nil {
		return nil, fmt.Errorf("--adopt: %w", err)
	}
	dir, err := os.Open(parent)
	if err != nil {
		return nil, fmt.Errorf("--adopt: %w", err)
	}
	for {
		if err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			return dir, nil
		}
		if errors.Is(err, syscall.EWOULDBLOCK) {
			select {
			case <-time.After(20 * time.Millisecond): // a blocking flock would ignore ctx
				continue
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		dir.Close()
		return nil, fmt.Errorf("--adopt: lock %s: %w", parent, err)
	}
}

// unlockSiblings releases the lock that lockSiblings took, if it is still held.
func (s *settings) unlockSiblings() {
	if s.siblings != nil {
		s.siblings.Close()
		s.siblings = nil
	}
}

package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
)

// preflightWait is how long an OSD with an explicit id waits for the monitors before it skips the checks and creates
// its store.
const preflightWait = 5 * time.Second

// preflight detects configuration mistakes before a new OSD creates its store and key, so that a failed start does not
// leave them behind.
func (s *settings) preflight(ctx context.Context) error {
	if err := s.TryListen(s.Endpoints(listenerNames, s.endpoint)); err != nil {
		return err
	}
	cluster, err := s.ReadCluster()
	if err != nil {
		return err
	}
	if _, err := s.checkLoopback(ctx, s.plannedAddrs(), cluster.Dests(), true); err != nil || s.id < 0 {
		// An OSD without an id contacts the monitors later, in chooseID.
		return err
	}
	limited, cancel := context.WithTimeout(ctx, preflightWait)
	defer cancel()
	c, err := s.connect(limited, cluster)
	if err != nil {
		return ctx.Err() // skip the checks if the monitors are unreachable; they repeat them when the OSD boots
	}
	defer c.Close()
	return s.checkWithCluster(limited, c)
}

// checkDirectory returns an error if a new store could not be created or run in the data directory. It comes before the
// request for an id, which would otherwise leave an OSD in the map.
func (s *settings) checkDirectory() error {
	if _, err := disk.ReadSuper(s.Data); !errors.Is(err, disk.ErrNoStore) {
		return err
	}
	if info, err := os.Stat(filepath.Join(s.Data, "monitor")); err == nil && !info.IsDir() {
		return fmt.Errorf("directory %s belongs to a monitor; give the OSD an empty directory with --data", s.Data)
	}
	if err := disk.CheckUnused(s.Data); err != nil {
		return fmt.Errorf("directory %s: %w", s.Data, err)
	}
	ring, err := s.Keyring()
	if err != nil {
		return err
	}
	isOSD := func(e auth.Entry) bool { return strings.HasPrefix(e.Name, "osd.") }
	if len(ring.Entries) > 0 && !slices.ContainsFunc(ring.Entries, isOSD) {
		return fmt.Errorf("%s belongs to %s; give the OSD an empty directory with --data",
			s.KeyringPath(), ring.Entries[0].Name)
	}
	return nil
}

// checkWithCluster returns an error if the OSD's id belongs to another store, if other OSDs could not reach it, or if
// its location does not fit the CRUSH map. It returns nil if the checks cannot be performed.
func (s *settings) checkWithCluster(ctx context.Context, c *client.Client) error {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil || m.Crush() == nil {
		return nil
	}
	// The id is in use. Do a dry run of "osd new", whose error names the existing OSD's host and suggests a free id.
	if s.id >= 0 && m.IsUp(osdmap.OSDID(s.id)) {
		_, err := c.MonCommand(ctx, "osd new", client.Args{"id": strconv.Itoa(int(s.id)), "dry_run": "true"})
		if errors.Is(err, client.ErrExists) {
			return fmt.Errorf("--id %d: %w", s.id, err)
		}
	}
	// If the osdmap already records a store for this id, do not create another, because the monitors would reject it.
	// The directory may be empty merely because the OSD's disk is not mounted.
	if o, _ := m.OSD(osdmap.OSDID(s.id)); !o.Store.IsZero() && o.LostAt <= o.UpFrom {
		return fmt.Errorf("%s has no store, but osd.%d had one: if its disk is not mounted, mount it; if this disk replaces it: zeph osd replace %[2]d --yes; to add an OSD instead, omit --id",
			s.Data, s.id)
	}
	if s.make { // only for "run --mkfs", because the standalone mkfs command does not know the OSD's addresses
		if _, err := s.checkLoopback(ctx, s.plannedAddrs(), upOSDs(m), true); err != nil {
			return err
		}
	}
	at := parseLocation(s.location)
	if len(at) == 0 {
		return nil
	}
	unused := osdmap.OSDID(max(m.MaxOSD(), len(m.Crush().Holds())))
	if _, err := m.Crush().AddDevice(crush.Device{ID: crush.ItemID(unused), Name: unused.String()}, crush.One, at); errors.Unwrap(err) != nil {
		return daemon.Usage(fmt.Errorf("--crush-location: %w", errors.Unwrap(err)))
	}
	return nil
}

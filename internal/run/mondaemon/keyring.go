package mondaemon

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"zeph/internal/core/caps"
	"zeph/internal/core/mon"
	"zeph/internal/disk/durable"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// keys holds a monitor's keys in the forms needed by the core and by realtime.World. Both are nil if the monitor has no
// keyring.
type keys struct {
	core     *mon.Auth
	world    *realtime.Auth
	settings []wire.Setting // initial settings of a new cluster
}

// keys reads the monitor's keyring. It is an error if there is none, although the cluster was meant to require it.
func (s *settings) keys(fsid osdmap.UUID) (k keys, err error) {
	if err := s.takeKeyring(); err != nil {
		return k, err
	}
	ring, err := s.Keyring()
	if err != nil {
		return k, err
	}
	if k.world, err = s.Auth("mon." + s.name); err != nil {
		return k, err
	}
	k.core, k.settings = coreKeys(ring)
	if !realtime.IsStrictFSID(fsid) {
		return k, nil
	}
	if k.core == nil {
		return k, fmt.Errorf("the cluster of %s requires authentication, so mon.%s needs the monitors' keyring: copy %s "+
			"from where zeph-mon new-cluster wrote it, or DATA/keyring from another monitor; "+
			"for a cluster that admits anyone, run new-cluster with --auth none",
			s.Cluster, s.name, realtime.KeyringOf(s.Cluster, auth.MonName))
	}
	k.settings = sortedSettings(realtime.StrictSettings()) // the keyring may be older than the cluster file
	return k, nil
}

// takeKeyring copies the monitors' keyring into the data directory, unless the directory already has one. If no keyring
// is found, the monitor runs without keys.
func (s *settings) takeKeyring() error {
	if _, err := os.Lstat(s.KeyringPath()); err == nil {
		return nil
	}
	from, ring, err := s.findKeyring()
	if from == "" {
		return err
	}
	return durable.WriteFile(s.KeyringPath(), ring.Encode(), 0o600)
}

// findKeyring returns the path and contents of the monitors' keyring. The path is empty if there is none.
func (s *settings) findKeyring() (string, *auth.Keyring, error) {
	places := realtime.KeyringsFor(s.Cluster, osdmap.UUID{})
	for _, from := range append([]string{s.KeyringPath()}, places.Files(auth.MonName)...) {
		ring, err := auth.ReadKeyring(from)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", nil, fmt.Errorf("keyring of the monitors: %w", err)
		}
		if err := ring.Check(auth.MonName); err != nil {
			return "", nil, fmt.Errorf("keyring of the monitors: %s: %w", from, err)
		}
		// a keyring without a signing key belongs to a client
		if e, ok := ring.Entry(auth.MonName); ok && !e.Signer.IsZero() {
			return from, ring, nil
		}
	}
	return "", nil, nil
}

// coreKeys extracts the core's keys and a new cluster's initial settings from the monitor's keyring. It returns nil if
// the keyring has no cluster key.
func coreKeys(ring *auth.Keyring) (*mon.Auth, []wire.Setting) {
	e, ok := ring.Entry(auth.MonName)
	if !ok || e.Signer.IsZero() {
		return nil, nil
	}
	public := e.Signer.Public()
	keys := &mon.Auth{Cluster: public.String(), ID: public.ID(), Sign: e.Signer.Sign, Derive: e.Signer.Derive}
	for _, c := range ring.Entries {
		if c.Name != auth.MonName {
			keys.First = append(keys.First, mon.AuthEntity{Name: c.Name, Key: c.Key.Text(), Mon: c.Caps[caps.Mon], OSD: c.Caps[caps.OSD]})
		}
	}
	return keys, sortedSettings(e.Settings)
}

func sortedSettings(values map[string]string) (settings []wire.Setting) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		settings = append(settings, wire.Setting{Name: name, Value: values[name]})
	}
	return settings
}

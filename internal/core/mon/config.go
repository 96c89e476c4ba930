package mon

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Config configures a monitor and, on first start, the new cluster.
type Config struct {
	Name string      // monitor name, such as "a"
	FSID osdmap.UUID // cluster id
	Seed uint64      // random seed; also used as the gid of commands that the monitor itself sends
	Mons []Mon       // from the cluster file; once the cluster exists, the replicated list is used

	Settings []wire.Setting // initial global settings of a new cluster
	Software string         // binary name and version, shown to users

	// TunePlacement makes a new cluster start with the placement defaults for real use, such as the balancer. Without
	// it, the cluster uses plain CRUSH, as labs, tests and simulations expect. Existing clusters ignore it.
	TunePlacement bool

	// id of the data directory; if zero, the monitor never adds or updates its own entry in the monitor list
	Store   osdmap.UUID
	Auth    *Auth // nil if this monitor has no keys
	Archive bool  // emit Archive effects
	Logins  bool  // emit CheckLogin effects; if false, logins are rejected
	// Joins is true if the monitor has a new data directory and must join an existing cluster, replacing any monitor
	// with the same name.
	Joins bool
	// FindsStrays makes the leader compare the other monitors' maps with its own every second. Simulated monitors share
	// one log, so they do without.
	FindsStrays bool
	// PrimesTemps makes the leader add pg_temps to the epoch that moves PGs, like Ceph's mon_osd_prime_pg_temp. Without
	// it, the primaries request them.
	PrimesTemps bool

	// Reports is the address at which OSDs reach this monitor's reports endpoint. If it is empty, the "top" command
	// fails while this monitor is the leader.
	Reports string

	// Deployment is the tool whose commands advice names: "compose", "kubernetes", or empty for systemd and labs.
	Deployment string
	// ElectionTimeout is the timeout that the log was started with. The core only compares it with the other monitors'.
	ElectionTimeout time.Duration

	// ClockTolerance, if it is above the defaults, is how far clocks may differ before the leader corrects for a
	// monitor's or reports an OSD's. It is for simulations whose machines do not agree on the time of day.
	ClockTolerance time.Duration

	// OnRescue, if set, is called whenever the balancer proposes an epoch that redirects a replica away from an OSD on
	// which it does not fit. It is for the simulator's checker.
	OnRescue func(epoch osdmap.Epoch, full osdmap.OSDID)
}

// ShippedConfig returns the configuration of zeph-mon, to which the caller adds the monitor's identity. The simulator
// starts from this too, so features are turned on here and not in the daemon. The values may change in any release.
func ShippedConfig() Config {
	return Config{TunePlacement: true, Archive: true, Logins: true, FindsStrays: true, PrimesTemps: true}
}

// Validate checks the configuration and returns all errors found.
func (c *Config) Validate() error {
	var errs []error
	if _, err := wire.ParseEntity("mon." + c.Name); err != nil {
		errs = append(errs, fmt.Errorf("name %q: %w", c.Name, err))
	}
	if c.FSID.IsZero() {
		errs = append(errs, errors.New("the fsid of the cluster is missing"))
	}
	known := make(map[string]bool)
	for _, m := range c.Mons {
		if known[m.Name] {
			errs = append(errs, fmt.Errorf("mon.%s is listed twice", m.Name))
		}
		known[m.Name] = true
		if m.Control == "" {
			errs = append(errs, fmt.Errorf("mon.%s: its control address is missing", m.Name))
		}
	}
	for _, s := range c.Settings {
		if _, err := checkSetting(s.Name, s.Value); err != nil {
			errs = append(errs, err)
		}
	}
	if c.Auth != nil {
		errs = append(errs, c.Auth.Validate())
	}
	return errors.Join(errs...)
}

func checkSetting(name, value string) (string, error) {
	s, ok := settingNamed(name)
	if !ok {
		return "", unknownSetting(name)
	}
	v, err := s.canonical(value)
	if err != nil {
		return "", fmt.Errorf("setting %s: %w", name, err)
	}
	return v, nil
}

// MemberID returns a monitor's id in the replicated log, in the format that package consensus uses. A monitor whose
// store is replaced becomes a different member (protocol 14.6).
func MemberID(name string, store osdmap.UUID) string { return name + "/" + store.String() }

// entityOf returns the entity of a monitor, such as mon.a for a, or the zero Entity if the name is invalid.
func entityOf(name string) wire.Entity {
	e, err := wire.ParseEntity("mon." + name)
	if err != nil {
		return wire.Entity{}
	}
	return e
}

// destOf returns the message destination for a monitor.
func destOf(m *Mon) core.Dest {
	d := core.Dest{Peer: core.Peer{Entity: entityOf(m.Name)}}
	for _, a := range []osdmap.Addr{{Name: "bulk", Addr: m.Bulk}, {Name: "control", Addr: m.Control}, {Name: "hints", Addr: m.Hints}} {
		if a.Addr != "" {
			d.Addrs = append(d.Addrs, a)
		}
	}
	return d
}

// self returns this monitor's entry from its cluster file, with the id of its data directory filled in.
func (c *Config) self() Mon {
	me := Mon{Name: c.Name}
	if i := slices.IndexFunc(c.Mons, func(m Mon) bool { return m.Name == c.Name }); i >= 0 {
		me = c.Mons[i]
	}
	me.Store = c.Store
	return me
}

package durabilitycmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/core/sched"
	"zeph/internal/sim/durability"
	"zeph/internal/sim/placer"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The values of --load.
const (
	idleLoad       = "idle"
	lightLoad      = "light"
	saturatingLoad = "saturating"
)

// Without clients, the recovery limits apply only if one is below these values, and are then multiplied (protocol 10.4).
const (
	lowRecoveryBytes = 64 << 20
	lowRecoveryOps   = 500
	idleFactor       = 8
)

// overrun is how far recovery's last transfers reach into the turn of saturating clients. It is fitted to the simulator.
const overrun = 150 * time.Millisecond

// recovery returns what the OSDs' scheduler gives to a rebuild.
func (s *source) recovery() durability.Recovery {
	r := durability.Recovery{Backfills: s.backfills, Bytes: float64(s.maxBytes), Objects: s.maxOps}
	r.FullRatio = fraction(s.m.Ratios().BackfillFull, osdmap.DefaultRatios().BackfillFull)
	profile := sched.Profiles[slices.Index(profileNames(), s.profile)]
	switch {
	case s.load == lightLoad:
		r.Yielded = float64(profile.Shortest) / float64(sched.Round)
	case s.load == saturatingLoad:
		// Recovery gets about half of the hardware while it runs beside the clients.
		r.Yielded = 1 - float64(sched.Round-profile.Longest+overrun)/float64(sched.Round)/2
	case (r.Bytes > 0 && r.Bytes < lowRecoveryBytes) || (r.Objects > 0 && r.Objects < lowRecoveryOps):
		r.Bytes, r.Objects = r.Bytes*idleFactor, r.Objects*idleFactor
	default:
		r.Bytes, r.Objects = 0, 0
	}
	return r
}

// fraction converts one of an osdmap's ratios, which old Ceph releases do not have.
func fraction(r, otherwise osdmap.Ratio) float64 {
	return float64(cmp.Or(r, otherwise)) / float64(osdmap.Whole)
}

func profileNames() (names []string) {
	for _, p := range sched.Profiles {
		names = append(names, p.Name)
	}
	return names
}

// autoOut holds the settings by which the monitors mark OSDs out.
type autoOut struct {
	interval time.Duration // mon_osd_down_out_interval; 0 means never
	ratio    float64       // mon_osd_max_auto_out_ratio
	subtree  string        // mon_osd_down_out_subtree_limit
}

// The defaults of Zeph and Ceph.
var (
	zephAutoOut = autoOut{time.Minute, 0.25, "rack"}
	cephAutoOut = autoOut{10 * time.Minute, 0.25, "rack"}
)

// staysIn returns a durability.Cluster.StaysIn for a map.
func (o autoOut) staysIn(m *osdmap.Map) func([]int32) bool {
	subtreeOf, sizes, all := make(map[int32]string), make(map[string]int), 0.0
	for id, name := range placer.Ancestors(m.Crush(), o.subtree) {
		if m.IsUp(osdmap.OSDID(id)) {
			subtreeOf[int32(id)] = name
			sizes[name]++
		}
	}
	for range m.OSDs() {
		all++
	}
	return func(osds []int32) bool {
		down := make(map[string]int)
		for _, osd := range osds {
			if name, ok := subtreeOf[osd]; ok {
				if down[name]++; down[name] == sizes[name] {
					return true
				}
			}
		}
		return float64(len(osds)) > o.ratio*all
	}
}

// scrubStagger is the mean factor by which the OSDs extend osd_deep_scrub_interval.
const scrubStagger = 1.25

// readSettings takes a running cluster's settings, unless flags replace them.
func (s *source) readSettings(ctx context.Context, c app.Commander) error {
	unlessGiven := func(flag string, set func(string) error) func(string) error {
		if s.Changed(flag) {
			return nil
		}
		return set
	}
	into := func(flag string) func(string) error { return unlessGiven(flag, s.Lookup(flag).Value.Set) }
	s.autoOut = zephAutoOut
	readers := map[string]func(string) error{
		"osd_recovery_profile":   into("recovery-profile"),
		"osd_max_backfills":      into("max-backfills"),
		"osd_recovery_max_bytes": into("recovery-max-bytes"),
		"osd_recovery_max_ops":   into("recovery-max-ops"),
		"osd_deep_scrub_interval": unlessGiven("scrub-interval", func(text string) error {
			d, err := units.ParseDuration(text)
			s.risks.Scrub = time.Duration(scrubStagger * float64(d))
			return err
		}),
		"mon_osd_down_out_interval": func(text string) (err error) {
			s.autoOut.interval, err = units.ParseDuration(text)
			return err
		},
		"mon_osd_max_auto_out_ratio": func(text string) (err error) {
			s.autoOut.ratio, err = strconv.ParseFloat(text, 64)
			return err
		},
		"mon_osd_down_out_subtree_limit": func(text string) error {
			s.autoOut.subtree = text
			return nil
		},
	}
	for _, who := range []string{"mon", "osd"} {
		config, err := app.Ask[status.Config](ctx, c, "config get", app.Arguments{"who": who})
		if err != nil {
			return err
		}
		for _, one := range config.Settings {
			if read := readers[one.Name]; read != nil {
				if err := read(one.Value); err != nil {
					return fmt.Errorf("the cluster's setting %s: %w", one.Name, err)
				}
			}
		}
	}
	config, err := app.Ask[status.Config](ctx, c, "config ls", nil)
	if err != nil {
		return err
	}
	for _, one := range config.Settings {
		if readers[one.Name] != nil && !slices.Contains([]string{"default", "global", "mon", "osd"}, one.Who) {
			s.ignored = append(s.ignored, fmt.Sprintf("the value of %s for %s", one.Name, one.Who))
		}
	}
	set, err := app.Ask[status.Flags](ctx, c, "flag ls", nil)
	if err != nil {
		return err
	}
	for _, g := range set.Groups {
		s.ignored = append(s.ignored, fmt.Sprintf("the maintenance of %s, whose noout flag delays its rebuild", g.Name))
	}
	return nil
}

package osd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core/pg"
	"zeph/internal/core/sched"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Settings can be changed while the OSD is running. A zero field selects the default.
type Settings struct {
	HeartbeatInterval time.Duration // time between pings to a peer; default 500ms
	HeartbeatGrace    time.Duration // how long a peer may stay silent before it is reported; default 2s
	BeaconInterval    time.Duration // time between beacons; default 1s
	SlowOp            time.Duration // latency above which an operation counts as slow; default 30s

	// MinHealthy is the fraction of its peers that the OSD must reach to boot after being marked down; default 0.33.
	MinHealthy osdmap.Ratio

	ClientBytes uint64 // maximum bytes of client writes in progress; default 256 MiB
	ClientOps   uint64 // maximum number of client operations in progress; default 4096

	// Each of these limits applies separately to PGs whose primary is local and to PGs whose primary is remote.
	MaxBackfills uint64 // PGs that recover concurrently; default 2
	MaxScrubs    uint64 // PGs that scrub concurrently; default 1

	// Recovery rate limits for all of this OSD's PGs combined. They apply while clients are active. A limit below 64 MiB
	// or 500 also slows down recovery while clients are idle. By default there is none, unless PG.IdleDepth is 0.
	RecoveryBytes uint64 // bytes pushed per second
	RecoveryOps   uint64 // pushes per second

	RecoveryProfile string // whom the scheduler favors: clients, balanced (the default) or recovery

	PG pg.Settings // settings of each PG
}

// setting maps a configuration name to a field of Settings. The field is a duration, a number, a ratio or a profile, so
// exactly one of the accessors is non-nil.
type setting struct {
	name     string
	duration func(*Settings) *time.Duration
	number   func(*Settings) *uint64
	ratio    func(*Settings) *osdmap.Ratio
	profile  func(*Settings) *string
	optional bool // the number may be 0
}

var settings = []setting{
	{name: "osd_beacon_interval", duration: func(s *Settings) *time.Duration { return &s.BeaconInterval }},
	{name: "osd_client_message_cap", number: func(s *Settings) *uint64 { return &s.ClientOps }},
	{name: "osd_client_message_size_cap", number: func(s *Settings) *uint64 { return &s.ClientBytes }},
	{name: "osd_deep_scrub_interval", duration: func(s *Settings) *time.Duration { return &s.PG.DeepScrub }},
	{name: "osd_heartbeat_grace", duration: func(s *Settings) *time.Duration { return &s.HeartbeatGrace }},
	{name: "osd_heartbeat_interval", duration: func(s *Settings) *time.Duration { return &s.HeartbeatInterval }},
	{name: "osd_heartbeat_min_healthy_ratio", ratio: func(s *Settings) *osdmap.Ratio { return &s.MinHealthy }},
	{name: "osd_max_backfills", number: func(s *Settings) *uint64 { return &s.MaxBackfills }},
	{name: "osd_max_scrubs", number: func(s *Settings) *uint64 { return &s.MaxScrubs }},
	{name: "osd_op_complaint_time", duration: func(s *Settings) *time.Duration { return &s.SlowOp }},
	{name: "osd_recovery_max_bytes", number: func(s *Settings) *uint64 { return &s.RecoveryBytes }, optional: true},
	{name: "osd_recovery_max_ops", number: func(s *Settings) *uint64 { return &s.RecoveryOps }, optional: true},
	{name: "osd_recovery_profile", profile: func(s *Settings) *string { return &s.RecoveryProfile }},
	{name: "osd_scrub_max_interval", duration: func(s *Settings) *time.Duration { return &s.PG.ScrubMax }},
	{name: "osd_scrub_min_interval", duration: func(s *Settings) *time.Duration { return &s.PG.ScrubMin }},
}

// The rates of recovery without a scheduler; see pg.Settings.IdleDepth.
const (
	fixedRecoveryBytes = 64 << 20
	fixedRecoveryOps   = 500
)

const defaultHeartbeatInterval = 500 * time.Millisecond

// filled returns the settings with each zero field replaced by its default.
func (s Settings) filled() Settings {
	s.HeartbeatInterval = cmp.Or(s.HeartbeatInterval, defaultHeartbeatInterval)
	s.HeartbeatGrace = cmp.Or(s.HeartbeatGrace, 2*time.Second)
	s.BeaconInterval = cmp.Or(s.BeaconInterval, time.Second)
	s.SlowOp = cmp.Or(s.SlowOp, 30*time.Second)
	s.MinHealthy = cmp.Or(s.MinHealthy, osdmap.Whole*33/100)
	s.ClientBytes = cmp.Or(s.ClientBytes, 256<<20)
	s.ClientOps = cmp.Or(s.ClientOps, 4096)
	s.MaxBackfills = cmp.Or(s.MaxBackfills, 2)
	s.MaxScrubs = cmp.Or(s.MaxScrubs, 1)
	s.PG.ScrubMin = cmp.Or(s.PG.ScrubMin, 24*time.Hour)
	s.PG.ScrubMax = cmp.Or(s.PG.ScrubMax, 7*24*time.Hour)
	s.PG.DeepScrub = cmp.Or(s.PG.DeepScrub, 7*24*time.Hour)
	s.RecoveryProfile = profileNamed(s.RecoveryProfile).Name
	isLow := func(limit, fixed uint64) bool { return limit > 0 && limit < fixed }
	s.PG.LimitIdle = isLow(s.RecoveryBytes, fixedRecoveryBytes) || isLow(s.RecoveryOps, fixedRecoveryOps)
	bytes, ops := s.RecoveryBytes, s.RecoveryOps
	if s.PG.IdleDepth == 0 { // divide the OSD's rate among the PGs that can recover concurrently
		bytes, ops = cmp.Or(bytes, fixedRecoveryBytes)/s.MaxBackfills+1, cmp.Or(ops, fixedRecoveryOps)/s.MaxBackfills+1
	}
	s.PG.RecoveryBytes, s.PG.RecoveryRate = int(min(bytes, 1<<40, math.MaxInt)), int(min(ops, 1<<30))
	return s
}

// profileNamed returns the scheduler's profile with the given name, or else the default one.
func profileNamed(name string) sched.Profile {
	return sched.Profiles[max(0, slices.IndexFunc(sched.Profiles, func(p sched.Profile) bool { return p.Name == name }))]
}

// with returns a copy of the settings with the monitors' overrides applied. It skips invalid values and returns an
// error for each.
func (s Settings) with(list []wire.Setting) (Settings, []error) {
	var errs []error
	for _, v := range list {
		i := slices.IndexFunc(settings, func(s setting) bool { return s.name == v.Name })
		if i < 0 {
			continue // unknown name: the setting is meant for another daemon or a newer release
		}
		if err := settings[i].set(&s, v.Value); err != nil {
			errs = append(errs, fmt.Errorf("setting %s: %w", v.Name, err))
		}
	}
	return s.filled(), errs
}

// set parses a value and stores it in the settings.
func (d *setting) set(s *Settings, value string) error {
	if d.duration != nil {
		v, err := units.ParseDuration(value)
		if err == nil && v == 0 {
			err = fmt.Errorf("%q: expected a duration above 0", value)
		}
		if err == nil {
			*d.duration(s) = v
		}
		return err
	}
	if d.profile != nil {
		if profileNamed(value).Name != value {
			return fmt.Errorf("%q: expected clients, balanced or recovery", value)
		}
		*d.profile(s) = value
		return nil
	}
	if d.ratio != nil {
		n, err := units.ParseMillionths(value)
		if err != nil || n == 0 || n > uint64(osdmap.Whole) {
			return fmt.Errorf("%q: expected a fraction above 0 and at most 1, with at most six decimal places", value)
		}
		*d.ratio(s) = osdmap.Ratio(n)
		return nil
	}
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil || (n == 0 && !d.optional) {
		return fmt.Errorf("%q: expected a number above 0", value)
	}
	*d.number(s) = n
	return nil
}

// list returns the settings as names and values.
func (s Settings) list() []wire.Setting {
	var list []wire.Setting
	for _, d := range settings {
		v := wire.Setting{Name: d.name}
		switch {
		case d.duration != nil:
			v.Value = d.duration(&s).String()
		case d.profile != nil:
			v.Value = *d.profile(&s)
		case d.ratio != nil:
			v.Value = d.ratio(&s).String()
		default:
			v.Value = strconv.FormatUint(*d.number(&s), 10)
		}
		list = append(list, v)
	}
	return list
}

package mon

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Setting describes a cluster setting, which operators change with zeph config set. Settings that also exist in Ceph
// have the same name there. Changes take effect immediately: the leader reads them from the state, and OSDs receive
// them in the reply to their next beacon.
type Setting struct {
	Name    string
	Kind    Kind
	Default string
	Reader  string // "mon" or "osd": the daemons that use it
	Doc     string
	Least   uint64   // minimum value; in milliseconds for a Duration, and in millionths for a Share
	Words   []string // allowed values if Kind is Word; empty allows any value
}

// Kind is the type of a setting's value.
type Kind uint8

// Setting kinds.
const (
	Duration Kind = iota // such as 500ms, 2s, 1m; a plain number means seconds, as in Ceph
	Number               // an integer
	Bytes                // an integer with an optional suffix K, M, G or T (powers of 1024)
	Share                // a fraction, such as 0.25
	Bool                 // true, false
	Word
)

// Settings returns all settings, ordered by name.
func Settings() []Setting { return slices.Clone(settings) }

var settings = []Setting{
	{authCluster, Word, "none", "mon", "require daemons to authenticate: none or cephx, which a new cluster sets unless it has --auth none; global only", 0, []string{"none", cephx}},
	{authService, Word, "none", "mon", "require clients to authenticate as well: none or cephx, which a new cluster sets unless it has --auth none; global only", 0, []string{"none", cephx}},
	{"balancer_interval", Duration, "10s", "mon", "time between rounds of the automatic balancer, except while it catches up with a change of OSDs or weights", 100, nil},
	{"balancer_max_moves", Number, "32", "mon", "maximum number of moves in one round of the automatic balancer, apart from moves that replace CRUSH's after a change", 1, nil},
	{"balancer_tolerance", Share, "0.01", "mon", "fraction by which an OSD may exceed its fair share of the data after balancing; automatic balancing starts at twice this value", 100, nil},
	{"mon_clock_drift_allowed", Duration, "500ms", "mon", "warn when a monitor's clock differs from the leader's by more than this", 1, nil},
	{"mon_max_pg_per_osd", Number, "250", "mon", "reject a pool that would put more PG replicas than this on the average OSD", 1, nil},
	{"mon_min_osdmap_epochs", Number, "500", "mon", "number of old maps to keep even if no OSD needs them", 1, nil},
	{"mon_osd_adjust_heartbeat_grace", Bool, "true", "mon", "extend the heartbeat grace of OSDs that have been wrongly marked down", 0, nil},
	{"mon_osd_auto_mark_new_in", Bool, "true", "mon", "mark an OSD in when it boots for the first time", 0, nil},
	{"mon_osd_down_out_interval", Duration, "60s", "mon", "mark an OSD out, so that its data is recovered elsewhere, after it has been down this long; 0: never", 0, nil},
	{"mon_osd_down_out_subtree_limit", Word, "rack", "mon", "do not mark OSDs out automatically if an entire bucket of this CRUSH type is down, which suggests a failed switch rather than failed disks", 0, nil},
	{"mon_osd_gather", Duration, "50ms", "mon", "how long failures and other map changes are batched into one epoch", 0, nil},
	{"mon_osd_max_auto_out_ratio", Share, "0.25", "mon", "maximum fraction of all OSDs that may be marked out automatically", 0, nil},
	{"mon_osd_min_down_reporters", Number, "2", "mon", "number of failure domains that must report an OSD before it is marked down; small clusters need fewer", 1, nil},
	{"mon_osd_min_up_ratio", Share, "0.3", "mon", "do not mark OSDs down for missing beacons while less than this fraction of all OSDs sends any", 0, nil},
	{"mon_osd_report_timeout", Duration, "10s", "mon", "mark an OSD down when it has sent no beacon for this long", 1000, nil},
	{"mon_osd_reporter_subtree_level", Word, "host", "mon", "CRUSH type of the failure domains by which failure reports are counted", 0, nil},
	{"mon_pool_quota_warn_threshold", Number, "0", "mon", "warn when a pool has used this percentage of its quota; 0: never", 0, nil},
	{"mon_target_pg_per_osd", Number, "100", "mon", "number of PG replicas that the autoscaler aims for on each OSD", 1, nil},
	{"mon_warn_on_recovery_stall", Duration, "3m", "mon", "warn when a PG's recovery or backfill has made no progress for this long; 0: never", 0, nil},
	{"mon_warn_on_resize_wait", Duration, "10m", "mon", "warn when a pool has made no progress toward its new pg_num or pgp_num for this long", 1000, nil},
	{"mon_warn_on_slow_ping_ratio", Share, "0.25", "mon", "warn when pings between OSDs take longer than this fraction of the heartbeat grace; 0: never (Ceph: 0.05 of 20 s)", 0, nil},
	{"mon_warn_pg_not_deep_scrubbed_ratio", Share, "0.75", "mon", "warn when a PG's deep scrub is late by this fraction of osd_deep_scrub_interval; 0: never", 0, nil},
	{"mon_warn_pg_not_scrubbed_ratio", Share, "0.5", "mon", "warn when a PG's scrub is late by this fraction of osd_scrub_max_interval; 0: never", 0, nil},
	{"osd_beacon_interval", Duration, "1s", "osd", "interval between an OSD's beacons to the monitors", 100, nil},
	{"osd_client_message_cap", Number, "4096", "osd", "maximum number of client operations in flight; more are rejected, and clients retry them", 1, nil},
	{"osd_client_message_size_cap", Bytes, "256M", "osd", "maximum bytes of client writes in flight; more are rejected, and clients retry them", 1 << 20, nil},
	{"osd_deep_scrub_interval", Duration, "168h", "osd", "interval between deep scrubs of a PG, which read every byte; randomly extended by up to 50% to stagger the scrubs", 1000, nil},
	{"osd_heartbeat_grace", Duration, "2s", "osd", "report an OSD that has been silent for this long", 100, nil},
	{"osd_heartbeat_interval", Duration, "500ms", "osd", "interval between pings to a peer", 10, nil},
	{"osd_heartbeat_min_healthy_ratio", Share, "0.33", "osd", "fraction of its peers that an OSD must reach before it rejoins after being marked down", 10_000, nil},
	{"osd_max_backfills", Number, "2", "osd", "maximum number of PGs that an OSD recovers concurrently; counted separately for the primary and target roles", 1, nil},
	{"osd_max_scrubs", Number, "1", "osd", "maximum number of PGs that an OSD scrubs concurrently; counted separately for the primary and replica roles", 1, nil},
	{"osd_op_complaint_time", Duration, "30s", "osd", "report operations that take longer than this as slow", 1, nil},
	{"osd_pool_default_min_size", Number, "0", "mon", "number of replicas that a new pool needs to serve clients; 0: half of its size, rounded up, but 2 for size 2", 0, nil},
	{"osd_pool_default_pg_num", Number, "32", "mon", "number of PGs in a new pool", 1, nil},
	{"osd_pool_default_size", Number, "3", "mon", "number of replicas in a new pool", 1, nil},
	{"osd_recovery_max_bytes", Bytes, "0", "osd", "limit on the bytes per second that an OSD recovers while it has clients; 0: none; a limit below 64M also applies without clients, multiplied by 8", 1 << 16, nil},
	{"osd_recovery_max_ops", Number, "0", "osd", "limit on the objects per second that an OSD recovers while it has clients; 0: none; a limit below 500 also applies without clients, multiplied by 8", 0, nil},
	{"osd_recovery_profile", Word, "balanced", "osd", "how recovery, backfill and scrubs share an OSD with clients that saturate it: the clients have 90% of the time to themselves with clients, 65% with balanced, and 30% with recovery", 0, []string{"clients", "balanced", "recovery"}},
	{"osd_scrub_max_interval", Duration, "168h", "osd", "maximum interval between scrubs of a PG, even if clients are active", 1000, nil},
	{"osd_scrub_min_interval", Duration, "24h", "osd", "interval between scrubs of a PG while clients are idle; randomly extended by up to 50%", 1000, nil},
	{"target_max_misplaced_ratio", Share, "0.05", "mon", "maximum fraction of stored bytes that pgp_num increases and the balancer may leave misplaced at a time; 1: raise pgp_num in a single step", 0, nil},
}

func settingNamed(name string) (Setting, bool) {
	i, ok := slices.BinarySearchFunc(settings, name, func(s Setting, name string) int { return strings.Compare(s.Name, name) })
	if !ok {
		return Setting{}, false
	}
	return settings[i], true
}

// Check returns an error if the setting cannot have the given value.
func (s *Setting) Check(value string) error {
	_, err := s.canonical(value)
	return err
}

// canonical validates a value and returns it in the form that daemons read: durations with a unit, other numbers
// without a unit.
func (s *Setting) canonical(value string) (string, error) {
	var n uint64
	var err error
	out := value
	switch s.Kind {
	case Duration:
		var d time.Duration
		d, err = parseDuration(value)
		n, out = uint64(d/time.Millisecond), formatDuration(d)
	case Number:
		n, err = strconv.ParseUint(value, 10, 32)
		if err != nil {
			err = fmt.Errorf("%q: expected a whole number", value)
		}
	case Bytes:
		n, err = units.ParseSize(value)
		out = strconv.FormatUint(n, 10)
	case Share:
		var r osdmap.Ratio
		r, err = parseShare(value)
		if n = uint64(r); err == nil && n < s.Least {
			err = fmt.Errorf("%q: must be at least %v", value, status.Decimal(s.Least))
		}
	case Bool:
		if value != "true" && value != "false" {
			err = fmt.Errorf("%q: expected true or false", value)
		}
		return value, err
	case Word:
		if value == "" || (len(s.Words) > 0 && !slices.Contains(s.Words, value)) {
			err = fmt.Errorf("%q: expected one of %s", value, strings.Join(s.Words, ", "))
		}
		return value, err
	default:
		return "", fmt.Errorf("%q: values of kind %v cannot be checked", value, s.Kind)
	}
	if err == nil && n < s.Least && out != s.Default { // a default of 0 turns a limit off
		err = fmt.Errorf("%q: must be at least %d%s", value, s.Least, map[Kind]string{Duration: "ms"}[s.Kind])
	}
	return out, err
}

// parseDuration parses a duration and truncates it to milliseconds.
func parseDuration(s string) (time.Duration, error) {
	d, err := units.ParseDuration(s)
	return d.Truncate(time.Millisecond), err
}

func formatDuration(d time.Duration) string {
	if d%time.Second == 0 {
		return strconv.FormatInt(int64(d/time.Second), 10) + "s"
	}
	return strconv.FormatInt(int64(d/time.Millisecond), 10) + "ms"
}

func parseShare(s string) (osdmap.Ratio, error) {
	n, err := units.ParseMillionths(s)
	if err != nil || n > uint64(osdmap.Whole) {
		return 0, fmt.Errorf("%q: expected a fraction from 0 to 1, such as 0.25, with at most six decimal places", s)
	}
	return osdmap.Ratio(n), nil
}

// value returns a setting's effective value for a daemon. A value set for the daemon takes precedence, then one set for
// its daemon type, then a global one, and finally the default.
func (s *State) value(name string, who ...string) string {
	for _, w := range append(who, global) {
		if i, ok := slices.BinarySearchFunc(s.config, configEdit{Who: w, Name: name}, compareConfig); ok {
			return s.config[i].Value
		}
	}
	v, ok := defaults[name]
	if !ok {
		panic("mon: no setting " + name)
	}
	return v
}

// defaults holds the default values of all settings, in canonical form.
var defaults = func() map[string]string {
	all := make(map[string]string)
	for i := range settings {
		doc := &settings[i]
		v, err := doc.canonical(doc.Default)
		if err != nil {
			panic("mon: setting " + doc.Name + ": " + err.Error())
		}
		all[doc.Name] = v
	}
	return all
}()

// global is the setting target that applies to all daemons.
const global = "global"

// duration returns the value of a Duration setting. Overrides for the given daemons or daemon types take precedence
// over overrides for the monitors.
func (s *State) duration(name string, who ...string) time.Duration {
	d, _ := parseDuration(s.value(name, append(who, "mon")...)) // cannot fail: the value was validated when it was set
	return d
}

func (s *State) number(name string) uint64 {
	n, _ := strconv.ParseUint(s.value(name, "mon"), 10, 64)
	return n
}

func (s *State) share(name string) osdmap.Ratio {
	r, _ := parseShare(s.value(name, "mon"))
	return r
}

func (s *State) isTrue(name string) bool { return s.value(name, "mon") == "true" }

func (s *State) word(name string) string { return s.value(name, "mon") }

// settingsOf returns the overridden settings that apply to a daemon, whether set globally, for its daemon type or for
// the daemon itself.
func (s *State) settingsOf(kind, name string) []wire.Setting {
	var list []wire.Setting
	for i, e := range s.config {
		if i > 0 && s.config[i-1].Name == e.Name {
			continue
		}
		doc, _ := settingNamed(e.Name)
		if doc.Reader != kind {
			continue
		}
		if set := s.setFor(e.Name, name, kind, global); set != "" {
			list = append(list, wire.Setting{Name: e.Name, Value: set})
		}
	}
	return list
}

// isOSDRecord reports whether an entry is the monitors' own record about the OSD that it is named after.
func isOSDRecord(e configEdit) bool {
	return e.Who == fittedTarget || e.Who == siteTarget || e.Who == aheadTarget
}

// allSettings returns the overridden settings of all daemons.
func (s *State) allSettings() wire.AllSettings {
	all := wire.AllSettings{Version: s.configVersion}
	for _, e := range s.config {
		// omit the per-OSD records, which are numerous, and what else the monitors can recreate
		if !isOSDRecord(e) && e.Name != unconfirmedKey {
			all.Set = append(all.Set, wire.SetFor{Who: e.Who, Name: e.Name, Value: e.Value})
		}
	}
	return all
}

// setFor checks the given daemons or daemon types in order and returns the first override for the setting, or "" if
// there is none.
func (s *State) setFor(setting string, who ...string) string {
	for _, w := range who {
		if i, ok := slices.BinarySearchFunc(s.config, configEdit{Who: w, Name: setting}, compareConfig); ok {
			return s.config[i].Value
		}
	}
	return ""
}

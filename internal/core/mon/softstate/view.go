package softstate

import (
	"fmt"
	"iter"
	"time"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// View is a snapshot of the cluster as the leader sees it: the replicated state combined with the soft state. Its
// methods are read-only. A View shares memory with the State and is valid only until the State changes.
type View struct {
	Now  core.Time // Wall is the median of the monitors' clocks
	Self Self

	Map           *osdmap.Map // the newest map; nil before the cluster is created
	Mappings      *Mappings
	Tree          *Tree // index of Map's CRUSH hierarchy
	Settings      Settings
	Autoscale     map[osdmap.PoolID]string // pg_autoscale_mode of each pool, omitting pools where it is off
	NoOut         []string                 // names of the OSDs and buckets that have their own noout flag
	OmapQuotas    map[osdmap.PoolID]uint64 // per pool, the byte quota that includes omap data; see QuotaCountsOmap
	History       History
	Monmap        []wire.MonInfo
	MonmapVersion uint64
	Members       []core.Member                 // members of the replicated log
	Down          map[osdmap.OSDID]DownTime     // every OSD that is down
	Fitted        map[osdmap.OSDID]crush.Weight // each OSD's CRUSH weight when it last matched the OSD's capacity
	Sites         map[osdmap.OSDID]Site         // the machine of each OSD, if it is known
	Orphans       map[osdmap.OSDID]OrphanRecord // see OrphansOf
	SplitBrains   map[osdmap.OSDID]SplitBrain   // the OSDs of which a second directory may hold acknowledged writes
	Unconfirmed   osdmap.Epoch                  // the last epoch before a recovery that the OSDs have yet to confirm; otherwise 0
	Ahead         map[osdmap.OSDID]osdmap.Epoch // while Unconfirmed is set, the OSDs that have shown a later epoch
	Recovered     bool                          // the monitors have been through a disaster recovery
	BalancerOn    bool

	Facts
}

// Self describes the monitor that is the leader.
type Self struct {
	Name       string          // monitor name, such as "a"
	Software   string          // binary name and version
	Deployment string          // the tool that runs the daemons, such as "compose"; empty if unknown
	Heartbeats []wire.HeardMon // how each of the other monitors responds to its pings

	Clock  osdmap.UnixMilli // its own wall clock
	Strays []string         // monitors whose state comes from another log than its own

	SlowCommits map[string]time.Duration // by name, itself if its disk is slow, and monitors that are stuck in a commit

	ElectionTimeout time.Duration // its start-up option; 0 in the simulator, which has no Raft
}

// Settings holds the cluster settings that a View depends on. docs/reference/settings.md describes them.
type Settings struct {
	Grace           time.Duration // osd_heartbeat_grace, for an OSD that has not flapped
	AdjustGrace     bool          // mon_osd_adjust_heartbeat_grace
	ReportTimeout   time.Duration // mon_osd_report_timeout
	BeaconInterval  time.Duration // osd_beacon_interval
	MinUpRatio      osdmap.Ratio  // mon_osd_min_up_ratio
	MinReporters    int           // mon_osd_min_down_reporters
	ReporterLevel   string        // mon_osd_reporter_subtree_level
	DownOutInterval time.Duration // mon_osd_down_out_interval
	MaxAutoOutRatio osdmap.Ratio  // mon_osd_max_auto_out_ratio
	SubtreeLimit    string        // mon_osd_down_out_subtree_limit
	SlowPingRatio   osdmap.Ratio  // mon_warn_on_slow_ping_ratio
	ClockDrift      time.Duration // mon_clock_drift_allowed
	DefaultSize     int           // osd_pool_default_size
	MaxPGsPerOSD    int           // mon_max_pg_per_osd
	MaxMisplaced    osdmap.Ratio  // target_max_misplaced_ratio
	ResizePatience  time.Duration // mon_warn_on_resize_wait
	TargetPGsPerOSD uint32        // mon_target_pg_per_osd
	QuotaWarning    uint64        // mon_pool_quota_warn_threshold, in percent
	DefaultPGNum    uint32        // osd_pool_default_pg_num

	// The ages at which a PG's last scrub and last deep scrub are reported as overdue; 0 means never.
	ScrubOverdue, DeepScrubOverdue time.Duration
	// How long a recovery or backfill may make no progress before health reports it; 0 means forever.
	StallPatience time.Duration
}

// History gives access to the map changes and log lines that the monitors retain.
type History interface {
	// Change returns the encoded change that produced an epoch, unless it has been trimmed.
	Change(osdmap.Epoch) ([]byte, bool)

	// Lines iterates over the cluster log, newest line first.
	Lines() iter.Seq[wire.LogLine]
}

// Epoch returns the epoch of the newest map, or 0 if there is none.
func (v *View) Epoch() osdmap.Epoch {
	if v.Map == nil {
		return 0
	}
	return v.Map.Epoch()
}

// IsUp reports whether the newest map shows this incarnation of an OSD as up.
func (v *View) IsUp(id osdmap.OSDID, gid wire.GID) bool { return IsUp(v.Map, id, gid) }

// IsUp reports whether a map shows this incarnation of an OSD as up.
func IsUp(m *osdmap.Map, id osdmap.OSDID, gid wire.GID) bool {
	o, ok := m.OSD(id)
	return ok && o.Up && wire.GID(o.GID) == gid
}

// Unreported returns the up OSDs that have not yet sent this leader a complete report. Until the list is empty, some PG
// states are unknown (protocol 15.5).
func (v *View) Unreported() []osdmap.OSDID {
	list := []osdmap.OSDID{}
	for _, id := range v.SortedOSDs() {
		if s := v.OSDs[id]; s.Up && (!s.Complete || s.isStuck()) {
			list = append(list, id)
		}
	}
	return list
}

// WhyUnknown explains why some PG states are still unknown to the leader, or returns "" if all are known.
func (v *View) WhyUnknown() string {
	switch {
	case v.HasLostEpochs():
		return v.OutdatedSummary()
	case v.Unconfirmed != 0:
		return "the OSDs have not confirmed that the recovered monitors know all pools; see zeph health detail"
	}
	waiting := v.Unreported()
	if len(waiting) == 0 {
		return ""
	}
	if s := v.OSDs[waiting[0]]; s.isStuck() {
		return fmt.Sprintf("%v is stuck at epoch %d of %d, so it cannot serve clients; its log says why", waiting[0], s.epoch, v.Epoch())
	}
	return fmt.Sprintf("mon.%s became the leader %s ago and is still waiting for a full report from %s", v.Self.Name, units.TenthsText(v.Now.Mono-v.Since), status.OSDNames(waiting))
}

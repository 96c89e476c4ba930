package status

import "zeph/pkg/osdmap"

// Values for the overall health of a cluster and the severity of a check.
const (
	OK      = "HEALTH_OK"
	Warn    = "HEALTH_WARN"
	Err     = "HEALTH_ERR"
	Unknown = "HEALTH_UNKNOWN" // no known problem, but some OSDs have not reported to the leader yet
)

// Health lists what is wrong with the cluster.
type Health struct {
	Status  string         `json:"status"` // HEALTH_OK, HEALTH_WARN, HEALTH_ERR, HEALTH_UNKNOWN
	Checks  []Check        `json:"checks"` // sorted by severity, then code
	Waiting []osdmap.OSDID `json:"waiting"`
	Mutes   []Mute         `json:"mutes"` // sorted by code

	Chaos *ChaosRun `json:"chaos_run,omitempty"` // nil unless a run uses the cluster; it does not affect Status
}

// ChaosApplication is the application of the pools that "zeph chaos run --target running" creates for its workload.
const ChaosApplication = "zeph-chaos"

// ChaosRun describes a chaos run whose pool is in the cluster.
type ChaosRun struct {
	Pool      string `json:"pool,omitempty"` // empty if the client may not read it
	Abandoned bool   `json:"abandoned"`      // the run has stopped reporting, so its faults may never be undone
}

// State returns a sentence about the run, without a period.
func (r *ChaosRun) State() string {
	if r.Abandoned {
		return "A chaos run seems to have been abandoned"
	}
	return "A chaos run is in progress"
}

// Command returns the shell command in Advice, or "" if there is none.
func (r *ChaosRun) Command() string {
	if r.Abandoned {
		return "zeph chaos clean"
	}
	return ""
}

// Advice says what to do about the problems that the run may have caused.
func (r *ChaosRun) Advice() string {
	if r.Abandoned {
		return "to undo the faults of the chaos run, on the machine that started it: " + r.Command()
	}
	return "wait until the chaos run ends and undoes its faults"
}

// Mute is a health check that an operator has muted. It does not affect the overall status.
type Mute struct {
	Code    string           `json:"code"`
	Sticky  bool             `json:"sticky"`   // stays muted even if the problem worsens or clears
	UntilMS osdmap.UnixMilli `json:"until_ms"` // 0 for no time limit
}

// Check is one failed health check.
type Check struct {
	Code     string           `json:"code"`     // Ceph's equivalent code, if any, such as OSD_DOWN
	Severity string           `json:"severity"` // HEALTH_WARN, HEALTH_ERR
	Summary  string           `json:"summary"`
	Detail   []string         `json:"detail"`
	Why      string           `json:"why"`  // what the problem means and its possible consequences
	Next     []string         `json:"next"` // recommended actions, in order
	SinceMS  osdmap.UnixMilli `json:"since_ms"`
	// how long ago the current monitor leader first detected the problem
	Seconds int64 `json:"since_seconds"`
	Count   int   `json:"count"` // number of affected items, such as OSDs or PGs
	// muted checks are listed last and do not affect the overall status
	Muted bool `json:"muted"`

	// There is always a Remedy for the first step.
	Remedies []Remedy  `json:"remedies,omitempty"`
	Shortage *Shortage `json:"shortage,omitempty"` // for POOL_TOO_FEW_PLACES, unless the cause is less simple

	// Commands lists the shell commands in Next, in order.
	Commands []Command `json:"commands,omitempty"`
	// SlowPings is set for OSD_SLOW_PING_TIME_BACK.
	SlowPings *SlowPings `json:"slow_pings,omitempty"`
}

// SlowPings describes the slow round trips between OSDs.
type SlowPings struct {
	OSDs        []osdmap.OSDID `json:"osds,omitempty"` // the likely culprits; empty if no OSD stands out
	BlocksReads bool           `json:"blocks_reads"`   // some primaries cannot renew their read leases in time
}

// Codes lists all health check codes, sorted.
var Codes = []string{
	"MON_CLOCK_SKEW", "MON_DOWN", "MON_JOINING", "MON_NETSPLIT", "MON_OLD_STATE", "MON_SLOW_COMMIT", "MON_STRAY",
	"MON_TIMEOUT_MISMATCH", "MON_UNCONFIRMED",
	"OBJECT_UNFOUND", "OSDMAP_FLAGS",
	"OSD_BACKFILLFULL", "OSD_CLOCK_DRIFT", "OSD_CLOCK_SKEW", "OSD_DOWN", "OSD_FLAGS", "OSD_FULL", "OSD_HEARTBEAT",
	"OSD_HOST_MISMATCH", "OSD_KEPT_PGS", "OSD_NEARFULL", "OSD_ORPHANED_OBJECTS", "OSD_SILENT", "OSD_SLOW_COMMIT",
	"OSD_SLOW_PING_TIME_BACK", "OSD_SPLIT_BRAIN", "OSD_TOO_MANY_PGS", "OSD_TOO_MANY_REPAIRS", "OSD_UNREACHABLE",
	"OSD_WEIGHT_MISMATCH", "OSD_WRITEFULL",
	"PG_AVAILABILITY", "PG_BACKFILL_FULL", "PG_BACKFILL_MISMATCH", "PG_COPY_DAMAGED", "PG_DAMAGED", "PG_DEGRADED",
	"PG_NOT_DEEP_SCRUBBED", "PG_NOT_SCRUBBED", "PG_NO_PLACE", "PG_RECOVERY_FULL", "PG_RECOVERY_STALLED", "PG_REPLICA_FAILED",
	"POOL_FULL", "POOL_NEAR_FULL", "POOL_NO_REDUNDANCY", "POOL_RESIZE_WAITS", "POOL_RESTORE_UNFINISHED",
	"POOL_SHARED_HOST", "POOL_TOO_FEW_PGS", "POOL_TOO_FEW_PLACES",
	"S3_CLOCK_SKEW", "SLOW_OPS", "SMALLER_PGP_NUM", "TOO_FEW_OSDS",
}

package status

import "zeph/pkg/osdmap"

// OSDTree is the CRUSH hierarchy with the state of its OSDs. Each node comes before its children.
type OSDTree struct {
	Nodes []TreeNode `json:"nodes"`
	Stray []TreeNode `json:"stray"` // OSDs that are not in the hierarchy
}

// TreeNode is a bucket or an OSD.
type TreeNode struct {
	ID              int32   `json:"id"`
	Name            string  `json:"name"`
	Type            string  `json:"type"`
	Class           string  `json:"class,omitempty"`
	Depth           int     `json:"depth"`
	CrushWeight     Decimal `json:"crush_weight"`
	Children        []int32 `json:"children"`
	Status          string  `json:"status,omitempty"`   // OSDs only: up, down or destroyed
	Reweight        Decimal `json:"reweight"`           // OSDs only: from 0 (out) to 1 (in)
	PrimaryAffinity Decimal `json:"primary_affinity"`   // OSDs only: from 0 to 1
	AutoOut         bool    `json:"auto_out,omitempty"` // marked out automatically; will be marked in on boot
}

// OSDList lists all OSDs.
type OSDList struct {
	OSDs []OSD `json:"osds"`
}

// OSD describes one OSD.
type OSD struct {
	ID        osdmap.OSDID      `json:"id"`
	Up        bool              `json:"up"`
	In        bool              `json:"in"`
	State     string            `json:"state"` // up+in, down+out, destroyed …
	Reweight  Decimal           `json:"reweight"`
	Affinity  Decimal           `json:"primary_affinity"`
	Store     string            `json:"store"`
	GID       string            `json:"gid"`
	UpFrom    osdmap.Epoch      `json:"up_from"`
	UpThru    osdmap.Epoch      `json:"up_thru"`
	DownAt    osdmap.Epoch      `json:"down_at"`
	LostAt    osdmap.Epoch      `json:"lost_at"`
	Goodbye   bool              `json:"goodbye"`
	Destroyed bool              `json:"destroyed"`
	AutoOut   bool              `json:"auto_out"`
	Location  []string          `json:"location"` // CRUSH location as type=name pairs, innermost bucket first
	Addrs     map[string]string `json:"addrs"`
	// CommitUS is the 25th percentile of the OSD's recent commit latencies, in microseconds. It is 0 if unknown, and
	// always 0 in the reply to "osd dump".
	CommitUS int64  `json:"commit_us,omitempty"`
	Software string `json:"software,omitempty"` // name and version of the running binary; only in osd ls
}

// OSDDF shows how full the OSDs are.
type OSDDF struct {
	OSDs []OSDUse `json:"osds"`
	All  OSDUse   `json:"summary"`

	// ReportAgeMS is the age of the oldest report from an OSD that is up. Sizes, here and of PGs, may omit later writes.
	ReportAgeMS int64 `json:"report_age_ms,omitempty"`
}

// OSDUse shows how full one OSD is.
type OSDUse struct {
	ID          osdmap.OSDID `json:"id"`
	Host        string       `json:"host,omitempty"`
	Class       string       `json:"class,omitempty"`
	CrushWeight Decimal      `json:"crush_weight"`
	Reweight    Decimal      `json:"reweight"`
	SizeBytes   uint64       `json:"size_bytes"`
	UsedBytes   uint64       `json:"used_bytes"`
	AvailBytes  uint64       `json:"avail_bytes"`
	Used        Decimal      `json:"used_share"`
	PGs         int          `json:"pgs"`     // number of PGs that CRUSH maps to the OSD
	Primary     int          `json:"primary"` // number of PGs for which the OSD is primary
	Up          bool         `json:"up"`
	Known       bool         `json:"known"` // whether the OSD has reported to the current monitor leader

	// Held is the number of PG replicas that the OSD last reported on its disk, including incomplete ones and ones that
	// it has yet to delete. It is nil if the OSD has not reported to the current monitor leader.
	Held *int `json:"held_pgs,omitempty"`

	// Deviation compares the total size of the OSD's PGs with its fair share by weight: 0.2 means 20 % above its share.
	// It is nil if no pool can use the OSD, or if some OSDs have not reported yet.
	Deviation *Decimal `json:"deviation_share,omitempty"`
}

// OSDNew is the reply to the "osd new" command.
type OSDNew struct {
	ID osdmap.OSDID `json:"id"`
}

// OkToStop reports whether every PG would keep serving I/O if the given OSDs stopped.
type OkToStop struct {
	OK       bool           `json:"ok_to_stop"`
	OSDs     []osdmap.OSDID `json:"osds"`
	PGs      int            `json:"pgs"`      // number of PGs on these OSDs
	Degraded int            `json:"degraded"` // number of PGs that would continue with fewer replicas
	Bad      []PGRisk       `json:"bad"`      // PGs that would stop serving
	Unknown  string         `json:"unknown,omitempty"`

	// Unavoidable is set if the answer is no, but waiting would not change it: the PGs in Bad are healthy, and their
	// pools need every replica or shard to serve.
	Unavoidable bool `json:"unavoidable,omitempty"`
}

// PGRisk describes a PG that an action would put at risk.
type PGRisk struct {
	PG  string `json:"pg"`
	Why string `json:"why"`
}

// SafeToDestroy reports whether the given OSDs can be destroyed without losing data.
type SafeToDestroy struct {
	Safe    bool           `json:"safe_to_destroy"`
	OSDs    []osdmap.OSDID `json:"osds"`
	Bad     []PGRisk       `json:"bad"`
	Unknown string         `json:"unknown,omitempty"`
}

// Heartbeats shows which daemons can reach each other. It covers all pairs of OSDs that are heartbeat peers, and all
// pairs of monitors.
type Heartbeats struct {
	OSDs  []Heartbeat    `json:"osds"`    // sorted by OSD, then peer
	Mons  []MonHeartbeat `json:"mons"`    // sorted by monitor, then peer
	Words []string       `json:"words"`   // human-readable descriptions of any problems
	Slow  uint32         `json:"slow_us"` // threshold for a slow round trip, in microseconds
	Known bool           `json:"known"`
}

// Heartbeat is the state of the pings from one OSD to another, as reported by the sender.
type Heartbeat struct {
	OSD         osdmap.OSDID `json:"osd"`  // the OSD that sends the pings
	Peer        osdmap.OSDID `json:"peer"` // the OSD that replies
	Heard       bool         `json:"heard"`
	RoundTripUS uint32       `json:"round_trip_us"`      // smoothed round-trip time, in microseconds
	LastUS      uint32       `json:"last_round_trip_us"` // latest round-trip time, in microseconds
	// AgeMS is the time since the peer's last reply or, if Heard is false, since the pings started to fail.
	AgeMS  int64  `json:"age_ms"`
	Reason string `json:"reason,omitempty"` // if Heard is false: silent, connection refused or no progress
}

// MonHeartbeat is the state of the pings from one monitor to another.
type MonHeartbeat struct {
	Mon         string `json:"mon"`  // the monitor that sends the pings, such as "a"
	Peer        string `json:"peer"` // the monitor that replies
	Heard       bool   `json:"heard"`
	RoundTripUS uint32 `json:"round_trip_us"` // latest round-trip time, in microseconds; 0 if none
	AgeMS       int64  `json:"age_ms"`        // time since the last reply
}

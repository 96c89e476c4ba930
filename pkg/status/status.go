package status

import "zeph/pkg/osdmap"

// Status is a summary of the cluster.
type Status struct {
	FSID   string           `json:"fsid"`
	Epoch  osdmap.Epoch     `json:"epoch"`
	TimeMS osdmap.UnixMilli `json:"time_ms"` // the leader's clock
	Health Health           `json:"health"`
	Mons   Mons             `json:"mons"`
	OSDs   OSDCounts        `json:"osds"`
	Flags  []string         `json:"flags"`
	Data   Data             `json:"data"`
	PGs    PGCounts         `json:"pgs"`
	IO     IO               `json:"io"`
	Moving []Moving         `json:"moving"` // data movement by cause, largest first
	// Recovery is the average recovery throughput. The average covers only the time since the current monitor leader
	// was elected during which data was moving. It is 0 if unknown.
	Recovery uint64 `json:"recovery_bytes_per_second,omitempty"`
	// Auth indicates which peers must authenticate: none, daemons or all.
	Auth    string           `json:"auth"`
	Changed osdmap.UnixMilli `json:"changed_ms,omitempty"` // when the newest map was created
	// Known is set once every OSD that is up has sent a complete report to the current monitor leader.
	Known bool `json:"known"`
	// Waiting lists the OSDs that are up but have not yet sent a complete report to the current monitor leader.
	Waiting []osdmap.OSDID `json:"waiting"`

	Resizing []Resize `json:"resizing,omitempty"` // pools with a pg_num or pgp_num change in progress

	Deployment string `json:"deployment,omitempty"` // the tool that runs the daemons: compose, kubernetes, or unknown

	// BackupAge is the time since zeph backup create last wrote a complete generation; nil if there is no record of one.
	BackupAge *int64 `json:"backup_age_seconds,omitempty"`

	Flapping []Flapping `json:"flapping,omitempty"`
}

// Flapping is an OSD that the current monitor leader has marked down at least three times in the last ten minutes.
// Graceful shutdowns and commands do not count.
type Flapping struct {
	OSD     osdmap.OSDID `json:"osd"`
	Downs   int          `json:"downs"`
	Seconds int64        `json:"seconds"` // since the first of them
}

// Mons is the state of the monitors.
type Mons struct {
	Total   int      `json:"total"`
	Quorum  []string `json:"quorum"` // the leader and the monitors that respond to it
	Missing []string `json:"missing"`
	Leader  string   `json:"leader"`
	Term    uint64   `json:"term"`
}

// OSDCounts counts OSDs by state.
type OSDCounts struct {
	Total int     `json:"total"`
	Up    int     `json:"up"`
	In    int     `json:"in"`
	Down  []Going `json:"down"`

	// Joining lists the new OSDs that have yet to come up for the first time. One that takes too long moves to Down.
	Joining []osdmap.OSDID `json:"joining,omitempty"`

	HostsDown []string `json:"hosts_down,omitempty"` // hosts with several OSDs, all of which are down
	// NoPlace is set if PGs are undersized and CRUSH could not find enough OSDs for them even if the down OSDs were
	// marked out.
	NoPlace bool `json:"no_place,omitempty"`
}

// Going describes an OSD that is down, including the time until it is marked out automatically.
type Going struct {
	OSD  osdmap.OSDID `json:"osd"`
	Host string       `json:"host,omitempty"`
	In   bool         `json:"in"`
	// time until the OSD is marked out; -1 if it will not be marked out
	OutSeconds int64  `json:"out_seconds"`
	Held       string `json:"held,omitempty"` // why the OSD is not being marked out
	// how long ago the current monitor leader learned that the OSD is down
	Seconds int64  `json:"down_seconds"`
	Why     string `json:"reason,omitempty"`  // why it was marked down
	Waits   string `json:"waits,omitempty"`   // why the OSD, though running, has not yet asked to be marked up
	Goodbye bool   `json:"goodbye,omitempty"` // the OSD shut down gracefully

	// Silent is set if the OSD may have stopped responding without exiting, as when it is paused or its host is down.
	Silent bool `json:"silent,omitempty"`

	// Maintenance names the OSD or CRUSH bucket with a noout flag that prevents this OSD from being marked out. It is
	// empty if there is none, and does not reflect the cluster-wide noout flag.
	Maintenance string `json:"maintenance,omitempty"`

	// IfFailed says what to do if the OSD's disk has failed. It is set only if some PG may need the data on that disk.
	IfFailed  string `json:"if_failed,omitempty"`
	Destroyed bool   `json:"destroyed,omitempty"` // its disk was given up, so it can start only with an empty one
	NeverUp   bool   `json:"never_up,omitempty"`  // it was given an id, but has not arrived
}

// Data summarizes the cluster's stored data and capacity.
type Data struct {
	Pools       int    `json:"pools"`
	Objects     uint64 `json:"objects"`      // object count; each chunk of a striped object counts as one
	StoredBytes uint64 `json:"stored_bytes"` // size of the objects and their omaps, before replication
	UsedBytes   uint64 `json:"used_bytes"`   // total space used across all disks
	SizeBytes   uint64 `json:"size_bytes"`   // total capacity of all disks
	AvailBytes  uint64 `json:"avail_bytes"`
}

// PGCounts counts PGs by state, and object replicas that are missing, misplaced or corrupt.
type PGCounts struct {
	Total     int          `json:"total"`
	States    []StateCount `json:"by_state"` // most frequent first
	Copies    uint64       `json:"object_copies"`
	Degraded  uint64       `json:"degraded_copies"`  // missing replicas
	Misplaced uint64       `json:"misplaced_copies"` // replicas that are not yet where CRUSH maps them
	Unfound   uint64       `json:"unfound_objects"`
	Damaged   uint64       `json:"inconsistent_objects"`
	LastCopy  int          `json:"last_copy_pgs,omitempty"` // replicated PGs that have only one OSD left

	NoParity     int `json:"no_parity_pgs,omitempty"`      // PGs of erasure pools that have exactly k shards left
	TooFewShards int `json:"too_few_shards_pgs,omitempty"` // PGs of erasure pools that have fewer than k shards left

	// PrimaryFull counts the PGs whose objects cannot be listed, because the primary is missing some objects and is too
	// full to recover them.
	PrimaryFull int `json:"primary_full_pgs,omitempty"`
	// Unjoined counts the active PGs whose writes are blocked because a new member does not join.
	Unjoined int `json:"unjoined_pgs,omitempty"`

	// Corrupt counts the unfound or inconsistent objects that have no intact replica, or too few intact shards.
	Corrupt uint64 `json:"corrupt_objects,omitempty"`
	// Unconfirmed counts the PGs for which the running OSDs are not known to have every object.
	Unconfirmed int `json:"unconfirmed_pgs,omitempty"`
	// Unreplicated counts the PGs in pools of size 1.
	Unreplicated int `json:"unreplicated_pgs,omitempty"`
}

// StateCount counts the PGs in one state.
type StateCount struct {
	State string `json:"state"`
	Count int    `json:"count"`
}

// IO is the client load, averaged over the last few seconds.
type IO struct {
	ReadBytes  uint64 `json:"read_bytes_per_second"`
	WriteBytes uint64 `json:"write_bytes_per_second"`
	ReadOps    uint64 `json:"read_ops_per_second"`
	WriteOps   uint64 `json:"write_ops_per_second"`
}

// Moving is the progress of recovery and backfill caused by one map change.
type Moving struct {
	Cause      string `json:"cause"`
	PGs        int    `json:"pgs"`
	DoneBytes  uint64 `json:"done_bytes"` // bytes copied since the current leader was elected
	LeftBytes  uint64 `json:"left_bytes"`
	Rate       uint64 `json:"bytes_per_second"`
	ETASeconds int64  `json:"eta_seconds"` // -1 if unknown, as when nothing is moving

	Stalled string `json:"stalled,omitempty"` // why some or all of the data cannot move; empty if nothing is blocked
	Next    string `json:"next,omitempty"`    // what the operator should do to unblock the data movement

	// Limit is what limits the rate: "clients", "hardware", or the name of a setting.
	// It is empty if no PG is copying.
	Limit   string `json:"limit,omitempty"`
	Waiting int    `json:"waiting_pgs,omitempty"` // PGs that wait for a reservation; see osd_max_backfills
}

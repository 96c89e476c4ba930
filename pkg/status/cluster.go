package status

import "zeph/pkg/osdmap"

// Flags lists the flags that are set for the whole cluster.
type Flags struct {
	Flags  []string    `json:"flags"`
	Groups []FlagGroup `json:"groups,omitempty"` // flags set on individual OSDs and CRUSH buckets
}

// FlagGroup is an OSD or a CRUSH bucket that has flags of its own.
type FlagGroup struct {
	Name  string         `json:"name"`           // such as osd.3 or h1
	Type  string         `json:"type,omitempty"` // the bucket's type, such as host; empty for an OSD
	Flags []string       `json:"flags"`
	OSDs  []osdmap.OSDID `json:"osds"` // the OSDs that the flags apply to
}

// Config lists the cluster's settings.
type Config struct {
	Version  uint64    `json:"version"`
	Settings []Setting `json:"settings"`
}

// Setting is one entry in the cluster's configuration.
type Setting struct {
	Who     string `json:"who"` // scope: global, osd, osd.3 or mon; "default" if the setting was never changed
	Name    string `json:"name"`
	Value   string `json:"value"`
	Default string `json:"default"`
	Doc     string `json:"doc"`
}

// MonBackup is a backup of the monitors' replicated state. It contains the clients' secret keys.
type MonBackup struct {
	Format int              `json:"zeph_mon_backup"`
	FSID   string           `json:"fsid"`
	Epoch  osdmap.Epoch     `json:"epoch"` // newest osdmap epoch
	TimeMS osdmap.UnixMilli `json:"time_ms"`
	SHA256 []byte           `json:"sha256"` // checksum of State
	State  []byte           `json:"state"`  // a snapshot, as the monitors store it
}

// MonList lists the monitors.
type MonList struct {
	FSID    string `json:"fsid"`
	Version uint64 `json:"version"` // version of the monmap
	Leader  string `json:"leader"`
	Term    uint64 `json:"term"`
	Mons    []Mon  `json:"mons"`
}

// Mon describes one monitor.
type Mon struct {
	Name    string            `json:"name"` // such as "a"
	Store   string            `json:"store"`
	Addrs   map[string]string `json:"addrs"` // endpoints by name: control, bulk, hints
	Voter   bool              `json:"voter"`
	Leader  bool              `json:"leader"`
	Heard   bool              `json:"heard"`         // the leader has heard from this monitor in the last few seconds
	Seconds int64             `json:"heard_seconds"` // time since the leader last heard from this monitor; -1 if never
	Epoch   osdmap.Epoch      `json:"epoch"`         // epoch of the monitor's osdmap
	SkewMS  int64             `json:"skew_ms"`       // clock offset from the leader, in milliseconds

	Software string `json:"software,omitempty"` // binary name and version, if known
}

// LogLines holds cluster log lines, in order.
type LogLines struct {
	Lines []LogLine `json:"lines"`
}

// LogLine is one line of the cluster log.
type LogLine struct {
	Seq     uint64           `json:"seq"`
	TimeMS  osdmap.UnixMilli `json:"time_ms"`
	Level   string           `json:"level"`   // info, warn, error
	Channel string           `json:"channel"` // "cluster", or "audit" for a command that changed something
	Who     string           `json:"who"`
	Login   string           `json:"login,omitempty"` // the person or role that was logged in as Who
	Proof   string           `json:"proof,omitempty"` // how Who authenticated: key, login, cluster key or none
	Text    string           `json:"text"`
	Epoch   osdmap.Epoch     `json:"epoch,omitempty"`
	// Head is this line's link in the log's hash chain: the hex SHA-256 of the previous line's Head and this line's
	// other fields.
	Head string `json:"head,omitempty"`

	// Prev and PrevTimeMS are the preceding line's Head and timestamp. They are zero in the first line of a hash chain,
	// and in lines written by release 0.2.
	Prev       string           `json:"prev,omitempty"`
	PrevTimeMS osdmap.UnixMilli `json:"prev_time_ms,omitempty"`
}

// MonOkToStop is the reply to the "mon ok-to-stop" command.
type MonOkToStop struct {
	OK  bool   `json:"ok_to_stop"`
	Mon string `json:"mon"`
	Why string `json:"why,omitempty"` // why the monitor cannot be stopped
}

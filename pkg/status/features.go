package status

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// Features lists the features that the monitor leader's release supports, and the daemons and clients that do not
// support them.
type Features struct {
	Features   []Feature   `json:"features"`
	Daemons    []Supporter `json:"daemons"`     // all monitors, and the OSDs that are up
	OldClients []Supporter `json:"old_clients"` // clients seen in the last hour that are missing a client-level feature
}

// Feature describes a capability that older releases do not support.
type Feature struct {
	Name     string   `json:"name"`
	Level    string   `json:"level"`    // "client" if clients and daemons need it; "daemon" if only daemons do
	Required bool     `json:"required"` // the cluster has enabled the feature and rejects peers that do not support it
	Lacking  []string `json:"lacking"`  // daemons and recent clients that are known not to support it
}

// Supporter describes a daemon or client and the features that it supports.
type Supporter struct {
	Name     string `json:"name"`               // such as osd.3 or client.admin
	Software string `json:"software,omitempty"` // software name and version, if reported
	// whether the daemon or client has reported to the current monitor leader; if not, Features is empty
	Known    bool     `json:"known"`
	Features []string `json:"features"`
	Seconds  int64    `json:"seen_seconds_ago,omitempty"` // clients only: time since the last request
}

// Resize is the progress of a pool whose pg_num or pgp_num has not reached its target.
type Resize struct {
	Pool         string        `json:"pool"`
	PoolID       osdmap.PoolID `json:"pool_id"`
	PGNum        uint32        `json:"pg_num"`
	PGNumTarget  uint32        `json:"pg_num_target"`
	PGPNum       uint32        `json:"pgp_num"`
	PGPNumTarget uint32        `json:"pgp_num_target"`
	// Waits describes what the resize is waiting for, such as "for 3 PGs to become active".
	Waits string `json:"waits,omitempty"`
	Next  string `json:"next,omitempty"` // the command that resumes the resize, if an operator paused it
	// time since the resize last made progress, or since the current monitor leader was elected if that is more recent
	Seconds int64 `json:"seconds"`
}

// Progress describes the progress of the resize, such as "growing to 128 PGs: 128 split, 71 placed".
func (r *Resize) Progress() string {
	if r.PGNumTarget == r.PGPNumTarget {
		return fmt.Sprintf("growing to %d PGs: %d split, %d placed", r.PGNumTarget, r.PGNum, r.PGPNum)
	}
	return fmt.Sprintf("%d of %d PGs split; pgp_num %d, target %d", r.PGNum, r.PGNumTarget, r.PGPNum, r.PGPNumTarget)
}

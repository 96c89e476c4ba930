package status

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// Features lists the features of the leader's release, and who does not support them.
type Features struct {
	Features   []Feature   `json:"features"`
	Daemons    []Supporter `json:"daemons"`     // all monitors, and the OSDs that are up
	OldClients []Supporter `json:"old_clients"` // clients that lack a client feature and were seen within the last hour
}

// Feature is a capability that older releases do not have.
type Feature struct {
	Name     string   `json:"name"`
	Level    string   `json:"level"`    // client: all clients and daemons need it; daemon: only daemons do
	Required bool     `json:"required"` // the cluster has opted in, and rejects peers without it
	Lacking  []string `json:"lacking"`  // daemons and recent clients that are known not to support it
}

// Supporter is a daemon or client with the features that it supports.
type Supporter struct {
	Name     string   `json:"name"`               // such as osd.3 or client.admin
	Software string   `json:"software,omitempty"` // name and version, if it has reported them
	Known    bool     `json:"known"`              // false: it has not reported to this leader, so Features is empty
	Features []string `json:"features"`
	Seconds  int64    `json:"seen_seconds_ago,omitempty"` // of a client: time since its last request
}

// Resize is the progress of a pool whose pg_num or pgp_num has not reached its target.
type Resize struct {
	Pool         string        `json:"pool"`
	PoolID       osdmap.PoolID `json:"pool_id"`
	PGNum        uint32        `json:"pg_num"`
	PGNumTarget  uint32        `json:"pg_num_target"`
	PGPNum       uint32        `json:"pgp_num"`
	PGPNumTarget uint32        `json:"pgp_num_target"`
	Waits        string        `json:"waits,omitempty"` // why there is no step, such as "for 3 PGs to become active"
	Next         string        `json:"next,omitempty"`  // the command that resumes it, if an operator paused it
	Seconds      int64         `json:"seconds"`         // since the last step, or since this leader was elected
}

// Progress describes how far the pool has come, such as "growing to 128 PGs: 128 split, 71 placed".
func (r *Resize) Progress() string {
	if r.PGNumTarget == r.PGPNumTarget {
		return fmt.Sprintf("growing to %d PGs: %d split, %d placed", r.PGNumTarget, r.PGNum, r.PGPNum)
	}
	return fmt.Sprintf("%d of %d PGs split; pgp_num %d, target %d", r.PGNum, r.PGNumTarget, r.PGPNum, r.PGPNumTarget)
}

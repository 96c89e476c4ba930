package status

import "zeph/pkg/osdmap"

// Balancer is the state of the automatic balancer.
type Balancer struct {
	Active    bool    `json:"active"`
	Mode      string  `json:"mode"`            // upmap or upmap-read
	Tolerance Decimal `json:"tolerance_share"` // fraction by which an OSD may exceed its fair share

	// ByDefault is true if the balancer has been on since the cluster was created, and "zeph balancer on" has never
	// been run. A manual upmap then turns it off.
	ByDefault bool `json:"by_default,omitempty"`

	State string `json:"state"` // one of the constants below
	// the balancer's last action, or the reason why it is idle
	Reason string `json:"reason,omitempty"`
	// it waits for something other than moving data, such as a flag or a degraded PG
	Blocked bool `json:"blocked,omitempty"`
	// when the current monitor leader last ran the balancer's planner
	PlannedMS osdmap.UnixMilli `json:"planned_ms,omitempty"`

	Upmaps         int `json:"upmaps"`          // PGs with an upmap, whether or not the balancer set it
	UpmapPrimaries int `json:"upmap_primaries"` // PGs with an entry in pg_upmap_primaries
}

// The values of Balancer.State.
const (
	BalancerOff     = "off"
	BalancerWaiting = "waiting" // the cluster is not ready to move more PGs
	BalancerWorking = "working"
	BalancerResting = "resting" // the OSDs are balanced, or no move would improve the balance
)

// Upmapped is the reply to the "osd upmap" command.
type Upmapped struct {
	Epoch osdmap.Epoch `json:"epoch"` // epoch of a map that includes the upmaps
}

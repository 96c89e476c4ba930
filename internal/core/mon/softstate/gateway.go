package softstate

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// GatewayClock is an S3 gateway's report that its clock is far from the monitors' time. It only raises a warning.
type GatewayClock struct {
	By         wire.GID // the gateway's incarnation
	Name, Host string
	SkewMS     int64 // how far the gateway's clock is ahead

	at time.Duration // when the report arrived
}

const (
	gatewayClockFor  = 20 * time.Second // report lifetime; gateways resend every 5 s
	maxGatewayClocks = 100              // maximum number of stored reports; more are ignored
)

// NoteGatewayClock stores a report. One with a skew of 0 withdraws the gateway's earlier report.
func (s *State) NoteGatewayClock(now core.Time, r GatewayClock) {
	r.at = now.Mono
	all := slices.DeleteFunc(s.GatewayClocks, func(old GatewayClock) bool { return old.By == r.By || old.IsVoid(now) })
	if r.SkewMS != 0 && len(all) < maxGatewayClocks {
		all = append(all, r)
	}
	s.GatewayClocks = all
}

// IsVoid reports whether r has expired.
func (r *GatewayClock) IsVoid(now core.Time) bool { return now.After(r.at + gatewayClockFor) }

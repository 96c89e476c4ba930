package health

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

// checkGatewayClocks finds the S3 gateways that have reported that their clocks are far off.
func checkGatewayClocks(v *softstate.View) *check {
	var lines []string
	for _, r := range v.GatewayClocks {
		if r.IsVoid(v.Now) {
			continue
		}
		skew, direction := r.SkewMS, "ahead of"
		if skew < 0 {
			skew, direction = -skew, "behind"
		}
		lines = append(lines, fmt.Sprintf("the clock of the gateway %s on %s is %s %s the monitors'",
			r.Name, cmp.Or(r.Host, "an unknown host"), units.SecondsText((skew+500)/1000), direction))
	}
	if len(lines) == 0 {
		return nil
	}
	slices.Sort(lines)
	var d details
	for _, line := range lines {
		d.add("%s", line)
	}
	summary := "the clock of an S3 gateway is far from the monitors' time"
	if len(lines) > 1 {
		summary = fmt.Sprintf("the clocks of %d S3 gateways are far from the monitors' time", len(lines))
	}
	return &check{
		Code: "S3_CLOCK_SKEW", Severity: status.Warn, Summary: summary, Detail: d.list(),
		Why:  "such a gateway applies no lifecycle rules, and rejects writes that would get a default retention",
		Next: []advice{run("zeph mon ls"), say("synchronize the clocks of all machines (NTP), including the monitors'")},
	}
}

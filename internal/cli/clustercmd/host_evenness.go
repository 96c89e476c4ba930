package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/status"
)

// evenness says how evenly the OSDs are filled, and what the balancer does about it.
type evenness struct {
	Fullest  balance.OSD      `json:"fullest"`
	Balancer *status.Balancer `json:"balancer,omitempty"`
	Gain     *balancerGain    `json:"gain,omitempty"` // set if the balancer is off, and would help

	measure balance.Measure
}

// balancerGain is what turning the balancer on would achieve.
type balancerGain struct {
	Deviation balance.Deviation `json:"deviation_percent"` // of the fullest OSD afterward
	Bytes     uint64            `json:"bytes"`             // to move
}

// measureEvenness returns nil if the cluster has no PGs.
func measureEvenness(ctx context.Context, c app.Commander, b *status.Balancer) (*evenness, error) {
	table, sizes, err := currentPlacement(ctx, c)
	if err != nil {
		return nil, err
	}
	in := balance.Input{Table: table, Bytes: sizes.OnDisk()}
	report := balance.Eval(in)
	if len(report.OSDs) == 0 {
		return nil, nil
	}
	e := &evenness{Fullest: fullestOf(report), Balancer: b, measure: report.Measure}
	if b != nil && !b.Active {
		plan := balance.Optimize(in, balance.Options{})
		if after := fullestOf(plan.After).Deviation; after < e.Fullest.Deviation {
			e.Gain = &balancerGain{after, plan.Bytes}
		}
	}
	return e, nil
}

func fullestOf(r *balance.Report) balance.OSD {
	return slices.MaxFunc(r.OSDs, func(a, b balance.OSD) int { return cmp.Compare(a.Deviation, b.Deviation) })
}

// noticeable is the deviation, 10 %, from which the user should learn why the balancer does no better.
const noticeable balance.Deviation = 100_000

func (e *evenness) String() string {
	text := fmt.Sprintf("the fullest OSD is %v, at %v against its share", e.Fullest.ID, e.Fullest.Deviation)
	if e.Fullest.Deviation == 0 {
		text = "no OSD has more than its share"
	}
	text += " " + string(e.measure)
	if e.measure == balance.ByCount {
		text += " (PGs under 1 MiB count as equal)"
	}
	switch b := e.Balancer; {
	case e.Gain != nil:
		return text + fmt.Sprintf("; the balancer is off, and would move %s to reach %v: zeph balancer on",
			render.Size(e.Gain.Bytes), e.Gain.Deviation)
	case isBalancing(b):
		return text + "; the balancer has not finished: it " + render.OneLine(b.Reason)
	case b != nil && b.Active && e.Fullest.Deviation >= noticeable:
		return text + "; " + render.OneLine(b.Reason)
	}
	return text
}

// isBalancing reports whether the balancer is on, and has not come to rest.
func isBalancing(b *status.Balancer) bool {
	return b != nil && b.Active && b.State != status.BalancerResting
}

package balancecmd

import (
	"bufio"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

func evalCommand(a *app.App) *cobra.Command {
	f := new(planFlags)
	cmd := cmdline.Verb("eval", "Show how uneven the OSDs are, and how much space balancing would gain", cmdline.ExactArgs(),
		func(cmd *cobra.Command, _ []string) error {
			r, err := f.plan(a, cmd, balance.Optimize)
			if err != nil {
				return err
			}
			return a.Print(evaluate(r.snapshot, r.plan))
		})
	cmd.Long = "Show how far the fullest OSD of each device class or root is above its share of the data. A pool is full when\n" +
		"its fullest OSD is, so the gain is the raw capacity that the plan of \"zeph balancer optimize\" makes usable."
	cmd.Example = "  zeph balancer eval\n  ceph report | zeph balancer eval --osdmap -"
	f.addTolerance(cmd)
	f.addPools(a, cmd)
	return f.add(cmd)
}

type evalResult struct {
	source
	Groups []groupGain   `json:"groups"`
	OSDs   []balance.OSD `json:"osds"`
	Moves  int           `json:"plan_moves"`
	Bytes  uint64        `json:"plan_bytes"`

	obstacles []balance.Obstacle
	measure   balance.Measure
}

type groupGain struct {
	balance.Group
	Balanced  balance.Deviation `json:"balanced_deviation_percent"` // deviation of the fullest OSD after the plan
	GainBytes uint64            `json:"gain_bytes"`
}

func evaluate(s *snapshot, plan *balance.Plan) *evalResult {
	r := &evalResult{
		source: s.source(), Groups: []groupGain{}, OSDs: plan.Before.OSDs, Moves: len(plan.Moves), Bytes: plan.Bytes,
		obstacles: plan.Obstacles, measure: plan.Before.Measure,
	}
	// usable returns the fraction of a group's capacity that is in use when its fullest OSD is full.
	usable := func(fullest balance.Deviation) float64 { return 1 / (1 + float64(fullest)/float64(osdmap.Whole)) }
	for i, g := range plan.Before.Groups {
		balanced := plan.After.Groups[i].Fullest.Deviation
		gain := max(0, usable(balanced)-usable(g.Fullest.Deviation)) * capacity(s, plan.Before, &g)
		r.Groups = append(r.Groups, groupGain{g, balanced, uint64(min(gain, maxTotalBytes))})
	}
	return r
}

// capacity returns the raw size of a group. Unless every OSD in the group has reported its size, it assumes the
// convention that a weight of 1 is 1 TiB.
func capacity(s *snapshot, r *balance.Report, g *balance.Group) float64 {
	sum := 0.0
	for _, o := range r.OSDs {
		if o.Group != g.Name {
			continue
		}
		disk, known := s.Disks[o.ID]
		if !known {
			return float64(g.Weight) / float64(crush.One) * (1 << 40)
		}
		sum += float64(disk.Size)
	}
	return sum
}

func (r *evalResult) WriteText(w *bufio.Writer) {
	t := render.Columns("GROUP<", "OSDS", "FULLEST<", "EMPTIEST<", "BALANCED", "GAIN")
	for _, g := range r.Groups {
		t.Row(render.OneLine(g.Name), strconv.Itoa(g.OSDs), fmt.Sprint(g.Fullest.Deviation, " ", g.Fullest.ID),
			fmt.Sprint(g.Emptiest.Deviation, " ", g.Emptiest.ID), g.Balanced.String(), render.Size(g.GainBytes))
	}
	t.Write(w)
	w.WriteString("\n")
	if !r.BytesKnown {
		w.WriteString("the sizes of PGs are unknown, so PGs are counted (see --pg-dump, --bytes)\n")
	} else if r.measure != balance.ByBytes {
		fmt.Fprintln(w, floorNote(r.measure))
	}
	moves := render.Plural(r.Moves, "move")
	switch {
	case r.Moves > 0 && r.BytesKnown:
		fmt.Fprintf(w, "balancing takes %s with %s; to see them: zeph balancer optimize\n", moves, render.Size(r.Bytes))
	case r.Moves > 0:
		fmt.Fprintf(w, "balancing takes %s; to see them: zeph balancer optimize\n", moves)
	case len(r.obstacles) == 0:
		w.WriteString("the OSDs are balanced\n")
	}
	if len(r.obstacles) > 0 {
		fmt.Fprintln(w, render.OneLine(r.obstacles[0].Reason))
	}
}

// floorNote explains deviations that differ from the deviations in bytes.
func floorNote(m balance.Measure) string {
	return fmt.Sprintf("because of small PGs, the OSDs are compared %s", m)
}

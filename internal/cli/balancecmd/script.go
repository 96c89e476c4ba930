package balancecmd

import (
	"bufio"
	"encoding/json"
	"fmt"
	"slices"

	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// planResult prints a plan as a shell script or as JSON.
type planResult struct {
	*snapshot
	plan *balance.Plan
	opt  balance.Options
	hold bool

	executed osdmap.Epoch // the epoch in which the plan was applied, or 0
}

// shownObstacles is the maximum number of obstacles (reasons why the cluster stays unbalanced) listed in a script. JSON
// output lists them all.
const shownObstacles = 10

func (r *planResult) WriteText(w *bufio.Writer) {
	// Names come from the map and are untrusted: a line break in a name must not be able to end the shell comment.
	comment := func(format string, args ...any) {
		fmt.Fprintf(w, "# %s\n", render.OneLine(fmt.Sprintf(format, args...)))
	}
	if len(r.plan.Moves) > 0 && r.executed == 0 {
		r.writeHeader(comment)
	}
	for _, m := range r.plan.Moves {
		fmt.Fprintf(w, "%s   ", m.Command())
		if m.Bytes > 0 {
			comment("%s: %s", render.Size(m.Bytes), m.Reason)
		} else {
			comment("%s", m.Reason)
		}
	}
	if r.hold {
		r.writeBackfill(comment)
	} else {
		r.writeGain(comment)
	}
	comment("%s", r.whyItStops())
	for i, o := range r.plan.Obstacles {
		if i == shownObstacles {
			comment("… and %d more (-o json has all)", len(r.plan.Obstacles)-i)
			break
		}
		comment("%s", o.Reason)
	}
}

func (r *planResult) writeHeader(comment func(string, ...any)) {
	if !r.ceph {
		comment("A plan for epoch %d. To apply it, add --execute; to apply some lines, put \"zeph\" in front of them.", r.epoch)
		return
	}
	release := "luminous"
	if slices.ContainsFunc(r.plan.Moves, func(m balance.Move) bool { return m.Kind == balance.SetPrimary }) {
		release = "reef"
	}
	comment("Ceph's own balancer would undo this plan, so turn it off first: ceph balancer off")
	comment("The plan is for epoch %d, and needs at least: ceph osd set-require-min-compat-client %s", r.epoch, release)
}

func (r *planResult) writeGain(comment func(string, ...any)) {
	for i, before := range r.plan.Before.Groups {
		after := r.plan.After.Groups[i]
		comment("%s: the fullest of %s goes from %v (%v) to %v (%v)", before.Name, render.Plural(before.OSDs, "OSD"),
			before.Fullest.Deviation, before.Fullest.ID, after.Fullest.Deviation, after.Fullest.ID)
	}
	if r.Bytes == nil {
		comment("%s to move; the sizes of PGs are unknown, so PGs are counted (see --pg-dump, --bytes)",
			render.Plural(r.plan.Replicas, "replica"))
		return
	}
	if m := r.plan.Before.Measure; m != balance.ByBytes && !r.ceph {
		comment("%s", floorNote(m))
	}
	comment("%s with %s to move; the least possible for this result is %s", render.Plural(r.plan.Replicas, "replica"),
		render.Size(r.plan.Bytes), render.Size(r.plan.Least))
}

func (r *planResult) writeBackfill(comment func(string, ...any)) {
	if r.Bytes == nil {
		comment("%s kept in place", render.Plural(r.plan.Replicas, "replica"))
		return
	}
	comment("%s kept in place; the data that waits for backfill goes from %s to %s", render.Plural(r.plan.Replicas, "replica"),
		render.Size(r.plan.BackfillBefore), render.Size(r.plan.BackfillAfter))
}

func (r *planResult) whyItStops() string {
	switch stop := r.plan.Stop; {
	case stop == balance.MoveLimit:
		return fmt.Sprintf("stops at the limit of %s (--max-moves)", render.Plural(r.opt.MaxMoves, "move"))
	case stop == balance.ByteLimit:
		return fmt.Sprintf("stops because the next move would exceed %s (--max-bytes)", render.Size(r.opt.MaxBytes))
	case stop == balance.Blocked && r.hold:
		return "stops because no other PG can be kept in place:"
	case stop == balance.Blocked:
		return "stops because no further move helps:"
	case r.hold:
		return "done: no replica is left that could stay where its data is"
	}
	return fmt.Sprintf("done: no OSD is more than %v %% above its share", status.OfRatio(r.opt.Tolerance)*100)
}

type jsonMove struct {
	PG      string        `json:"pg"`
	Command string        `json:"command"`
	Items   []status.Move `json:"items,omitzero"`    // all pg_upmap_items of the PG, if the move sets them
	Primary *osdmap.OSDID `json:"primary,omitempty"` // the PG's entry in pg_upmap_primaries, if the move sets one
	Bytes   uint64        `json:"bytes"`
	Reason  string        `json:"reason"`
}

func (r *planResult) MarshalJSON() ([]byte, error) {
	p, moves := r.plan, []jsonMove{}
	for _, m := range p.Moves {
		j := jsonMove{PG: m.PG.String(), Command: m.Command(), Bytes: m.Bytes, Reason: m.Reason}
		if m.Kind == balance.SetItems {
			j.Items = []status.Move{}
		}
		for _, it := range m.Items {
			j.Items = append(j.Items, status.Move(it))
		}
		if m.Kind == balance.SetPrimary && m.Primary != osdmap.NoOSD {
			j.Primary = &m.Primary
		}
		moves = append(moves, j)
	}
	return json.Marshal(struct {
		source
		Moves          []jsonMove         `json:"moves"`
		Stop           balance.Stop       `json:"stop"`
		Obstacles      []balance.Obstacle `json:"obstacles"`
		Replicas       int                `json:"replicas"`
		Bytes          uint64             `json:"bytes"`
		Least          uint64             `json:"least_bytes"`
		BackfillBefore uint64             `json:"backfill_bytes_before"`
		BackfillAfter  uint64             `json:"backfill_bytes_after"`
		Before         *balance.Report    `json:"before"`
		After          *balance.Report    `json:"after"`
		Executed       osdmap.Epoch       `json:"executed_epoch,omitempty"`
	}{
		r.source(), moves, p.Stop, append([]balance.Obstacle{}, p.Obstacles...), p.Replicas, p.Bytes, p.Least,
		p.BackfillBefore, p.BackfillAfter, p.Before, p.After, r.executed,
	})
}

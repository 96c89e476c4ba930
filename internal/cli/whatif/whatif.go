package whatif

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/internal/cli/space"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/realmap"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Command returns "zeph whatif". It passes the words of each change through translate, which may convert Ceph syntax to
// Zeph's.
func Command(a *app.App, translate func(words []string) []string) *cobra.Command {
	var maps mapinput.Flags
	var data pgsizes.Flags
	cmd := &cobra.Command{
		Use:   "whatif 'CHANGE; ...'",
		Short: "Preview the data movement that a change would cause",
		Long: "Compute what data would move if the cluster changed, without changing it. With --osdmap and\n" +
			"--crush, the command reads the maps from files and needs no cluster.\n\n" +
			"Changes, separated by semicolons:\n  " + strings.ReplaceAll(placement.EditHelp(), "\n", "\n  ") +
			"\n\nA host, rack or other bucket in place of an existing OSD stands for all its OSDs.",
		Example: "  zeph whatif 'osd out 3'\n" +
			"  zeph whatif 'crush move h1 rack=r2; osd drain 4 5'\n" +
			"  zeph whatif ceph osd crush reweight osd.3 0       ceph syntax also works",
		Args: cmdline.AtLeastOneArg("'CHANGE; ...'"),
		RunE: func(cmd *cobra.Command, args []string) error {
			plan := PlanOf(args, translate)
			if maps.Given(cmd) {
				return ofFiles(a, cmd, plan, &maps, &data)
			}
			return mapinput.WithMapSource(a, cmd, func(ctx context.Context, c app.Commander) error {
				r, err := ofCluster(ctx, a, c, PlanEdit(plan), &maps, &data)
				if err != nil {
					return err
				}
				return a.Print(r)
			})
		},
	}
	maps.Add(cmd)
	data.Add(cmd)
	return cmd
}

// PlanOf joins the arguments into one plan, whether or not the user quoted it as a single argument, and translates any
// changes written in Ceph syntax.
func PlanOf(args []string, translate func([]string) []string) string {
	edits := strings.Split(strings.Join(args, " "), ";")
	for i, edit := range edits {
		words := strings.Fields(edit)
		if len(words) > 0 && (words[0] == "ceph" || words[0] == "zeph") {
			words = words[1:]
		}
		edits[i] = strings.Join(translate(words), " ")
	}
	return strings.Join(edits, "; ")
}

func ofFiles(a *app.App, cmd *cobra.Command, plan string, maps *mapinput.Flags, data *pgsizes.Flags) error {
	m, s, err := data.ReadFiles(a, cmd, maps)
	if err != nil {
		return err
	}
	baseline, removed, err := realmap.Baseline(m)
	if err != nil {
		return err
	}
	if removed > 0 {
		a.Warn("upmaps that already break their rule are left out: %d", removed)
	}
	r, err := compare(baseline, PlanEdit(plan).withReview(), s)
	if err != nil {
		return err
	}
	r.Moves = placement.CompareTables(r.before, r.after, s.Of)
	r.Epoch, r.Space, r.TooFull = m.Epoch(), space.Check(m, &s, plan), []fullOSD{}
	for _, o := range r.Space.TooFull {
		r.TooFull = append(r.TooFull, fullOSD{osdmap.OSDID(o.OSD), status.Share(o.After, o.Size)})
	}
	return a.Print(r)
}

// compare computes the mappings before and after an edit. The caller adds the moves between them.
func compare(m *osdmap.Map, edit Edit, s pgsizes.Sizes) (*result, error) {
	imagined, err := edit.Apply(m)
	if err != nil {
		return nil, err
	}
	before, err := placement.NewTable(m)
	if err != nil {
		return nil, err
	}
	after, err := before.Next(imagined)
	if err != nil {
		return nil, err
	}
	return &result{
		Epoch: m.Epoch(), Plan: edit.Text, BytesKnown: s.Of != nil, BytesUnknown: s.Unknown, Incomplete: s.Incomplete,
		Unreached: newlyUnreached(m, imagined), imagined: imagined, before: before, after: after, sizes: s,
	}, nil
}

// newlyUnreached returns the OSDs that some CRUSH rule could choose in the map before, but that no rule can choose in
// the map after. Such OSDs usually indicate a mistake in the plan.
func newlyUnreached(before, after *osdmap.Map) []osdmap.OSDID {
	old := placement.Unreached(before)
	return slices.DeleteFunc(placement.Unreached(after), func(id osdmap.OSDID) bool { return slices.Contains(old, id) })
}

type result struct {
	Epoch      osdmap.Epoch `json:"epoch"`
	Plan       string       `json:"plan"`
	BytesKnown bool         `json:"bytes_known"`

	BytesUnknown []string `json:"bytes_unknown,omitempty"` // pools of unknown size, which count as empty
	// OSDs that are marked in but unreachable by any CRUSH rule
	Unreached []osdmap.OSDID `json:"unreached,omitempty"`

	// OSDs that are down and get data. The moves are the ones that follow once they have started.
	Awaited []osdmap.OSDID `json:"awaited,omitempty"`

	Incomplete bool `json:"bytes_incomplete,omitempty"` // some OSDs have not reported PG sizes yet
	Unmeasured bool `json:"space_unmeasured,omitempty"` // TooFull rests on a guess of the space that some PGs occupy

	ExcludesBalancer bool `json:"excludes_balancer,omitempty"` // the balancer is on, but its moves are not predicted
	whyExcluded      error

	*placement.Moves
	*recovery // nil when the maps come from files

	TooFull []fullOSD      `json:"too_full"`        // OSDs without enough space for the data they would get
	Space   *measure.Space `json:"space,omitempty"` // nil unless the maps come from files

	imagined      *osdmap.Map
	before, after *placement.Table
	sizes         pgsizes.Sizes
	use           *status.OSDDF // nil when the maps come from files
}

// noteConditions says what may keep the moves from happening as they are shown.
func (r *result) noteConditions(w *bufio.Writer) {
	if len(r.Awaited) > 0 {
		fmt.Fprintf(w, "this assumes that you start %s; no data moves to an OSD that is down\n", status.OSDNames(r.Awaited))
	}
	if r.ExcludesBalancer {
		fmt.Fprintf(w, "these are CRUSH's moves, which the balancer may change: %v\n", r.whyExcluded)
	}
}

const incompleteText = "some OSDs have not reported to the leader yet, so more bytes may move\n"

func (r *result) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "epoch %d, what if: %s (nothing is changed)\n", r.Epoch, render.OneLine(r.Plan))
	r.warnOfSpace(w)
	fmt.Fprintf(w, "PGs remapped %d of %d   copies moved %d (least possible %d)", r.Remapped, r.PGs, r.Copies, r.Least)
	if r.BytesKnown {
		fmt.Fprintf(w, "   bytes %s (least %s)", render.Size(r.Bytes), render.Size(r.LeastBytes))
	}
	w.WriteString("\n")
	if r.recovery != nil && r.Bytes > 0 {
		fmt.Fprintf(w, "%s\n", r.recovery.describe())
	}
	r.noteConditions(w)
	if r.Incomplete {
		w.WriteString(incompleteText)
	}
	if len(r.Flows) > 0 {
		w.WriteString("\n")
		r.flows(w)
		w.WriteString("\n")
	}
	if len(r.BytesUnknown) > 0 {
		fmt.Fprintf(w, "the size of these pools is unknown and counts as 0: %s (see --bytes, --pg-dump, --data-shards)\n", render.Plain(strings.Join(r.BytesUnknown, ", ")))
	}
	if r.Space != nil && !r.Space.IsShort() {
		fmt.Fprintln(w, space.Verdict(r.Space))
	}
	r.risks(w)
	w.WriteString(verdict(r.Short, "with fewer copies than the pool's size", "every PG has as many copies as its pool's size"))
	w.WriteString(verdict(r.Shared, "with more copies in a failure domain than the rule allows", "every PG keeps its rule's failure domains"))
}

// warnOfSpace prints the OSDs that would be too full, if there are any.
func (r *result) warnOfSpace(w *bufio.Writer) {
	if r.Space.IsShort() {
		fmt.Fprintln(w, space.Warning(r.Space))
		return
	}
	if len(r.TooFull) > 0 {
		var full []string
		for _, o := range r.TooFull {
			full = append(full, fmt.Sprintf("%v (%s %%)", o.OSD, o.Used.Percent()))
		}
		fmt.Fprintf(w, "WARNING: not enough space on %s: data stops moving to an OSD that is %s %% full, "+
			"or earlier if it is small\n",
			render.FirstOf(5, full), status.OfRatio(r.imagined.Ratios().BackfillFull).Percent())
	}
	if r.Unmeasured && !r.Incomplete { // incompleteText is warning enough
		fmt.Fprintln(w, unmeasuredText)
	}
}

// risks prints warnings about what the change would break.
func (r *result) risks(w *bufio.Writer) {
	if r.Idle.After > r.Idle.Before {
		fmt.Fprintf(w, "WARNING: %s would have fewer OSDs than min_size, and would serve clients only while their current OSDs run\n", render.Plural(r.Idle.After, "PG"))
	}
	// Do not warn about OSDs with zero weight: they are being drained or were removed from the CRUSH map.
	lost := slices.DeleteFunc(slices.Clone(r.Unreached), func(id osdmap.OSDID) bool { return !hasWeight(r.imagined.Crush(), id) })
	if len(lost) > 0 {
		fmt.Fprintf(w, "WARNING: no rule can choose %v: it is not below a bucket that a rule takes, has zero weight, or has a different device class\n", lost)
	}
}

// hasWeight reports whether some bucket holds the OSD with a nonzero weight.
func hasWeight(m *crush.Map, id osdmap.OSDID) bool {
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			if it.ID == crush.ItemID(id) && it.Weight > 0 {
				return true
			}
		}
	}
	return false
}

func (r *result) flows(w *bufio.Writer) {
	const show = 30
	var t render.Table
	t.Column("FROM", true)
	t.Column("TO", true)
	t.Column("PGS", false)
	if r.BytesKnown {
		t.Column("BYTES", false)
	}
	for i, f := range r.Flows {
		if i == show {
			break
		}
		cells := []string{endText(f.From), endText(f.To), strconv.Itoa(f.PGs)}
		if r.BytesKnown {
			cells = append(cells, render.Size(f.Bytes))
		}
		t.Row(cells...)
	}
	t.Write(w)
	if rest := len(r.Flows) - show; rest > 0 {
		fmt.Fprintf(w, "… and %s (-o json has all)\n", render.Plural(rest, "more pair"))
	}
}

// endText formats the source or destination OSD of a data flow. It returns a dash if there is no such OSD, which
// happens when a replica is created or removed rather than moved.
func endText(id osdmap.OSDID) string {
	if id == osdmap.NoOSD {
		return "–"
	}
	return id.String()
}

func verdict(n placement.Count, bad, good string) string {
	if n.After == 0 && n.Before == 0 {
		return good + "\n"
	}
	if n.After == 0 {
		return fmt.Sprintf("%s (before: not true of %s)\n", good, render.Plural(n.Before, "PG"))
	}
	return fmt.Sprintf("WARNING: %s %s (before: %d)\n", render.Plural(n.After, "PG"), bad, n.Before)
}

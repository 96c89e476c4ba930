package crushcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/pkg/crush"
)

// tryPlan describes the tests to run, after the flags have been validated.
type tryPlan struct {
	rules      []tryRule
	minX, maxX int64
	pool       int64 // -1 for no pool
	weightSet  int64
	reweight   []crush.Weight // indexed by device id
	show       tryShow
}

// tryRule is a rule to test, once for each replica count from minRep to maxRep.
type tryRule struct {
	id             crush.RuleID
	rule           *crush.Rule // nil if the map has no rule with this id
	minRep, maxRep int
}

// tryPrinter prints the results of "zeph crush test" as they are computed.
type tryPrinter interface {
	begin()
	rule(r *tryRule)
	beginRun(r *tryRule, copies int)
	mapping(x int64, items []crush.ItemID, bad bool)
	endRun(t *tally)
	end()
}

// tally holds the mapping statistics for one rule at one replica count.
type tally struct {
	inputs   int64
	sizes    []int64   // number of mappings, by result size
	stored   []int64   // number of mappings that include each device, indexed by device id
	expected []float32 // what each element of stored would be under a perfect distribution
}

func runTry(ctx context.Context, a *app.App, m *crush.Map, plan *tryPlan) error {
	mapper, err := crush.NewMapper(m)
	if err != nil {
		return err
	}
	if plan.show.utilizationAll {
		fmt.Fprintf(a.Stderr, "devices weights (hex): [%s]\n", hexList(plan.reweight))
	}
	out := bufio.NewWriterSize(a.Stdout, 1<<16)
	var printer tryPrinter = &tryText{w: out, plan: plan}
	if a.Output == render.FormatJSON {
		printer = &tryJSON{w: out, plan: plan}
	}
	t := &tryRunner{plan: plan, m: m, mapper: mapper, out: out, printer: printer}
	err = t.run(ctx)
	return errors.Join(err, out.Flush())
}

func hexList(weights []crush.Weight) string {
	hex := make([]string, len(weights))
	for i, w := range weights {
		hex[i] = fmt.Sprintf("%x", uint32(w))
	}
	return strings.Join(hex, ",")
}

// tryRunner executes a plan.
type tryRunner struct {
	plan    *tryPlan
	m       *crush.Map
	mapper  *crush.Mapper
	out     *bufio.Writer
	printer tryPrinter
	scratch crush.Scratch
	items   []crush.ItemID
}

func (t *tryRunner) run(ctx context.Context) error {
	t.printer.begin()
	for i := range t.plan.rules {
		r := &t.plan.rules[i]
		t.printer.rule(r)
		if r.rule == nil || t.plan.totalWeight() == 0 {
			continue
		}
		for copies := r.minRep; copies <= r.maxRep; copies++ {
			t.printer.beginRun(r, copies)
			tally, err := t.mapAll(ctx, r, copies)
			if err != nil {
				return err
			}
			t.printer.endRun(tally)
		}
	}
	t.printer.end()
	return nil
}

// mapAll maps every input with one rule.
func (t *tryRunner) mapAll(ctx context.Context, r *tryRule, copies int) (*tally, error) {
	all := t.newTally(r, copies)
	query := crush.Query{
		Rule:      r.id,
		Count:     copies,
		Reweight:  t.plan.reweight,
		WeightSet: t.mapper.WeightSet(t.plan.weightSet),
	}
	for x := t.plan.minX; x <= t.plan.maxX; x++ {
		if x%1024 == 0 {
			if err := errors.Join(ctx.Err(), t.out.Flush()); err != nil {
				return nil, err
			}
		}
		query.X = uint32(x)
		if t.plan.pool != -1 {
			query.X = crush.Hash2(uint32(x), uint32(t.plan.pool))
		}
		t.items = t.mapper.Map(t.items[:0], &t.scratch, query)
		bad := len(t.items) != copies || slices.Contains(t.items, crush.None)
		all.add(t.items)
		t.printer.mapping(x, t.items, bad)
	}
	return all, nil
}

func (t *tryRunner) newTally(r *tryRule, copies int) *tally {
	all := &tally{
		inputs:   t.plan.maxX - t.plan.minX + 1,
		sizes:    make([]int64, copies+1),
		stored:   make([]int64, len(t.plan.reweight)),
		expected: make([]float32, len(t.plan.reweight)),
	}
	// Compute with float32, as crushtool does, so that the last digits of the output match.
	items := float32(int64(min(copies, mostItems(t.m, r.rule))) * all.inputs)
	total := float32(t.plan.totalWeight())
	for i, w := range t.plan.reweight {
		all.expected[i] = float32(w) / total * items
	}
	return all
}

func (t *tally) add(items []crush.ItemID) {
	t.sizes[len(items)]++
	for _, id := range items {
		if id.IsDevice() { // a rule may select buckets instead of devices
			t.stored[id]++
		}
	}
}

// shownDevices returns the devices whose utilization is printed. If both utilization flags are set, --show-utilization
// wins, as in crushtool.
func (p *tryPlan) shownDevices(t *tally) iter.Seq[int] {
	return func(yield func(int) bool) {
		for id := range t.stored {
			some := p.show.utilization && t.expected[id] > 0 && t.stored[id] > 0
			all := p.show.utilizationAll && !p.show.utilization
			if (some || all) && !yield(id) {
				return
			}
		}
	}
}

func (p *tryPlan) totalWeight() int64 {
	var sum int64
	for _, w := range p.reweight {
		sum += int64(w)
	}
	return sum
}

// mostItems returns crushtool's estimate of the maximum number of items that a rule can select. For each bucket type
// that the rule chooses, it takes the smaller of the step's requested count and the number of buckets of that type,
// including shadow buckets. The estimate is the minimum over all types. If two steps choose the same type, that type's
// buckets are counted twice and the later step's count is used. The number of devices does not limit the estimate.
func mostItems(m *crush.Map, rule *crush.Rule) int {
	most := max(bucketSlots(m), m.MaxDevices())
	asked := make(map[crush.TypeID]int)
	found := make(map[crush.TypeID]int)
	for _, s := range rule.Steps {
		if !s.Op.IsChoose() {
			continue
		}
		kind := crush.TypeID(s.Arg2)
		asked[kind] = int(s.Arg1)
		for i := range m.Buckets {
			if m.Buckets[i].Type == kind {
				found[kind]++
			}
		}
	}
	for kind, n := range found {
		if asked[kind] > 0 {
			n = min(n, asked[kind])
		}
		most = min(most, n)
	}
	return most
}

// bucketSlots returns the size that crushtool's bucket table would have for m. The table starts with 8 slots and
// doubles as needed.
func bucketSlots(m *crush.Map) int {
	if len(m.Buckets) == 0 {
		return 0
	}
	slots := 8
	for slots < -int(m.Buckets[len(m.Buckets)-1].ID) {
		slots *= 2
	}
	return slots
}

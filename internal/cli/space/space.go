// Package space checks whether the data of a cluster that was read from files still fits after a change. It gives "zeph
// whatif", the simulator and studies the same answer in the same words.
package space

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/realmap"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Check applies plans to a map in turn, and describes the state with the fullest OSD. If the data always fits, it also
// tries marking out the OSDs that are down in the end, because their data has to be rebuilt unless they return.
func Check(m *osdmap.Map, sizes *pgsizes.Sizes, plans ...string) *measure.Space {
	switch {
	case sizes.Of == nil:
		return unchecked(`the input has no sizes (use the output of "ceph report", or add --pg-dump)`)
	case sizes.Usage == nil:
		return unchecked(`the input does not have the sizes of the OSDs ("ceph report" and "ceph pg dump" do)`)
	}
	s, err := checkPlans(m, sizes, plans)
	if err != nil {
		return unchecked(err.Error())
	}
	return s
}

func unchecked(why string) *measure.Space {
	return &measure.Space{Missing: why, TooFull: []measure.OSDSpace{}}
}

func checkPlans(m *osdmap.Map, sizes *pgsizes.Sizes, plans []string) (*measure.Space, error) {
	first, err := placement.NewTable(m)
	if err != nil {
		return nil, err
	}
	f := forecast{sizes: sizes, first: first, now: first, added: make(map[osdmap.OSDID]float64)}
	worst := f.space()
	for i, plan := range plans {
		if err := f.apply(plan); err != nil {
			return nil, err
		}
		if s := f.space(); i == 0 || share(s.Fullest) >= share(worst.Fullest) {
			worst = s
		} else if worst.When == "" {
			worst.When = fmt.Sprintf("after %q", plans[i-1])
		}
	}
	down := downButIn(f.now.Map())
	if worst.IsShort() || down == nil {
		return worst, nil
	}
	if err := f.apply("osd out " + strings.Join(down, " ")); err != nil {
		return nil, err
	}
	if s := f.space(); share(s.Fullest) > share(worst.Fullest) {
		worst, s.When = s, "once the OSDs that are down are marked out"
	}
	return worst, nil
}

func downButIn(m *osdmap.Map) (names []string) {
	for id := range m.OSDs() {
		if m.IsDown(id) && m.IsIn(id) {
			names = append(names, id.String())
		}
	}
	return names
}

// forecast follows a cluster through its plans.
type forecast struct {
	sizes      *pgsizes.Sizes
	first, now *placement.Table
	added      map[osdmap.OSDID]float64 // the CRUSH weights of new disks, which may have the ids of removed ones
}

var addsOSD = regexp.MustCompile(`osd\s+add\s+(?:osd\.)?(\d+)`)

func (f *forecast) apply(plan string) error {
	m, err := realmap.Imagine(f.now.Map(), plan)
	if err != nil {
		return err
	}
	weights := pgsizes.Weights(m.Crush())
	for _, match := range addsOSD.FindAllStringSubmatch(plan, -1) {
		id, _ := strconv.Atoi(match[1]) // Imagine has accepted it
		f.added[osdmap.OSDID(id)] = weights[osdmap.OSDID(id)]
	}
	f.now, err = f.now.Next(m)
	return err
}

// osds returns the usage of the running OSDs once all data has moved, fullest first.
func (f *forecast) osds() (all []measure.OSDSpace, isEstimate bool) {
	u, m := f.sizes.Usage, f.now.Map()
	gains, losses := make(map[osdmap.OSDID]float64), make(map[osdmap.OSDID]float64)
	for _, flow := range placement.CompareTables(f.first, f.now, u.OnDisk).Flows {
		gains[flow.To] += float64(flow.Bytes)
		losses[flow.From] += float64(flow.Bytes)
	}
	weights := pgsizes.Weights(m.Crush())
	for id := range m.OSDs() {
		disk, isKnown := f.sizes.Disks[id]
		o := measure.OSDSpace{OSD: int(id), Size: disk.Size, Before: disk.Used}
		o.After = pgsizes.Whole(float64(disk.Used) + u.Pending[id] + gains[id] - losses[id])
		if weight, isNew := f.added[id]; isNew || !isKnown {
			o.Size, o.Before = pgsizes.Whole(cmp.Or(weight, weights[id])*u.PerWeight), 0
			isEstimate = isEstimate || o.Size > 0
		}
		o.Receives = gains[id] > 0 || o.After > o.Before
		if m.IsUp(id) && m.IsIn(id) && o.Size > 0 {
			all = append(all, o)
		}
	}
	slices.SortStableFunc(all, func(a, b measure.OSDSpace) int { return cmp.Compare(share(&b), share(&a)) })
	return all, isEstimate || u.Estimated || f.sizes.Averaged
}

// space describes the current state.
func (f *forecast) space() *measure.Space {
	osds, isEstimate := f.osds()
	if osds == nil {
		return unchecked("no OSD would be up and in")
	}
	ratios, defaults := f.sizes.Usage.Ratios, osdmap.DefaultRatios()
	s := &measure.Space{
		Estimated: isEstimate, Fullest: &osds[0], TooFull: []measure.OSDSpace{},
		NearFull:     uint32(cmp.Or(ratios.NearFull, defaults.NearFull)),
		BackfillFull: uint32(cmp.Or(ratios.BackfillFull, defaults.BackfillFull)),
		Full:         uint32(cmp.Or(ratios.Full, defaults.Full)),
	}
	for _, o := range osds {
		if passes(&o, min(s.BackfillFull, s.Full)) {
			s.TooFull = append(s.TooFull, o)
		}
	}
	switch {
	case len(f.sizes.Unknown) > 0:
		s.Missing = "the size of these pools is unknown: " + render.OneLine(render.FirstOf(5, f.sizes.Unknown))
	case f.sizes.Usage.IsStale:
		s.Missing = "Ceph had no statistics for some PGs when it wrote the report"
	case f.sizes.Usage.Mismatch != "":
		s.Missing = "the report's numbers do not add up: " + f.sizes.Usage.Mismatch + " (use one from when all OSDs were up)"
	default:
		s.Checked = true
	}
	return s
}

// share returns the part of an OSD that its data needs, or 0 for nil.
func share(o *measure.OSDSpace) float64 {
	if o == nil {
		return 0
	}
	return float64(o.After) / float64(o.Size)
}

func passes(o *measure.OSDSpace, ratio uint32) bool {
	return share(o)*float64(osdmap.Whole) > float64(ratio)
}

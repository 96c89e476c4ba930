package balance

import (
	"fmt"
	"math"

	"zeph/pkg/osdmap"
)

// Deviation is the difference between an OSD's load and its fair share, in parts per million of that share.
type Deviation int64

// String returns the deviation in percent, such as "+21.3 %".
func (d Deviation) String() string { return d.number() + " %" }

func (d Deviation) number() string {
	tenths := (max(d, -d) + 500) / 1000
	if d < 0 && tenths > 0 {
		return fmt.Sprintf("-%d.%d", tenths/10, tenths%10)
	}
	return fmt.Sprintf("+%d.%d", tenths/10, tenths%10)
}

// MarshalJSON writes the deviation as a number, in percent.
func (d Deviation) MarshalJSON() ([]byte, error) {
	sign := ""
	if d < 0 {
		sign, d = "-", -d
	}
	return fmt.Appendf(nil, "%s%d.%04d", sign, d/10_000, d%10_000), nil
}

func (o *osd) deviation() Deviation {
	if o.load == o.share {
		return 0
	}
	return Deviation(min(mulDiv(o.load, uint64(osdmap.Whole), o.share), math.MaxInt64/2)) - Deviation(osdmap.Whole)
}

// Report says how evenly the OSDs are filled. It omits OSDs that are out or that no pool's rule can choose.
type Report struct {
	Groups []Group `json:"groups"` // by name
	OSDs   []OSD   `json:"osds"`   // by id

	Measure Measure `json:"-"`
}

// Measure says what the deviations in a report compare, as a phrase that can follow one.
type Measure string

const (
	ByBytes Measure = "by bytes"
	ByCount Measure = "by PG count" // no PG is larger than minLoad
	ByBoth  Measure = "by bytes, with each PG counted as at least 1 MiB"
)

// Fullest returns the highest deviation of any OSD.
func (r *Report) Fullest() (most Deviation) {
	for _, o := range r.OSDs {
		most = max(most, o.Deviation)
	}
	return most
}

// IsWorse reports whether an OSD has moved far enough from its share to wake the automatic balancer, whose last search
// left it at the given deviation. It must have drifted by more than the tolerance since, and be either starved or above
// twice the tolerance. This hysteresis keeps evenly growing pools from constantly waking the balancer.
func (o OSD) IsWorse(was, tolerance Deviation) bool {
	isOverfull := o.Deviation > max(was, tolerance)+tolerance
	hasEmptied := o.IsStarved && o.Deviation < was-tolerance
	return isOverfull || hasEmptied
}

func (c *cluster) loadMeasure() Measure {
	hasSmall, hasLarge := false, false
	for _, p := range c.pools {
		for i := range p.pgs {
			hasSmall = hasSmall || p.pgs[i].bytes < minLoad
			hasLarge = hasLarge || p.pgs[i].bytes > minLoad
		}
	}
	switch {
	case !hasLarge:
		return ByCount
	case hasSmall:
		return ByBoth
	}
	return ByBytes
}

// Group is a set of OSDs that should be equally full.
type Group struct {
	Name     string `json:"name"` // the rules' root buckets, such as "default~ssd"
	OSDs     int    `json:"osds"`
	Load     uint64 `json:"load_bytes"`
	Weight   uint64 `json:"-"` // the sum of CRUSH weight × reweight, in 16.16 fixed point
	Fullest  OSD    `json:"fullest"`
	Emptiest OSD    `json:"emptiest"`
}

// OSD is the load of one OSD.
type OSD struct {
	ID        osdmap.OSDID `json:"osd"`
	Group     string       `json:"group"`
	PGs       int          `json:"pgs"`
	Load      uint64       `json:"load_bytes"`
	Share     uint64       `json:"share_bytes"`
	Deviation Deviation    `json:"deviation_percent"`

	IsStarved bool `json:"-"` // it is a tenth emptier than the fullest OSD of its group
}

// Eval reports how far each OSD's load deviates from its fair share.
func Eval(in Input) *Report {
	c := newCluster(in, Options{})
	c.setShares(0)
	return c.report()
}

func (c *cluster) report() *Report {
	r := &Report{Groups: make([]Group, len(c.groups)), OSDs: []OSD{}, Measure: c.loadMeasure()}
	byGroup := make(map[*group]*Group)
	for i, g := range c.groups {
		r.Groups[i] = Group{Name: g.name(c.osdmap.Crush()), Load: g.load, Weight: g.weight}
		byGroup[g] = &r.Groups[i]
	}
	highest := make(map[*group]uint64) // fill
	for i := range c.osds {
		o := &c.osds[i]
		highest[o.group] = max(highest[o.group], o.fill)
	}
	for i := range c.osds {
		o := &c.osds[i]
		g := byGroup[o.group]
		if g == nil {
			continue
		}
		row := OSD{ID: o.id, Group: g.Name, PGs: len(o.pgs), Load: o.load, Share: o.share, Deviation: o.deviation()}
		row.IsStarved = isBelowBy(o.fill, highest[o.group], widestGap)
		if g.OSDs == 0 || row.Deviation > g.Fullest.Deviation {
			g.Fullest = row
		}
		if g.OSDs == 0 || row.Deviation < g.Emptiest.Deviation {
			g.Emptiest = row
		}
		g.OSDs++
		r.OSDs = append(r.OSDs, row)
	}
	return r
}

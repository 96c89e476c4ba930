package placement

import (
	"fmt"
	"math"
	"slices"

	"zeph/pkg/crush"
)

// Score holds the measurements of one algorithm on one cluster.
type Score struct {
	Algorithm string `json:"algorithm"`

	// Spread is the standard deviation of each device's replica count relative to its fair share; 0 is perfectly even.
	Spread float64 `json:"spread"`
	Most   float64 `json:"most"`   // replicas on the fullest device, relative to its fair share
	Shared float64 `json:"shared"` // fraction of inputs with two replicas in one failure domain
	Short  float64 `json:"short"`  // fraction of inputs with fewer replicas than requested

	Copysets int `json:"copysets"` // distinct sets of devices that hold an input

	Add    Movement `json:"add"`    // replicas moved by adding a device
	Remove Movement `json:"remove"` // replicas moved by removing a device
}

// Movement counts the replicas that a change moved.
type Movement struct {
	Moved int `json:"moved"`
	// Least is the sum of the devices' net gains in replicas. It is a lower bound: no algorithm can reach the same
	// distribution with fewer moves.
	Least int `json:"least"`
}

// Trial describes a comparison of placement algorithms.
type Trial struct {
	Map    *crush.Map
	Rule   crush.RuleID
	Copies int      // replicas per input
	Inputs uint32   // the inputs are 0 to Inputs-1
	Only   []string // names of the algorithms to run; empty means all

	// Own, if set, creates an additional algorithm to compare. Run calls it once for each of the three clusters that it
	// measures. nodes lists the devices that the rule can choose.
	Own func(m *crush.Map, nodes []Node) (Algorithm, error)
}

// Run places the inputs with every algorithm on three clusters: the original, one with a device added, and one with a
// device removed. The added device is a copy of the first device, in the same bucket. The removed device is the one in
// the middle of the device list.
//
// Run calls the stopped callback before running each algorithm, and aborts if the callback returns an error.
func (t Trial) Run(stopped func() error) ([]Score, error) {
	if t.Copies < 1 || t.Inputs < 1 {
		return nil, fmt.Errorf("copies %d, inputs %d: expected at least 1 of each", t.Copies, t.Inputs)
	}
	now, err := t.candidates(t.Map)
	if err != nil {
		return nil, err
	}
	if len(now.nodes) < 2 {
		return nil, fmt.Errorf("rule %d can choose too few devices (%d): expected at least 2", t.Rule, len(now.nodes))
	}
	more, err := t.Map.AddDevice(
		crush.Device{ID: crush.ItemID(t.Map.MaxDevices()), Name: "one-more", Class: t.class(now.nodes[0].ID)},
		now.nodes[0].Weight, t.location(now.nodes[0].ID))
	if err != nil {
		return nil, err
	}
	middle := now.nodes[len(now.nodes)/2].ID
	less, err := t.Map.Reweight(middle, 0)
	if err != nil {
		return nil, err
	}
	added, err := t.candidates(more)
	if err != nil {
		return nil, err
	}
	removed, err := t.candidates(less)
	if err != nil {
		return nil, err
	}
	scores := make([]Score, 0, len(now.algorithms))
	for i, algo := range now.algorithms {
		if len(t.Only) > 0 && !slices.Contains(t.Only, algo.Name()) {
			continue
		}
		if err := stopped(); err != nil {
			return nil, err
		}
		s := Score{Algorithm: algo.Name()}
		before := t.place(algo)
		t.measure(&s, now.nodes, before)
		s.Add = movement(before, t.place(added.algorithms[i]))
		s.Remove = movement(before, t.place(removed.algorithms[i]))
		scores = append(scores, s)
	}
	return scores, nil
}

// candidates holds the devices of a cluster and the algorithms that distribute replicas over them.
type candidates struct {
	nodes      []Node
	algorithms []Algorithm
}

func (t Trial) candidates(m *crush.Map) (g candidates, err error) {
	if g.nodes, err = Nodes(m, t.Rule); err == nil {
		g.algorithms, err = Algorithms(m, t.Rule)
	}
	if err == nil && t.Own != nil {
		var own Algorithm
		own, err = t.Own(m, g.nodes)
		g.algorithms = append(g.algorithms, own)
	}
	return g, err
}

func (t Trial) class(id crush.ItemID) string {
	d, _ := t.Map.Device(id)
	if d == nil {
		return ""
	}
	return d.Class
}

// location returns the bucket that contains a device.
func (t Trial) location(id crush.ItemID) crush.Location {
	for i := range t.Map.Buckets {
		b := &t.Map.Buckets[i]
		if !b.IsShadow() && slices.ContainsFunc(b.Items, func(it crush.Item) bool { return it.ID == id }) {
			return crush.Location{{Type: t.Map.TypeName(b.Type), Name: b.Name}}
		}
	}
	return nil
}

func (t Trial) place(algo Algorithm) [][]crush.ItemID {
	all := make([][]crush.ItemID, t.Inputs)
	for x := range t.Inputs {
		all[x] = algo.Place(nil, x, t.Copies)
	}
	return all
}

// measure fills in the fields of a Score that depend only on the unmodified cluster, which excludes Add and Remove.
func (t Trial) measure(s *Score, nodes []Node, placed [][]crush.ItemID) {
	domain := make(map[crush.ItemID]crush.ItemID)
	for _, n := range nodes {
		domain[n.ID] = n.Domain
	}
	held := make(map[crush.ItemID]int)
	copies, sharing, short := 0, 0, 0
	sets := make([][]crush.ItemID, 0, len(placed))
	for _, mapping := range placed {
		sets = append(sets, slices.Sorted(slices.Values(mapping)))
		var in []crush.ItemID
		for _, id := range mapping {
			held[id]++
			in = append(in, domain[id])
		}
		copies += len(mapping)
		if len(mapping) < t.Copies {
			short++
		}
		slices.Sort(in)
		if len(slices.Compact(in)) < len(mapping) {
			sharing++
		}
	}
	slices.SortFunc(sets, slices.Compare)
	s.Copysets = len(slices.CompactFunc(sets, slices.Equal))
	s.Shared = float64(sharing) / float64(len(placed))
	s.Short = float64(short) / float64(len(placed))
	fair := fairShares(nodes)
	variance := 0.0
	for _, n := range nodes {
		over := float64(held[n.ID])/(fair[n.ID]*float64(copies)) - 1
		variance += over * over / float64(len(nodes))
		s.Most = max(s.Most, over+1)
	}
	s.Spread = math.Sqrt(variance)
}

// movement compares two placements of the same inputs.
func movement(was, is [][]crush.ItemID) Movement {
	var m Movement
	more := make(map[crush.ItemID]int)
	for x := range was {
		for _, id := range was[x] {
			more[id]--
		}
		for _, id := range is[x] {
			more[id]++
			if !slices.Contains(was[x], id) {
				m.Moved++
			}
		}
	}
	for _, n := range more {
		m.Least += max(0, n)
	}
	return m
}

// fairShares returns the fraction of all replicas that each node should hold, by weight.
func fairShares(nodes []Node) map[crush.ItemID]float64 {
	total := 0.0
	for _, n := range nodes {
		total += n.Weight.Float()
	}
	s := make(map[crush.ItemID]float64)
	for _, n := range nodes {
		s[n.ID] = n.Weight.Float() / total
	}
	return s
}

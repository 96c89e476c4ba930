package learn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/internal/sim/placer"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
)

// The requirements of lab 4.
const (
	placedInputs  = 20_000
	placedCopies  = 3
	mostSpread    = 5  // maximum standard deviation of OSD utilization, in percent
	mostMoves     = 3  // maximum data movement, as a multiple of the theoretical minimum
	leastOnNew    = 25 // minimum that a new OSD must receive, in percent of its fair share
	seedsPerMap   = 7  // kept low so that checking an answer takes less than a minute
	commandFile   = "command.txt"
	ownName       = "yours"
	racksOfTrial  = 6
	hostsInRack   = 2
	weightsOfHost = 3 // number of OSDs per host
)

// checkPlacement checks lab 4, whose answer is a program that places replicas. For each CRUSH map, the program is run
// on three clusters: the map itself, the map with one OSD added, and the map with one removed.
func checkPlacement(j *grading) error {
	p, err := newProgram(j.answer, commandFile)
	if err != nil {
		return err
	}
	defer p.close()
	var trials []*placementTrial
	for i := 0; i < len(j.Seeds); i += seedsPerMap {
		trials = append(trials, &placementTrial{j: j, program: p, seed: j.Seeds[i]})
	}
	ran := j.steps(3*len(trials) + 1)
	if err := j.parallel(len(trials), func(i int) error {
		trials[i].ran = ran
		if err := trials[i].run(); err != nil || i > 0 {
			return err
		}
		return trials[0].again()
	}); err != nil {
		return err
	}
	for _, claim := range []func([]*placementTrial) Claim{checkSpread, checkRacks, checkAdded, checkRemoved} {
		c := claim(trials)
		c.File, c.Runs = commandFile, len(trials)
		if len(c.Seeds) > 0 {
			c.Result = DoesNotHold
		} else {
			c.Result = Holds
		}
		j.add(c)
	}
	if o := trials[0].given[0]; 2*len(o.held()) < len(o.osds) {
		j.withhold("the program leaves most OSDs empty", j.lab.ScenarioGroups()...)
	}
	return nil
}

// placementTrial compares the student's program with other placement algorithms on one CRUSH map.
type placementTrial struct {
	j       *grading
	program *program
	seed    uint64
	ran     func()     // called after each run of the program
	m       *crush.Map // the original CRUSH map
	// given holds the program's input and output for three clusters: the original, one with an OSD added, and one with
	// an OSD removed.
	given  []*ownPlacement
	scores map[string]placement.Score
}

// run creates the map, and runs all placement algorithms on it.
func (t *placementTrial) run() (err error) {
	if t.m, _, err = crush.ParseText([]byte(drawMap(t.seed))); err != nil {
		return err
	}
	trial := placement.Trial{Map: t.m, Rule: t.m.Rules[0].ID, Copies: placedCopies, Inputs: placedInputs, Only: []string{"crush", "rendezvous", ownName}, Own: t.place}
	scores, err := trial.Run(t.j.Err)
	if err != nil {
		return err
	}
	t.scores = make(map[string]placement.Score)
	for _, s := range scores {
		t.scores[s.Algorithm] = s
	}
	return nil
}

// tunables holds the CRUSH tunables that new clusters use by default. A map that omits them gets the legacy tunables,
// with which CRUSH sometimes ignores weights.
const tunables = "tunable choose_local_tries 0\ntunable choose_local_fallback_tries 0\ntunable choose_total_tries 50\ntunable chooseleaf_descend_once 1\ntunable chooseleaf_vary_r 1\ntunable chooseleaf_stable 1\ntunable straw_calc_version 1\ntunable allowed_bucket_algs 54\n"

// drawMap generates a CRUSH map. All racks have the same weight, but the OSDs in them have different weights.
func drawMap(seed uint64) string {
	r := core.RandFor(seed, "learn/map")
	var devices, buckets, root strings.Builder
	id := 0
	for rack := range racksOfTrial {
		var hosts strings.Builder
		weights := []int{1, 1, 1, 2, 2, 3}
		for i := range weights {
			k := i + r.IntN(len(weights)-i)
			weights[i], weights[k] = weights[k], weights[i]
		}
		for h := range hostsInRack {
			host := fmt.Sprintf("host%d", rack*hostsInRack+h)
			fmt.Fprintf(&buckets, "host %s {\n id -%d\n alg straw2\n hash 0\n", host, 100+rack*hostsInRack+h)
			sum := 0
			for _, w := range weights[h*weightsOfHost:][:weightsOfHost] {
				fmt.Fprintf(&devices, "device %d osd.%d\n", id, id)
				fmt.Fprintf(&buckets, " item osd.%d weight %d.000\n", id, w)
				sum += w
				id++
			}
			buckets.WriteString("}\n")
			fmt.Fprintf(&hosts, " item %s weight %d.000\n", host, sum)
		}
		fmt.Fprintf(&buckets, "rack rack%d {\n id -%d\n alg straw2\n hash 0\n%s}\n", rack, 10+rack, hosts.String())
		fmt.Fprintf(&root, " item rack%d weight 10.000\n", rack)
	}
	return tunables + devices.String() + "type 0 osd\ntype 1 host\ntype 2 rack\ntype 3 root\n" + buckets.String() +
		"root default {\n id -1\n alg straw2\n hash 0\n" + root.String() + "}\n" +
		"rule spread {\n id 0\n type replicated\n step take default\n step chooseleaf firstn 0 type rack\n step emit\n}\n"
}

// ownPlacement wraps the output of the student's program for one cluster so that it implements placement.Algorithm.
type ownPlacement struct {
	input string
	osds  []placement.Node
	racks map[crush.ItemID]string // by OSD
	by    [][]crush.ItemID        // the OSDs that the program chose, indexed by placement input
}

func (*ownPlacement) Name() string { return ownName }

// Place implements placement.Algorithm.
func (o *ownPlacement) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	return append(dst, o.by[x][:min(n, len(o.by[x]))]...)
}

// place runs the student's program on one cluster.
func (t *placementTrial) place(m *crush.Map, nodes []placement.Node) (placement.Algorithm, error) {
	input := placer.Input(m, nodes, placedInputs, uint32(t.seed))
	o := &ownPlacement{input: input.String(), osds: nodes, racks: placer.Ancestors(m, "rack")}
	maps.DeleteFunc(o.racks, func(id crush.ItemID, _ string) bool {
		return !slices.ContainsFunc(nodes, func(n placement.Node) bool { return n.ID == id })
	})
	if err := t.start(o); err != nil {
		return nil, err
	}
	t.given = append(t.given, o)
	return o, nil
}

// start runs the student's program and parses its output. Each run gets its own copy of the answer, so that it finds no
// table that an earlier run has saved there.
func (t *placementTrial) start(o *ownPlacement) error {
	fresh := *t.program
	if err := fresh.install(); err != nil {
		return err
	}
	defer fresh.close()
	out, err := fresh.run(t.j, o.input)
	if err != nil {
		return err
	}
	t.ran()
	if o.by, err = placer.Parse(strings.NewReader(out), o.osds, placedCopies, placedInputs); err != nil {
		return t.program.problemf("%v", err)
	}
	return nil
}

// again asks the program about the same cluster as a second client would: in another order, about some objects several
// times, and about others not at all. All clients must compute the same location for an object.
func (t *placementTrial) again() error {
	first := t.given[0]
	lines := slices.Collect(strings.Lines(first.input))
	nodes, questions := lines[:len(first.osds)], lines[len(first.osds):]
	r := core.RandFor(t.seed, "learn/again")
	input, asked := slices.Clone(nodes), make([]int, len(questions))
	for i := range asked {
		asked[i] = r.IntN(len(questions))
		input = append(input, questions[asked[i]])
	}
	second := &ownPlacement{input: strings.Join(input, ""), osds: first.osds}
	if err := t.start(second); err != nil {
		return err
	}
	for i, x := range asked {
		if !slices.Equal(first.by[x], second.by[i]) {
			return t.program.problemf("the program places the same input on %v, but on %v when it gets %q among other "+
				"questions, so another client would not find the object. Use only the object's number and the nodes. "+
				"Are you using random numbers? Python's hash() of a string also differs between runs: use hashlib",
				first.by[x], second.by[i], strings.TrimSpace(questions[x]))
		}
	}
	return nil
}

// held returns the number of replicas on each OSD that has any.
func (o *ownPlacement) held() map[crush.ItemID]int {
	held := make(map[crush.ItemID]int)
	for _, ids := range o.by {
		for _, id := range ids {
			held[id]++
		}
	}
	return held
}

// checkSpread checks that the OSDs are filled evenly, in proportion to their weights.
func checkSpread(trials []*placementTrial) Claim {
	c := Claim{Text: fmt.Sprintf("OSDs are filled in proportion to their weights, to within %d %% on average", mostSpread)}
	worst := worstOf(trials, &c, func(s placement.Score) float64 { return 100 * s.Spread }, mostSpread)
	c.Value = trials[worst].compare("%.1f %%", func(s placement.Score) float64 { return 100 * s.Spread })
	if len(c.Seeds) == 0 {
		return c
	}
	o := trials[worst].given[0]
	held, total := o.held(), 0
	for _, osd := range o.osds {
		total += int(osd.Weight)
	}
	fair := func(osd placement.Node) int { return placedCopies * placedInputs * int(osd.Weight) / total }
	off := func(osd placement.Node) int {
		return max(held[osd.ID]-fair(osd), fair(osd)-held[osd.ID]) * 1000 / fair(osd)
	}
	most := slices.MaxFunc(o.osds, func(a, b placement.Node) int { return cmp.Compare(off(a), off(b)) })
	c.Why = fmt.Sprintf("osd.%d has weight %d and holds %d replicas. Its fair share is %d.", most.ID, most.Weight/crush.One, held[most.ID], fair(most))
	c.Try = "An OSD of weight 2 should win twice as often as one of weight 1. How can you bias the draw by weight?"
	return c
}

// checkRacks checks that replicas are in different racks.
func checkRacks(trials []*placementTrial) Claim {
	c := Claim{Text: "no two replicas of an object are in the same rack"}
	worst := worstOf(trials, &c, func(s placement.Score) float64 { return s.Shared }, 0)
	c.Value = trials[worst].compare("%.1f %%", func(s placement.Score) float64 { return 100 * s.Shared })
	if len(c.Seeds) == 0 {
		return c
	}
	o := trials[worst].given[0]
	for x, ids := range o.by {
		racks := make(map[string]crush.ItemID)
		for _, id := range ids {
			if other, taken := racks[o.racks[id]]; taken {
				c.Why = fmt.Sprintf("Input %d is on osd.%d and osd.%d, which are both in %s. If the rack loses power, both replicas go offline.",
					crush.Hash2(uint32(x), uint32(trials[worst].seed)), other, id, o.racks[id])
				c.Try = "When you choose the next OSD, skip racks that already hold a replica."
				return c
			}
			racks[o.racks[id]] = id
		}
	}
	return c
}

// checkAdded checks that a new OSD receives data, and that little else moves.
func checkAdded(trials []*placementTrial) Claim {
	c := Claim{Text: fmt.Sprintf("adding an OSD fills it, and moves at most %d times the minimum", mostMoves)}
	c = checkMoves(trials, c, 1, func(s placement.Score) placement.Movement { return s.Add })
	if len(c.Seeds) > 0 {
		return c
	}
	for _, t := range trials {
		onNew := t.given[1].held()
		for _, old := range t.given[0].osds {
			delete(onNew, old.ID)
		}
		got, fair := 0, t.scores[ownName].Add.Least
		for _, n := range onNew {
			got += n
		}
		if 100*got < leastOnNew*fair {
			c.Seeds = append(c.Seeds, t.seed)
			c.Why = fmt.Sprintf("%s, and holds %d replicas. Its fair share is %d.", t.change(1), got, fair)
			c.Try = "Every node in the input must take part, however many there are."
		}
	}
	return c
}

func checkRemoved(trials []*placementTrial) Claim {
	c := Claim{Text: fmt.Sprintf("removing an OSD moves at most %d times the minimum", mostMoves)}
	return checkMoves(trials, c, 2, func(s placement.Score) placement.Movement { return s.Remove })
}

// checkMoves checks how many replicas move when the cluster changes. changed is the index of the modified cluster in
// placementTrial.given.
func checkMoves(trials []*placementTrial, c Claim, changed int, of func(placement.Score) placement.Movement) Claim {
	times := func(s placement.Score) float64 { return float64(of(s).Moved) / float64(max(1, of(s).Least)) }
	worst := worstOf(trials, &c, times, mostMoves)
	t := trials[worst]
	c.Value = t.compare("%.1f times", times)
	if len(c.Seeds) == 0 {
		return c
	}
	moved := of(t.scores[ownName])
	c.Why = fmt.Sprintf("%s. %d of %d replicas moved, but only %d had to.", t.change(changed), moved.Moved, placedCopies*placedInputs, moved.Least)
	c.Try = "Replicas also moved between OSDs that the change did not touch. Does the choice between two OSDs depend on a third one?"
	if 2*moved.Moved > placedCopies*placedInputs {
		c.Try = "Are you using modulo, or indexing into a list of OSDs? When the OSD count changes, most inputs map to a different OSD. " +
			"Let each OSD draw a number that depends only on itself and the input."
	}
	return c
}

// change names the OSD that was added to or removed from the map to produce a modified cluster.
func (t *placementTrial) change(index int) string {
	was, is := t.given[0].racks, t.given[index].racks
	for _, id := range slices.Sorted(maps.Keys(is)) {
		if _, known := was[id]; !known {
			return fmt.Sprintf("osd.%d was added", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(was)) {
		if _, known := is[id]; !known {
			return fmt.Sprintf("osd.%d was removed", id)
		}
	}
	return "nothing changed"
}

// worstOf returns the index of the trial in which the student's program scores worst (highest). It also records in c
// the seeds of the trials that exceed the limit.
func worstOf(trials []*placementTrial, c *Claim, value func(placement.Score) float64, most float64) (worst int) {
	for i, t := range trials {
		v := value(t.scores[ownName])
		if v > most {
			c.Seeds = append(c.Seeds, t.seed)
		}
		if v > value(trials[worst].scores[ownName]) {
			worst = i
		}
	}
	return worst
}

// compare formats the program's value next to the values for CRUSH and rendezvous hashing.
func (t *placementTrial) compare(format string, value func(placement.Score) float64) string {
	text := func(name string) string { return fmt.Sprintf(format, value(t.scores[name])) }
	return fmt.Sprintf("yours %s; CRUSH %s; rendezvous hashing %s", text(ownName), text("crush"), text("rendezvous"))
}

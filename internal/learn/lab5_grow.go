package learn

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

const (
	changesFile = "changes.txt"
	mostChanges = 50
	mostID      = 999 // highest OSD id allowed, since a map allocates a slot for every lower id
	mostTenths  = 12  // limit on replicas moved, in tenths of the one-step baseline; 12 means 1.2 times
)

// checkGrowth checks lab 5, whose answer is a list of steps that add two hosts to a cluster and remove one. Each step
// is applied to an in-memory osdmap rather than to a real cluster, as in zeph whatif.
func checkGrowth(j *grading) error {
	text, at, err := j.answer.text(changesFile)
	if err != nil {
		return err
	}
	g := &growth{}
	for i, line := range strings.Split(string(text), "\n") {
		if line, _, _ = strings.Cut(line, "#"); strings.TrimSpace(line) != "" {
			g.steps = append(g.steps, growthStep{number: len(g.steps) + 1, line: i + 1, text: strings.Join(strings.Fields(line), " ")})
		}
	}
	switch {
	case len(g.steps) == 0:
		return &Problem{at, 0, "there are no changes yet. " + TaskFile + " lists the ones you can make"}
	case len(g.steps) > mostChanges:
		return &Problem{at, g.steps[mostChanges].line, fmt.Sprintf("there are %d steps: expected at most %d", len(g.steps), mostChanges)}
	}
	done := j.steps(len(j.Seeds))
	for i, seed := range j.Seeds {
		if j.Err() != nil {
			return j.Err()
		}
		if err := g.try(j.lab, at, seed, i == 0); err != nil {
			return err
		}
		done()
	}
	j.add(g.checkEnd())
	j.add(g.checkCopies())
	j.add(g.checkMoved())
	if !g.isDataMoved {
		j.withhold("the data has not moved from h0 to the new hosts", "replicas", "movement")
	}
	return nil
}

// growth holds the steps of a lab 5 answer and their effect on the test pools, of which there is one per seed.
type growth struct {
	steps  []growthStep
	end    *osdmap.Map // the map after the last step
	direct int         // replicas moved, across all pools, by going straight to the final map
	runs   int

	isDataMoved bool // in the end, the retired OSDs hold no data, and some new OSD does
}

// growthStep is one step (one line) of the student's answer.
type growthStep struct {
	number, line int
	text         string
	moved        int          // replicas that the step moved, across all pools
	short        int          // largest number of PGs in any one pool that were missing a replica during the step
	shared       int          // largest number of PGs in any one pool with two replicas on the same host
	seeds        []uint64     // seeds for which a PG was missing a replica or had two on one host
	taken        osdmap.OSDID // an OSD that was removed or marked down while it still held replicas, or osdmap.NoOSD
}

// try applies all steps to a cluster with one pool. The pool's id is derived from seed, so each seed gives a different
// PG placement.
func (g *growth) try(lab *Lab, at string, seed uint64, first bool) error {
	hierarchy, _, err := crush.ParseText(lab.Given("crush.txt"))
	if err != nil {
		return err
	}
	pool := []byte(fmt.Sprintf(`"pool": %d,`, 1+seed%1_000_000))
	m, _, err := osdmap.ParseDump(bytes.Replace(lab.Given("osdmap.json"), []byte(`"pool": 1,`), pool, 1), hierarchy)
	if err != nil {
		return err
	}
	begin, err := placement.NewTable(m)
	if err != nil {
		return err
	}
	table := begin
	for i := range g.steps {
		s := &g.steps[i]
		if first {
			if problem := s.unfit(); problem != "" {
				return &Problem{at, s.line, problem}
			}
			s.taken = osdmap.NoOSD
		}
		var short int
		if m, short, err = s.apply(table); err != nil {
			return &Problem{at, s.line, err.Error()}
		}
		next, err := table.Next(m)
		if err != nil {
			return &Problem{at, s.line, err.Error()}
		}
		moves := placement.CompareTables(table, next, nil)
		s.moved += moves.Copies
		short = max(short, moves.Short.After)
		if short > 0 || moves.Shared.After > 0 {
			s.seeds = append(s.seeds, seed)
		}
		s.short, s.shared = max(s.short, short), max(s.shared, moves.Shared.After)
		table = next
	}
	g.end = m
	g.isDataMoved = !holdsData(table, 0, 1) && holdsData(table, 12, 15)
	g.direct += placement.CompareTables(begin, table, nil).Copies
	g.runs++
	return nil
}

// holdsData reports whether any OSD from first to last has a PG.
func holdsData(table *placement.Table, first, last osdmap.OSDID) bool {
	for pool := range table.Map().Pools() {
		for _, pg := range table.Pool(pool.ID) {
			if slices.ContainsFunc(pg.Up, func(id osdmap.OSDID) bool { return first <= id && id <= last }) {
				return true
			}
		}
	}
	return false
}

// apply returns the map after the step, and the number of PGs that lose a replica in it. It checks after each change,
// because an OSD that is removed and added again within one step comes back empty.
func (s *growthStep) apply(table *placement.Table) (m *osdmap.Map, short int, err error) {
	m = table.Map()
	for change := range strings.SplitSeq(s.text, ";") {
		if words := strings.Fields(change); len(words) > 0 {
			if m, err = placement.ImagineEdit(m, words); err != nil {
				return nil, 0, err
			}
			short = max(short, s.takenFrom(table, m))
		}
	}
	return m, short, nil
}

// unfit returns the reason why a step is not allowed in an answer, or "" if it is allowed.
func (s *growthStep) unfit() string {
	for change := range strings.SplitSeq(s.text, ";") {
		words := strings.Fields(change)
		if len(words) > 0 && words[0] == "pool" {
			return "the pool cannot be changed in this lab"
		}
		for _, word := range words {
			n, err := strconv.ParseUint(strings.TrimPrefix(word, "osd."), 10, 64)
			overflows := err != nil && strings.Contains(err.Error(), "out of range")
			if (err == nil && n > mostID) || overflows {
				return fmt.Sprintf("%s: expected a number up to %d", word, mostID)
			}
		}
	}
	return ""
}

// takenFrom returns the number of PGs that lose a replica immediately, because the replica's OSD was removed or is
// down.
func (s *growthStep) takenFrom(table *placement.Table, next *osdmap.Map) int {
	n := 0
	for pool := range table.Map().Pools() {
		for _, pg := range table.Pool(pool.ID) {
			if i := slices.IndexFunc(pg.Up, func(id osdmap.OSDID) bool { return id != osdmap.NoOSD && !next.IsUp(id) }); i >= 0 {
				s.taken = pg.Up[i]
				n++
			}
		}
	}
	return n
}

// checkEnd checks that the final map meets the task's requirements.
func (g *growth) checkEnd() Claim {
	c := Claim{File: changesFile, Text: "the final cluster includes h6 and h7, and h0's OSDs are removed", Result: Holds}
	hosts := make(map[crush.ItemID]string)
	for i := range g.end.Crush().Buckets {
		if b := &g.end.Crush().Buckets[i]; !b.IsShadow() && g.end.Crush().TypeName(b.Type) == "host" {
			for _, item := range b.Items {
				if item.Weight == crush.One {
					hosts[item.ID] = b.Name
				}
			}
		}
	}
	lost := placement.Unreached(g.end)
	fail := func(id int, format string, args ...any) Claim {
		c.Result, c.Why = DoesNotHold, fmt.Sprintf("osd.%d "+format+".", append([]any{id}, args...)...)
		c.Try = "Compare it with the description in " + TaskFile + "."
		return c
	}
	for id := range mostID + 1 {
		o, exists := g.end.OSD(osdmap.OSDID(id))
		host := fmt.Sprint("h", id/2)
		switch {
		case !exists && (id < 2 || id > 15):
		case !exists:
			return fail(id, "is missing")
		case id < 2:
			return fail(id, "still exists. Remove it once it is drained")
		case id > 15:
			return fail(id, "should not exist")
		case !o.Up || o.Weight != crush.One:
			return fail(id, "is down, or does not have its full weight")
		case hosts[crush.ItemID(id)] != host:
			return fail(id, "is not in %s with weight 1", host)
		case slices.Contains(lost, osdmap.OSDID(id)):
			return fail(id, "gets no data, because %s is not under root=default", host)
		}
	}
	return c
}

// checkCopies checks that every PG has all its replicas, on different hosts, at all times.
func (g *growth) checkCopies() Claim {
	c := Claim{File: changesFile, Text: "each PG has three replicas on three hosts at all times", Result: Holds, Runs: g.runs}
	for i := range g.steps {
		s := &g.steps[i]
		if len(s.seeds) == 0 {
			continue
		}
		c.Result, c.Seeds = DoesNotHold, s.seeds
		switch {
		case s.taken != osdmap.NoOSD:
			c.Why = fmt.Sprintf("Step %d, %q, removed %v before its data had moved, leaving %s with only two replicas.",
				s.number, s.text, s.taken, units.CountText(s.short, "PG"))
			c.Try = "How can you drain an OSD before you remove it?"
		case s.short > 0:
			c.Why = fmt.Sprintf("After step %d, %q, there are fewer than three replicas of %s.",
				s.number, s.text, units.CountText(s.short, "PG"))
			c.Try = "Are there enough hosts left to hold them?"
		default:
			c.Why = fmt.Sprintf("After step %d, %q, two replicas share a host in %s.",
				s.number, s.text, units.CountText(s.shared, "PG"))
			c.Try = "If that host fails, both are lost. Where are the new OSDs in the hierarchy?"
		}
		return c
	}
	return c
}

// checkMoved checks that the steps stay within the data movement limit.
func (g *growth) checkMoved() Claim {
	c := Claim{File: changesFile, Text: fmt.Sprintf("the steps move at most %d.%d times as many replicas as a single step would", mostTenths/10, mostTenths%10), Result: Holds, Runs: g.runs}
	sum, again := 0, false
	var each []string
	for i := range g.steps {
		s := &g.steps[i]
		sum += s.moved
		each = append(each, strconv.Itoa(s.moved/g.runs))
		again = again || (s.moved > 0 && strings.Contains(s.text, "osd remove") && s.taken == osdmap.NoOSD)
	}
	c.Value = fmt.Sprintf("your steps moved %d replicas; a single step would move %d", sum/g.runs, g.direct/g.runs)
	if 10*sum <= mostTenths*g.direct {
		return c
	}
	c.Result = DoesNotHold
	c.Why = "The steps moved " + strings.Join(each, ", ") + " replicas."
	c.Try = "Some replicas moved more than once, landing on a host only to move again. Which changes belong together?"
	if again {
		c.Try = "An OSD that is marked out keeps its CRUSH weight. Removing it lowers its host's weight, so data moves a second time. Which change prevents that?"
	}
	return c
}

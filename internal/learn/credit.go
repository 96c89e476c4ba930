package learn

import "slices"

// Many claims are easiest to satisfy by avoiding the task: a placement that ignores the cluster never moves data, and a
// cluster without a pool is healthy. Such a claim still holds, but its group earns no partial credit.

// withholding names groups that earn no credit, and the reason.
type withholding struct {
	why    string
	groups []string
}

// prerequisite withholds credit unless the answer passes other groups.
type prerequisite struct {
	needs []string
	withholding
}

// prerequisites holds the conditions for credit that follow from the groups alone, by lab. The labs' checkers add others.
var prerequisites = map[int]prerequisite{
	6: {[]string{"photos"}, withholding{"the photos do not all load", []string{"health", "commands"}}},
	11: {[]string{"speed", "latency"},
		withholding{"the task is to meet both limits at once", []string{guaranteesGroup, "speed", "latency"}}},
}

// withhold denies partial credit for some groups.
func (j *grading) withhold(why string, groups ...string) {
	j.withheld = append(j.withheld, withholding{why, groups})
}

// settleCredit sets Claim.NoCredit. It never affects an answer whose claims all hold.
func (j *grading) settleCredit() {
	g := Grade{Claims: j.claims}
	if g.Passed() {
		return
	}
	p := prerequisites[j.lab.Number]
	if slices.ContainsFunc(p.needs, func(group string) bool { return !g.PassedGroup(group) }) {
		j.withhold(p.why, p.groups...)
	}
	for _, w := range j.withheld {
		for i := range j.claims {
			if c := &j.claims[i]; c.Result == Holds && slices.Contains(w.groups, c.ScenarioGroup) {
				c.NoCredit = w.why
			}
		}
	}
}

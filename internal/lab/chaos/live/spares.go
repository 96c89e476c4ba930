package live

import (
	"maps"
	"slices"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// checkSpares returns an error if a step needs all PGs to be clean while OSDs are out or stopped, and the cluster has no
// others to take their place. It follows only the faults that last until another step ends them.
func checkSpares(m *osdmap.Map, layout *scenario.Layout, s *scenario.Scenario) error {
	gone := map[string]bool{}
	for i := range s.Steps {
		step := &s.Steps[i]
		if len(gone) > 0 && (wantsAllClean(step.When) || wantsAllClean(step.That)) {
			fits, err := fitsWithout(m, gone)
			if err != nil {
				return err
			}
			if !fits {
				return cannot("scenario %s: step %d needs all PGs to be clean without %s, but this cluster has too few "+
					"other OSDs or hosts for the replicas; without --target running, the scenario gets the cluster "+
					"that it was written for",
					s.Name, i+1, strings.Join(slices.SortedFunc(maps.Keys(gone), fault.CompareNames), ", "))
			}
		}
		switch step.Do {
		case "out", "kill", "stop", "pause":
			if namesOSDs(step) && step.For == 0 && step.Until == nil {
				for _, name := range layout.Select(step.Selectors()...) {
					gone[name] = true
				}
			}
		case "in", "start", "resume", "heal", "reweight":
			if !namesOSDs(step) || len(step.Selectors()) == 0 {
				clear(gone)
				continue
			}
			for _, name := range layout.Select(step.Selectors()...) {
				delete(gone, name)
			}
		case "pool":
			if step.Size > 0 {
				return nil
			}
		}
	}
	return nil
}

func wantsAllClean(c *scenario.Condition) bool {
	return c != nil && c.Of == "pgs" && c.Is == "clean" && !c.Not
}

// fitsWithout reports whether CRUSH can place the workload's replicas and the user's if some OSDs are out.
func fitsWithout(m *osdmap.Map, gone map[string]bool) (bool, error) {
	change := m.Next(m.Modified())
	for id := range m.OSDs() {
		if gone[id.String()] && m.IsIn(id) {
			change.OSDs[id] = osdmap.OSDChange{Weight: new(crush.Weight)}
		}
	}
	later, err := m.Apply(change)
	if err != nil {
		return false, err
	}
	table, err := placement.NewTable(later)
	if err != nil {
		return false, err
	}
	for pool := range later.Pools() {
		for _, mapping := range table.Pool(pool.ID) {
			if len(mapping.UpMembers()) < int(pool.Size) {
				return false, nil
			}
		}
	}
	sample, err := samplePGs(m, later)
	_, size := poolShape(m)
	return slices.ContainsFunc(sample, func(osds []osdmap.OSDID) bool { return len(osds) == size }), err
}

package shortpool

import (
	"fmt"
	"slices"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// SpreadCommand returns a shell command that gives a replicated pool a rule that needs only different OSDs, among those
// that its current rule can choose. It returns "" if such a rule would not find enough OSDs either.
func SpreadCommand(m *osdmap.Map, pool *osdmap.Pool) string {
	takes := placement.NewConstraints(m, pool).Takes()
	if pool.K > 0 || len(takes) != 1 {
		return ""
	}
	usable := 0
	for id := range m.OSDs() {
		if takes[0].Weight(id) > 0 {
			usable++
		}
	}
	root, isBucket := m.Crush().Bucket(takes[0].Root)
	if !isBucket || usable < int(pool.Size) {
		return ""
	}
	use := "zeph pool set " + shell.Quote(pool.Name) + " rule "
	name := "by-osd"
	for n := 2; ; n++ {
		rule, exists := m.Crush().RuleNamed(name)
		if !exists {
			break
		}
		if spreadsOverOSDs(rule.Steps, root.ID) {
			return use + name
		}
		name = fmt.Sprint("by-osd-", n)
	}
	return createRuleCommand(m, name, "osd", root) + " && " + use + name
}

// createRuleCommand returns a shell command that creates a rule with one replica in each failure domain below root.
func createRuleCommand(m *osdmap.Map, name, domain string, root *crush.Bucket) string {
	create := "zeph crush rule create-replicated " + name + " --type " + domain
	rootName := root.Name
	if root.IsShadow() {
		rootName = m.Crush().ItemName(root.ShadowOf)
		create += " --class " + shell.Quote(root.Class)
	}
	if rootName != "default" {
		create += " --root " + shell.Quote(rootName)
	}
	return create
}

// spreadsOverOSDs reports whether a rule does nothing but choose all replicas among the OSDs below root.
func spreadsOverOSDs(steps []crush.Step, root crush.ItemID) bool {
	if len(steps) != 3 || !steps[1].Op.IsChoose() {
		return false
	}
	return slices.Equal(steps, []crush.Step{{Op: crush.OpTake, Arg1: int32(root)}, {Op: steps[1].Op}, {Op: crush.OpEmit}})
}

package crush

import "math"

func readRule(n node, types map[string]TypeID) Rule {
	n.warnUnknownKeys("rule_id", "rule_name", "ruleset", "type", "min_size", "max_size", "steps")
	r := Rule{
		ID:      RuleID(n.at("rule_id").int(0, MaxRuleID)),
		Type:    RuleType(n.at("type").int(0, math.MaxUint8)),
		MinSize: defaultMinSize,
		MaxSize: defaultMaxSize,
	}
	if n.has("rule_name") {
		r.Name = n.at("rule_name").name()
	}
	if n.has("min_size") { // only printed by releases before Ceph 17
		r.MinSize = int(n.at("min_size").int(0, maxRuleSize))
	}
	if n.has("max_size") {
		r.MaxSize = int(n.at("max_size").int(0, maxRuleSize))
	}
	for _, s := range n.at("steps").list() {
		r.Steps = append(r.Steps, readStep(s, types))
	}
	return r
}

// readRules reads the rules. In a dump, a rule has both an id and a ruleset number, which can differ. The text format
// and pools created before Ceph 12 both refer to a rule by its ruleset number. That number is therefore used as the
// rule's id, unless several rules share a ruleset.
func readRules(list []node, types map[string]TypeID) []Rule {
	var rules []Rule
	seen := make(map[RuleID]bool)
	differ, shared := false, false
	for _, n := range list {
		r := readRule(n, types)
		set := r.ID
		if n.has("ruleset") {
			set = RuleID(n.at("ruleset").int(0, MaxRuleID))
		}
		differ = differ || set != r.ID
		shared = shared || seen[set]
		seen[set] = true
		rules = append(rules, r)
	}
	if !differ {
		return rules
	}
	if shared {
		list[0].r.warn("rules: several have the same ruleset, which is not supported: pools refer to them by rule_id")
		return rules
	}
	for i, n := range list {
		if n.has("ruleset") {
			rules[i].ID = RuleID(n.at("ruleset").int(0, MaxRuleID))
		}
	}
	return rules
}

func readStep(n node, types map[string]TypeID) Step {
	n.warnUnknownKeys("op", "item", "item_name", "num", "type", "opcode", "arg1", "arg2")
	arg := func(key string) int32 { return int32(n.at(key).int(math.MinInt32, math.MaxInt32)) }
	if !n.has("op") {
		return Step{Op: Op(n.at("opcode").int(0, math.MaxUint8)), Arg1: arg("arg1"), Arg2: arg("arg2")}
	}
	op, ok := dumpOpNamed(n.at("op").string())
	switch {
	case !ok:
		n.at("op").fail("unknown step %q", n.at("op").string())
		return Step{}
	case op == OpTake:
		return Step{Op: op, Arg1: arg("item")}
	case op == OpNoop || op == OpEmit:
		return Step{Op: op}
	case op.IsChoose():
		typ, ok := types[n.at("type").string()]
		if !ok {
			n.at("type").fail("type %q is not in the dump", n.at("type").string())
		}
		return Step{Op: op, Arg1: arg("num"), Arg2: int32(typ)}
	}
	return Step{Op: op, Arg1: arg("num")}
}

// dumpOpNamed looks up an operation by its name in a dump. For operations that have no name in Ceph's dump, it accepts
// the name from the text format.
func dumpOpNamed(name string) (Op, bool) {
	for op, n := range dumpOpNames {
		if n == name {
			return op, true
		}
	}
	return opNamed(name)
}

package crush

// Rule is a list of steps: take a root, choose items below it, and emit them.
type Rule struct {
	ID    RuleID
	Name  string
	Type  RuleType
	Steps []Step

	// MinSize and MaxSize are the range of pool sizes that the rule applies to. Before release 17, Ceph used them to
	// select a rule.
	MinSize, MaxSize int
}

// RuleType is the pool type that a rule applies to.
type RuleType uint8

const (
	Replicated RuleType = 1 // positions that cannot be filled are dropped, so the result is shorter
	Erasure    RuleType = 3 // positions that cannot be filled stay in the result as holes
)

func (t RuleType) String() string {
	switch t {
	case Replicated:
		return "replicated"
	case Erasure:
		return "erasure"
	}
	return defaultRuleTypeName(t)
}

// Step is one step of a rule. The meaning of the arguments depends on Op.
type Step struct {
	Op   Op
	Arg1 int32 // take: the item; choose: the number of items; set: the value
	Arg2 int32 // choose: the TypeID
}

// Op is the operation of a step. The values are the same as in Ceph.
type Op uint8

const (
	OpNoop               Op = 0
	OpTake               Op = 1
	OpChooseFirstn       Op = 2
	OpChooseIndep        Op = 3
	OpEmit               Op = 4
	OpChooseleafFirstn   Op = 6
	OpChooseleafIndep    Op = 7
	OpSetChooseTries     Op = 8
	OpSetChooseleafTries Op = 9
	OpSetLocalTries      Op = 10
	OpSetLocalFallback   Op = 11
	OpSetVaryR           Op = 12
	OpSetStable          Op = 13
)

// opNames holds the keywords that follow "step" in the text format.
var opNames = map[Op]string{
	OpNoop:               "noop",
	OpTake:               "take",
	OpChooseFirstn:       "choose firstn",
	OpChooseIndep:        "choose indep",
	OpEmit:               "emit",
	OpChooseleafFirstn:   "chooseleaf firstn",
	OpChooseleafIndep:    "chooseleaf indep",
	OpSetChooseTries:     "set_choose_tries",
	OpSetChooseleafTries: "set_chooseleaf_tries",
	OpSetLocalTries:      "set_choose_local_tries",
	OpSetLocalFallback:   "set_choose_local_fallback_tries",
	OpSetVaryR:           "set_chooseleaf_vary_r",
	OpSetStable:          "set_chooseleaf_stable",
}

// String returns the operation's keywords in the text format.
func (op Op) String() string {
	if s, ok := opNames[op]; ok {
		return s
	}
	return defaultOpName(op)
}

// IsChoose reports whether the step chooses items.
func (op Op) IsChoose() bool {
	return op == OpChooseFirstn || op == OpChooseIndep || op.IsLeaf()
}

// IsLeaf reports whether the step also finds one device below each chosen bucket.
func (op Op) IsLeaf() bool { return op == OpChooseleafFirstn || op == OpChooseleafIndep }

// IsFirstn reports whether the step uses firstn mode, which returns a shorter result if a position cannot be filled.
// The other mode, indep, leaves a hole instead.
func (op Op) IsFirstn() bool { return op == OpChooseFirstn || op == OpChooseleafFirstn }

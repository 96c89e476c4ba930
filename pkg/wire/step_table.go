package wire

import "fmt"

// stepOp says what a step is. Clients and OSDs ask this table, and keep no lists of their own.
type stepOp struct {
	name     string
	effect   stepEffect
	space    stepSpace
	replicas stepReplicas
	uses     Uses
}

// stepEffect says what a step does with its object.
type stepEffect uint8

const (
	fetches         stepEffect = iota + 1 // returns something
	compares                              // may fail because of the object's state, and so reveals it
	comparesContent                       // likewise, because of its data or omap, which the primary has to read first
	modifies                              // changes the object, but does not create it
	creates                               // changes the object, and creates it if it is missing
	mayModify                             // like modifies, but does nothing in some states
	mayCreate                             // like creates, but does nothing in some states
)

// stepSpace says whether a full cluster rejects a step.
type stepSpace uint8

const (
	needsNone   stepSpace = iota + 1
	needsLittle           // less than the removal of the object frees
	needsSpace
)

// stepReplicas says which replicas may be sent a step. It is the minor number of the first release that applies it.
type stepReplicas uint8

const (
	// The primary evaluates the step, or rewrites it into other steps, whose space it then checks.
	primaryOnly stepReplicas = 0

	since01 stepReplicas = 1
	since03 stepReplicas = 3
	since04 stepReplicas = 4
)

// stepOps has a row for each operation. The rows name no fields, so one that omits a column does not compile.
var stepOps = []stepOp{
	StepCreate:    {"create", creates, needsLittle, since01, InWrite},
	StepWrite:     {"write", creates, needsSpace, since01, InWrite | UsesOffset | UsesLength | SendsBulk},
	StepWriteFull: {"write full", creates, needsSpace, since01, InWrite | UsesLength | SendsBulk},
	StepAppend:    {"append", creates, needsSpace, primaryOnly, InWrite | UsesLength | SendsBulk},
	StepTruncate:  {"truncate", creates, needsNone, since01, InWrite | UsesOffset},
	StepZero:      {"zero", modifies, needsNone, since01, InWrite | UsesOffset | UsesLength},
	StepRemove:    {"remove", modifies, needsNone, since01, InWrite},

	StepSetXattr:    {"set xattr", creates, needsLittle, since01, InWrite | UsesName | UsesLength | SendsBulk},
	StepRemoveXattr: {"remove xattr", modifies, needsNone, since01, InWrite | UsesName},
	StepSetOmap:     {"set omap", creates, needsSpace, since01, InWrite | UsesName | UsesLength | SendsBulk},
	StepRemoveOmap:  {"remove omap", modifies, needsNone, since01, InWrite | UsesName},
	StepClearOmap:   {"clear omap", modifies, needsNone, since01, InWrite},

	StepExists:    {"exists", compares, needsNone, primaryOnly, InWrite | InRead},
	StepAbsent:    {"absent", compares, needsNone, primaryOnly, InWrite | InRead},
	StepIsVersion: {"is version", compares, needsNone, primaryOnly, InWrite | InRead | UsesVersion},
	StepIsXattr:   {"is xattr", compares, needsNone, primaryOnly, InWrite | InRead | UsesName | UsesLength | SendsBulk},

	StepRead:        {"read", fetches, needsNone, primaryOnly, InRead | UsesOffset | UsesLength | GetsBulk},
	StepStat:        {"stat", fetches, needsNone, primaryOnly, InRead},
	StepGetXattr:    {"get xattr", fetches, needsNone, primaryOnly, InRead | UsesName | GetsBulk},
	StepListXattrs:  {"list xattrs", fetches, needsNone, primaryOnly, InRead | GetsBulk},
	StepGetOmap:     {"get omap", fetches, needsNone, primaryOnly, InRead | UsesName | GetsBulk},
	StepListOmap:    {"list omap", fetches, needsNone, primaryOnly, InRead | UsesName | UsesLength | GetsBulk},
	StepCountXattrs: {"count xattrs", compares, needsNone, primaryOnly, InWrite | UsesName | UsesLength},

	StepRemoveOmapRange: {"remove omap range", modifies, needsNone, since03,
		InWrite | UsesName | UsesLength | SendsBulk},
	StepSetModified: {"set modified", modifies, needsNone, since03, InWrite | UsesOffset},
	StepScanOmap: {"scan omap", fetches, needsNone, primaryOnly,
		InRead | UsesOffset | UsesLength | UsesName | GetsBulk},

	StepHadOmap: {"had omap", comparesContent, needsNone, primaryOnly, InWrite | UsesName | UsesLength | SendsBulk},
	StepHadData: {"had data", comparesContent, needsNone, primaryOnly, InWrite | UsesOffset | UsesLength | SendsBulk},

	StepXor:       {"xor", creates, needsSpace, since03, UsesOffset | UsesLength | SendsBulk},
	StepClone:     {"clone", creates, needsNone, since03, 0},
	StepCloneOmap: {"clone omap", modifies, needsNone, since03, 0},

	StepRollback:    {"rollback", compares, needsNone, primaryOnly, InWrite | UsesOffset | UsesName},
	StepMatchesSnap: {"matches snap", compares, needsNone, primaryOnly, InWrite | UsesOffset | UsesName},
	StepRestore:     {"restore", creates, needsNone, since04, UsesVersion},

	StepInitXattr:  {"init xattr", mayCreate, needsNone, primaryOnly, InWrite | UsesName | UsesLength | SendsBulk},
	StepRemoveVoid: {"remove void", mayModify, needsNone, primaryOnly, InWrite},
}

// row returns the operation's row, which is zero if the operation is unknown.
func (op StepOp) row() stepOp {
	if int(op) < len(stepOps) {
		return stepOps[op]
	}
	return stepOp{}
}

// Known reports whether this package defines the operation.
func (op StepOp) Known() bool { return op.row().name != "" }

// String returns the step's name.
func (op StepOp) String() string {
	if op.Known() {
		return op.row().name
	}
	return fmt.Sprintf("step %d", uint8(op))
}

// Uses returns the operation's flags, or 0 if the operation is unknown.
func (op StepOp) Uses() Uses { return op.row().uses }

// Compares reports whether the step's success depends on the object's state, and thus reveals something about it.
func (op StepOp) Compares() bool { return op.row().effect == compares || op.ComparesContent() }

// ComparesContent reports whether the step compares the object's data or omap.
func (op StepOp) ComparesContent() bool { return op.row().effect == comparesContent }

// Creates reports whether an OSD creates a missing object when it executes the step.
func (op StepOp) Creates() bool { return op.row().effect == creates || op.row().effect == mayCreate }

// AlwaysChanges reports whether a write with these steps gets a log entry whenever it succeeds.
func AlwaysChanges(steps []Step) bool {
	for i := range steps {
		if effect := steps[i].Op.row().effect; effect == modifies || effect == creates {
			return true
		}
	}
	return false
}

// ReplicatedSince returns the minor number of the first release whose replicas apply the step, such as 3 for release
// 0.3. It returns 0 for a step that is never part of a sub-write.
func (op StepOp) ReplicatedSince() int { return int(op.row().replicas) }

// NeedsSpace reports whether a write with these steps may need more space. A full cluster accepts only writes that do
// not, because they may free some.
func NeedsSpace(steps []Step) bool {
	little, removes := false, false
	for i := range steps {
		op := steps[i].Op
		switch op.row().space {
		case needsSpace:
			return true
		case needsLittle:
			little = true
		}
		removes = removes || op == StepRemove
	}
	return little && !removes
}

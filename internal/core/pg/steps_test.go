package pg

import (
	"slices"
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A write condition on the number of xattrs counts only the xattrs whose names start with the given prefix. The
// condition is not sent to replicas.
func TestCountXattrs(t *testing.T) {
	p := projected{exists: true, attrs: []store.Attr{{Name: "put.1"}, {Name: "put.2"}, {Name: "user"}}}
	for _, tt := range []struct {
		of     projected
		prefix string
		n      uint64
		want   wire.Code
	}{
		{p, "put.", 2, 0},
		{p, "put.", 1, wire.Mismatch},
		{p, "other", 0, 0},
		{p, "", 3, 0},
		{projected{}, "", 0, wire.NotFound},
	} {
		_, changes, _, results := tt.of.plan([]wire.Step{{Op: wire.StepCountXattrs, Name: tt.prefix, Length: tt.n}, {Op: wire.StepRemove}}, nil)
		code := wire.Code(0)
		if results != nil {
			code = results[len(results)-1].Code
		}
		if code != tt.want || code == 0 && len(changes) != 1 {
			t.Errorf("%d with %q: code %v, changes %v; want %v", tt.n, tt.prefix, code, changes, tt.want)
		}
	}
}

// The primary rewrites the steps of a put to steps that replicas of every release know, or drops them.
func TestStepsOfPuts(t *testing.T) {
	record := func(attrs ...string) (p projected) {
		for pair := range slices.Chunk(attrs, 2) {
			p.setAttr(pair[0], []byte(pair[1]))
		}
		return p
	}
	var (
		orSet  = wire.Step{Op: wire.StepIsXattr, Name: attrKind, Length: 5, OrSet: true}
		strict = wire.Step{Op: wire.StepIsXattr, Name: attrKind, Length: 5}
		init   = wire.Step{Op: wire.StepInitXattr, Name: attrKind, Length: 5}
		remove = wire.Step{Op: wire.StepRemoveVoid}
		set    = []wire.Step{{Op: wire.StepSetXattr, Name: attrKind, Length: 5}}
	)
	for _, tt := range []struct {
		name string
		of   projected
		step wire.Step
		want []wire.Step
		code wire.Code
	}{
		{"or set: absent", record(), orSet, set, 0},
		{"or set: no kind", record("user", "x"), orSet, set, 0},
		{"or set: void", record(attrKind, "void"), orSet, set, 0},
		{"or set: plain", record(attrKind, "plain"), orSet, nil, 0},
		{"or set: striped", record(attrKind, "striped"), orSet, nil, wire.Mismatch},
		{"or set: a future kind", record(attrKind, "other"), orSet, nil, wire.Mismatch},
		{"is xattr: absent", record(), strict, nil, wire.NotFound},
		{"is xattr: void", record(attrKind, "void"), strict, nil, wire.Mismatch},
		{"init: absent", record(), init, set, 0},
		{"init: no kind", record("user", "x"), init, nil, 0},
		{"init: striped", record(attrKind, "striped"), init, nil, 0},
		{"remove void: void", record(attrKind, "void"), remove, []wire.Step{{Op: wire.StepRemove}}, 0},
		{"remove void: with a marker", record(attrKind, "void", "zeph.put.1", ""), remove, nil, 0},
		{"remove void: plain", record(attrKind, "plain"), remove, nil, 0},
		{"remove void: another attribute", record("user", "void"), remove, nil, 0},
		{"remove void: absent", record(), remove, nil, 0},
	} {
		bulk := []byte("plain")[:tt.step.Length]
		_, changes, data, results := tt.of.plan([]wire.Step{tt.step}, bulk)
		code := wire.Code(0)
		if results != nil {
			code = results[0].Code
		}
		if tt.want == nil {
			bulk = nil
		}
		if code != tt.code || !slices.Equal(changes, tt.want) || string(data) != string(bulk) {
			t.Errorf("%s: code %v, changes %v with %q; want %v, %v", tt.name, code, changes, data, tt.code, tt.want)
		}
	}
}

// TestEveryStepIsApplied fails for a step that changes an object, but has no case in addSteps. A write with such a step
// would be acknowledged, and not applied.
func TestEveryStepIsApplied(t *testing.T) {
	appliedOtherwise := map[wire.StepOp]string{
		wire.StepAppend:      "the primary rewrites it into a write",
		wire.StepInitXattr:   "the primary rewrites it into setting an attribute, or into a comparison",
		wire.StepRemoveVoid:  "the primary rewrites it into a removal, or into a comparison",
		wire.StepSetModified: "the time is stored together with the object's version",
	}
	for n := range 256 {
		op := wire.StepOp(n)
		if !op.Known() || op.Compares() || op.Uses()&wire.InRead != 0 {
			continue
		}
		var txn store.Txn
		addSteps(&txn, store.Key{Name: "a"}, []wire.Step{{Op: op, Name: "key", Length: 1}}, []byte("z"))
		switch why, isListed := appliedOtherwise[op]; {
		case len(txn.Ops) == 0 && !isListed:
			t.Errorf("addSteps ignores the step %q", op)
		case len(txn.Ops) > 0 && isListed:
			t.Errorf("addSteps applies the step %q, although %s", op, why)
		}
	}
}

// TestEveryDataStepIsEncoded fails for a step that changes an object's data, but that changesData does not list. In an
// erasure pool, every shard would apply such a step as it is, which corrupts the object.
func TestEveryDataStepIsEncoded(t *testing.T) {
	sameForAllShards := []store.OpKind{
		store.OpTouch, store.OpRemove, store.OpSetAttr, store.OpRemoveAttr, store.OpSetOmap, store.OpDeleteOmap,
	}
	for n := range 256 {
		step := wire.Step{Op: wire.StepOp(n), Name: "key", Length: 1}
		if step.Op.Uses()&wire.InWrite == 0 {
			continue
		}
		var txn store.Txn
		addSteps(&txn, store.Key{Name: "a"}, []wire.Step{step}, []byte("z"))
		want := slices.ContainsFunc(txn.Ops, func(op store.Op) bool { return !slices.Contains(sameForAllShards, op.Kind) })
		if got := changesData(step); got != want {
			t.Errorf("changesData(%q) is %v; it and erasure.Code.Encode must handle exactly the steps on data", step.Op, got)
		}
	}
}

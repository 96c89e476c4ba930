package pg

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// setKeys returns steps that set n omap keys, in ascending order.
func setKeys(n int) []wire.Step {
	steps := make([]wire.Step, n)
	for i := range steps {
		steps[i] = wire.Step{Op: wire.StepSetOmap, Name: fmt.Sprintf("%05d", i)}
	}
	return steps
}

// wantOutput runs a script command and checks that its output contains a text.
func (w *world) wantOutput(command, want string) {
	w.t.Helper()
	if got := strings.Join(w.do(command), "\n"); !strings.Contains(got, want) {
		w.t.Fatalf("%s: got %q, want %q", command, got, want)
	}
}

func TestExtendedWritesReachEveryReplica(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3")
	for _, command := range []string{"keys c1 a 16001", "unset c1 a 00002 16000", `unset c1 a 0 ""`, "touch c1 a 5000"} {
		w.wantOutput(command, "done")
	}
	for _, o := range w.osds {
		info, err := o.store.Stat(w.key("a"))
		if err != nil || info.OmapRows != 3 || info.Modified != 5000 {
			t.Errorf("%v: got %+v, %v; want 3 keys, modified at 5000", o.id, info, err)
		}
		if log := o.pg.own.log.entries; log[len(log)-1].Modified == 5000 {
			t.Errorf("%v: the log entry has the client's time, so its result would expire early", o.id)
		}
	}
}

// The store accepts every write that passes checkSize.
func TestCheckSize(t *testing.T) {
	descending := setKeys(maxOps + 1)
	slices.Reverse(descending)
	short, long := store.Key{Pool: 1, Name: "a"}, store.Key{Pool: 1, Name: strings.Repeat("a", store.MaxName)}
	half := wire.Step{Op: wire.StepWrite, Length: wire.MaxDataFrame/2 - 100}
	for _, tt := range []struct {
		name    string
		key     store.Key
		changes []wire.Step
		bulk    int
		fits    bool
	}{
		{"most keys", long, setKeys(maxRows), 0, true},
		{"too many keys", short, setKeys(maxRows + 1), 0, false},
		{"most unsorted keys", long, descending[1:], 0, true},
		{"too many unsorted keys", short, descending, 0, false},
		{"largest write", short, []wire.Step{{Op: wire.StepWrite, Length: store.MaxWrite}}, store.MaxWrite, true},
		{"more than a sub-write holds", short, []wire.Step{half, half}, 2 * int(half.Length), false},
	} {
		bulk := make([]byte, tt.bulk)
		var txn store.Txn
		addSteps(&txn, tt.key, tt.changes, bulk)
		if err := checkSize(tt.key, "", tt.changes, bulk); (err == nil) != tt.fits || tt.fits && txn.Check() != nil {
			t.Errorf("%s: got %v, and %v from the store; want fits %v", tt.name, err, txn.Check(), tt.fits)
		}
	}
}

func TestScanOmap(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3")
	w.wantOutput("keys c1 a 2500", "done")
	for _, tt := range []struct {
		step wire.Step
		n    int
		more bool
	}{
		{wire.Step{}, 2500, false},
		{wire.Step{Name: "00099", Length: 1500}, 1500, true},
		{wire.Step{Name: "00499", Length: 2000}, 2000, false},
		{wire.Step{Offset: 1}, 1, true},
		{wire.Step{Name: "z"}, 0, false},
	} {
		got, err := scanOmap(w.primary().store, w.key("a"), tt.step)
		if err != nil || len(got.Pairs) != tt.n || got.More != tt.more {
			t.Errorf("%+v: got %d entries, more %v, %v; want %d, %v", tt.step, len(got.Pairs), got.More, err, tt.n, tt.more)
		}
	}
}

// TestFlagsForRelease013 checks the flags without which a primary of release 0.13 ignores a replica.
func TestFlagsForRelease013(t *testing.T) {
	w := &world{t: t}
	w.doAll("cluster 3", "stop 2", "map down 2", "wait 1s")
	flags := map[wire.Type][]bool{}
	w.net.edit = func(m *message) {
		switch body := m.body.(type) {
		case *wire.PGNotify:
			flags[wire.TypePGNotify] = append(flags[wire.TypePGNotify], body.Paged)
		case *wire.PGActivated:
			flags[wire.TypePGActivated] = append(flags[wire.TypePGActivated], body.Describes)
		}
	}
	w.doAll("map up 2", "wait 1s")
	for _, typ := range []wire.Type{wire.TypePGNotify, wire.TypePGActivated} {
		if len(flags[typ]) == 0 || slices.Contains(flags[typ], false) {
			t.Errorf("%v has the flags %v", typ, flags[typ])
		}
	}
}

// TestEveryReleaseAppliesEveryStep fails for a step that replicas of the previous release do not know. The primary sends
// steps unchecked, so such a step needs a flag in wire.PGActivated and a check in checkMembers.
func TestEveryReleaseAppliesEveryStep(t *testing.T) {
	const oldestSupported = 13
	for op := range wire.StepOp(255) {
		if op.ReplicatedSince() > oldestSupported {
			t.Errorf("replicas of release 0.%d cannot apply the step %v", oldestSupported, op)
		}
	}
}

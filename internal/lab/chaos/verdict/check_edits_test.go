package verdict

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	_ "zeph/internal/test/testenv"
)

// TestNoEditPasses tampers with the history of a correct run at random places. Each edit either hides or fakes data
// loss, so the checkers must reject every edited history.
func TestNoEditPasses(t *testing.T) {
	t.Parallel()
	honest, err := record.Read(recorded)
	if err != nil {
		t.Fatal(err)
	}
	healed := max(honest.Facts.Undone, honest.Facts.Clean)
	objects := workload.ObjectNames(honest.Scenario)
	isRead := func(o *record.Op) bool { return o.Kind == "read" && o.Outcome == "done" }

	// Each edit function returns nil if it does not apply to the randomly picked operation or object.
	edits := map[string]func(ops []record.Op, at *record.Op, object string) []record.Op{
		"reads after the healing dropped": func(ops []record.Op, _ *record.Op, object string) []record.Op {
			return slices.DeleteFunc(ops, func(o record.Op) bool { return o.Object == object && o.Kind == "read" && o.Begin >= healed })
		},
		"last read dropped": func(ops []record.Op, _ *record.Op, object string) []record.Op {
			last := -1
			for i := range ops {
				if ops[i].Object == object && ops[i].Kind == "read" {
					last = i
				}
			}
			if !slices.ContainsFunc(ops, func(o record.Op) bool { return o.Object == object && o.Kind != "read" && o.Begin > healed }) {
				// Two clients read the object after its last change, so dropping only one of the reads is harmless.
				return nil
			}
			return slices.Delete(ops, last, last+1)
		},
		"object never used": func(ops []record.Op, _ *record.Op, object string) []record.Op {
			return slices.DeleteFunc(ops, func(o record.Op) bool { return o.Object == object })
		},
		"older value read": func(ops []record.Op, at *record.Op, _ string) []record.Op {
			if !isRead(at) || !strings.HasPrefix(at.Object, "reg.") {
				return nil
			}
			var old, newer *record.Op
			for i := range ops { // ops is sorted by start time
				switch o := &ops[i]; {
				case o.Object != at.Object || o.Kind == "read" || o.Outcome != "done" || o.End >= at.Begin:
				case old == nil && o.Kind == "write":
					old = o
				case old != nil && o.Begin > old.End:
					newer = o
				}
			}
			if newer == nil {
				return nil
			}
			at.Value = old.Value
			return ops
		},
		"value read that was never written": func(ops []record.Op, at *record.Op, _ string) []record.Op {
			if !isRead(at) {
				return nil
			}
			at.Value += "x.9.9.9;"
			return ops
		},
		"write dropped whose value was read": func(ops []record.Op, at *record.Op, _ string) []record.Op {
			if !isRead(at) || at.Value == "" {
				return nil
			}
			values := workload.SplitValues(at.Value)
			return slices.DeleteFunc(ops, func(o record.Op) bool { return o.Kind != "read" && o.Value == values[0] })
		},
		"object gone": func(ops []record.Op, at *record.Op, _ string) []record.Op {
			if !isRead(at) || !strings.HasPrefix(at.Object, "still.") && !strings.HasPrefix(at.Object, "log.") {
				return nil
			}
			if slices.ContainsFunc(ops, func(o record.Op) bool { return o.Object == at.Object && o.Kind == "remove" }) {
				return nil
			}
			at.Outcome, at.Value = "missing", ""
			return ops
		},
		"acknowledged append not there": func(ops []record.Op, at *record.Op, _ string) []record.Op {
			if at.Kind != "append" || at.Outcome != "done" {
				return nil
			}
			value, object := at.Value, at.Object
			read := false
			for i := range ops {
				if o := &ops[i]; o.Object == object && o.Kind == "read" {
					read = read || strings.Contains(o.Value, value)
					o.Value = strings.Replace(o.Value, value, "", 1)
				}
			}
			if !read {
				return nil // the object was removed before any read saw the append
			}
			return ops
		},
	}
	for name, edit := range edits {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(1, 2))
			done := map[string]bool{}
			for try := 0; len(done) < 5 && try < 2000; try++ {
				rec := *honest
				rec.Ops = slices.Clone(honest.Ops)
				n, object := r.IntN(len(rec.Ops)), objects[r.IntN(len(objects))]
				what := fmt.Sprintf("%s, operation %d, object %s", name, n, object)
				rec.Ops = edit(rec.Ops, &rec.Ops[n], object)
				if rec.Ops == nil || done[what] {
					continue
				}
				done[what] = true
				if v := Judge(&rec); v.Result != Fail {
					t.Errorf("%s: %s", what, v.Result)
				}
			}
			if len(done) < 3 {
				t.Errorf("only %d edits were tried", len(done))
			}
		})
	}
}

// A run on the user's cluster passes only if it has compared the user's objects and found none of them wrong.
func TestUserObjects(t *testing.T) {
	t.Parallel()
	r, err := record.Read(recorded)
	if err != nil {
		t.Fatal(err)
	}
	for objects, want := range map[*record.Objects]Result{
		nil:                   Fail,
		{Same: 3, Changed: 1}: Pass,
		{Same: 3, Wrong: 1, Problems: []string{"demo/a: its content differs"}}: Fail,
		{Same: 3, Missing: 1, MissingNames: []string{"demo/a"}}:                Void,
	} {
		r.Facts.Cluster = &record.Cluster{Objects: objects}
		if v := Judge(r); v.Result != want {
			t.Errorf("%+v: %s: %v", objects, v.Result, v.Problems)
		}
	}
}

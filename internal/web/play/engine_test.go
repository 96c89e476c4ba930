package play

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
)

const small = "name: small\ncluster: {mons: 1, osds: 3, pg_num: 4}\nworkload: {writers: 1, readers: 1, objects: 4}\n"

// ask calls an engine function, which must succeed, and decodes the result.
func ask[T any](t *testing.T, e *Engine, name string, args ...any) (result T) {
	t.Helper()
	list, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		t.Fatal(err)
	}
	text := e.Call(name, list)
	if strings.HasPrefix(string(text), `{"error"`) {
		t.Fatalf("%s: %s", name, text)
	}
	if err := json.Unmarshal(text, &result); err != nil {
		t.Fatalf("%s: %v in %.200s", name, err, text)
	}
	return result
}

// TestEngine kills an OSD through the web UI, and replays the run from the file that the web UI exports.
func TestEngine(t *testing.T) {
	t.Parallel()
	var e Engine
	ask[any](t, &e, "start", 7, small)
	if us := ask[int64](t, &e, "advance", 2_000_000, 60_000); us != 2_000_000 {
		t.Errorf("it advanced to %d µs", us)
	}
	if us := ask[int64](t, &e, "advance", 3_000_000, 0); us != 2_005_000 {
		t.Errorf("without time to spend it advanced to %d µs", us)
	}
	ask[any](t, &e, "do", map[string]any{"do": "kill", "osd": []string{"2"}})
	f := ask[view.Frame](t, &e, "frame", 1, "1.3")
	if want := "osd.2 is dead"; f.Verdict.Headline != want || f.Status == nil || len(f.Messages) == 0 || len(f.Log) == 0 {
		t.Errorf("the headline is %q, expected %q; %d messages, %d lines", f.Verdict.Headline, want, len(f.Messages), len(f.Log))
	}
	if g := ask[view.Frame](t, &e, "frame", len(f.Log)+1, ""); len(g.Log)+len(g.Messages) > 0 {
		t.Errorf("a second frame has %d old lines, and %d messages of no PG", len(g.Log), len(g.Messages))
	}
	file := ask[map[string]string](t, &e, "done")["yaml"]
	report := ask[sim.Report](t, &e, "finish")
	if after := ask[map[string]string](t, &e, "done")["yaml"]; after != file {
		t.Errorf("after the verdict the file is another one:\n%s\nbefore:\n%s", after, file)
	}
	s, err := scenario.Parse("copy", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	if again := sim.Run(sim.Options{Seed: 7, Scenario: s}); !report.OK || again.TraceHash != report.TraceHash {
		t.Errorf("trace %s, in its repetition %s; ok %v", report.TraceHash, again.TraceHash, report.OK)
	}
}

func TestEngineErrors(t *testing.T) {
	t.Parallel()
	var e Engine
	refused := func(want, name, args string) {
		t.Helper()
		var answer struct{ Error string }
		if text := e.Call(name, []byte(args)); json.Unmarshal(text, &answer) != nil || !strings.Contains(answer.Error, want) {
			t.Errorf("%s%s: got %.200s, expected %q", name, args, text, want)
		}
	}
	refused("no such function", "destroy", "[]")
	refused("no cluster is running", "frame", `[0, ""]`)
	refused("array of length 2", "start", `[1]`)
	refused("array of length 2", "start", `{`)
	refused(`scenario:2:11: unknown key "osd" in cluster`, "start", `[1, "name: x\ncluster: {osd: 3}"]`)
	ask[any](t, &e, "start", 1, small)
	refused("osd.7: the cluster has 3 osds", "do", `[{"do": "kill", "osd": ["7"]}]`)
	refused("did you mean kill", "do", `[{"do": "kil", "osd": ["1"]}]`)
	refused("argument 1", "do", `["kill"]`)
	for _, name := range []string{"do", "now", "preview"} {
		refused(`unknown field "powr"`, name, `[{"do": "kill", "osd": ["1"], "powr": true}]`)
	}
	ask[any](t, &e, "finish")
	refused("the run has ended", "do", `[{"do": "heal"}]`)
	ask[any](t, &e, "advance", 500_000_000, 600_000) // returns immediately, because the run has already ended
}

func TestLessons(t *testing.T) {
	t.Parallel()
	var e Engine
	for _, l := range ask[[]scenario.Lesson](t, &e, "lessons") {
		if l.Name == "" || l.About == "" || l.Intro == "" || len(l.Look) < 2 || !strings.Contains(l.Text, "cluster:") {
			t.Errorf("%s", fmt.Sprintf("%+v", l))
		}
	}
}

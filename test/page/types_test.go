package page

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/internal/view/browse"
	"zeph/internal/view/pgview"
	"zeph/internal/view/raftview"
	"zeph/internal/view/trace"
	"zeph/internal/view/why"
	"zeph/internal/web/ui"
	"zeph/pkg/status"
)

var update = flag.Bool("update", false, "write types.d.ts and raft.html")

// TestTypes compares types.d.ts, against which the web UI's scripts are checked, with the Go types.
func TestTypes(t *testing.T) {
	w := typeWriter{known: map[reflect.Type]string{
		reflect.TypeFor[status.Decimal]():     "number",
		reflect.TypeFor[json.RawMessage]():    "unknown",
		reflect.TypeFor[scenario.Selectors](): "string",
		reflect.TypeFor[scenario.Condition](): "string",
		reflect.TypeFor[view.Level]():         "Level",
		reflect.TypeFor[view.State]():         union(view.Runs, view.Dead, view.Paused, view.Hung, view.Starting),
		reflect.TypeFor[view.Cut]():           union(view.CutOff, view.CutPartly, view.CutOpposite),
		reflect.TypeFor[ui.Kind]():            union(ui.Cluster, ui.Lab, ui.Simulator, ui.Recorded),
	}}
	w.name(reflect.TypeFor[view.Frame]())
	w.name(reflect.TypeFor[view.Preview]())
	w.name(reflect.TypeFor[ui.About]())
	w.name(reflect.TypeFor[scenario.Step]())
	w.name(reflect.TypeFor[browse.Listing]())
	w.name(reflect.TypeFor[why.Explanation]())
	w.name(reflect.TypeFor[trace.Trace]())
	w.name(reflect.TypeFor[pgview.Tape]())
	w.name(reflect.TypeFor[raftview.View]())
	slices.Sort(w.written)
	want := "// Types of the JSON that the page reads and sends. Written by: go test -run Types -update\n\n" +
		"type Level = " + union(view.Good, view.Busy, view.Warn, view.Bad, view.Unknown) + "\n\n" + strings.Join(w.written, "\n")
	if *update {
		if err := os.WriteFile("types.d.ts", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile("types.d.ts")
	if err != nil || string(got) != want {
		t.Fatalf("types.d.ts differs from the types of Go (%v): run go test -run Types -update", err)
	}
}

// union returns the TypeScript type that has only these values.
func union[T ~string](values ...T) string {
	var all []string
	for _, v := range values {
		all = append(all, fmt.Sprintf("'%s'", v))
	}
	return strings.Join(all, " | ")
}

// typeWriter translates Go's types to TypeScript's.
type typeWriter struct {
	known   map[reflect.Type]string
	written []string
}

// name returns the name of a type in TypeScript.
func (w *typeWriter) name(t reflect.Type) string {
	if n, ok := w.known[t]; ok {
		return n
	}
	switch t.Kind() {
	case reflect.Pointer:
		return w.name(t.Elem())
	case reflect.Slice:
		if n := w.name(t.Elem()); strings.Contains(n, " ") {
			return "(" + n + ")[]"
		} else {
			return n + "[]"
		}
	case reflect.Map:
		return "Record<string, " + w.name(t.Elem()) + ">"
	case reflect.Struct:
		w.known[t] = t.Name()
		if strings.HasPrefix(path.Base(t.PkgPath()), "raft") { // its Step and State are not those of a scenario
			w.known[t] = "Raft" + t.Name()
		}
		w.written = append(w.written, w.fields(t))
		return w.known[t]
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "boolean"
	}
	return "number"
}

// fields returns the TypeScript interface declaration for a Go struct.
func (w *typeWriter) fields(t reflect.Type) string {
	var b strings.Builder
	fmt.Fprintf(&b, "interface %s {\n", w.known[t])
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || name == "" {
			continue
		}
		optional := ""
		if strings.Contains(options, "omitempty") {
			optional = "?"
		}
		fmt.Fprintf(&b, "  %s%s: %s\n", name, optional, w.name(f.Type))
	}
	return b.String() + "}\n"
}

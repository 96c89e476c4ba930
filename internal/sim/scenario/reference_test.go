package scenario

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the reference of keys into docs/reference/scenario-keys.md")

const (
	page  = "../../../docs/reference/scenario-keys.md"
	begin = "<!-- keys: made by go test ./internal/sim/scenario -run Reference -update -->\n"
	end   = "<!-- end of keys -->\n"
)

// TestReference checks that the reference page matches the key descriptions in the structs.
func TestReference(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), begin)
	old, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("%s lacks %q and %q", page, begin, end)
	}
	want := reference(t)
	if *update {
		if err := os.WriteFile(page, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if old != want {
		t.Errorf("%s is out of date: go test ./internal/sim/scenario -run Reference -update", page)
	}
}

func reference(t *testing.T) string {
	structs, docs := sources(t)
	var b strings.Builder
	for _, part := range []struct{ title, name string }{
		{"Top-level keys", "Scenario"}, {"`cluster.pools`", "Pool"}, {"`cluster.links`", "Link"},
		{"`hardware`", "Spec"}, {"`hardware.disk`", "Disk"}, {"`hardware.cpu`", "CPU"}, {"`spread`", "Spread"},
		{"`map`", "Map"},
		{"`data`", "Data"}, {"`workload`", "Workload"}, {"`workload.trace_columns`", "TraceColumns"},
		{"`faults`", "Fault"}, {"`steps`", "Step"},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n| key | meaning |\n|---|---|\n", part.title)
		for _, f := range structs[part.name].Fields.List {
			tag := reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("yaml")
			if tag == "-" {
				continue
			}
			fmt.Fprintf(&b, "| `%s` | %s |\n", tag, strings.Join(strings.Fields(f.Doc.Text()), " "))
		}
	}
	b.WriteString("\n## Step verbs\n\nA scenario is rejected before it runs if the target does not support one of its verbs.\n\n| `do` | what it does | undone by `for` or `until` | keys (optional) | targets |\n|---|---|---|---|---|\n")
	for i := range Verbs {
		v := &Verbs[i]
		keys := strings.Join(v.Needs, ", ")
		if len(v.Takes) > 0 {
			keys += " (" + strings.Join(v.Takes, ", ") + ")"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", v.Name, v.Doc, v.Undo, strings.TrimSpace(keys), targetsText(v.Where))
	}
	b.WriteString("\n## Selectors: `on` and `from`\n\n")
	var roles []string
	for _, r := range SelectorKinds {
		roles = append(roles, "`"+string(r)+"`")
	}
	fmt.Fprintf(&b, "%s. Combine several in a list, or with commas. They are resolved when the step runs.\n", strings.Join(roles, ", "))
	b.WriteString("\nThe short forms of the command line also work: `3`, `h1`, `r1`, `z1`, `osds`, `mons` and `leader`.\n")
	b.WriteString("\nA zone selects the OSDs, monitors and clients in it that the verb can act on. " +
		"`others` means all other OSDs and monitors, and also the clients in other zones if `on` names a zone.\n")
	fmt.Fprintf(&b, "\n## Conditions: `when`, `until`, `that`\n\n```\n%s```\n", indented(docs["Condition"]))
	fmt.Fprintf(&b, "\n## Expectations: `expect`\n\nThese are in addition to the built-in checks, such as that no acknowledged write is lost.\n\n```\n%s```\n", indented(docs["Claim"]))
	b.WriteString(faultKinds())
	return b.String()
}

// faultKinds returns the section that lists the kinds of random faults by the targets that support them.
func faultKinds() string {
	byTargets := make(map[string][]string)
	for _, label := range KindLabels() {
		targets := targetsText(KindNamed(label).Where)
		byTargets[targets] = append(byTargets[targets], "`"+label+"`")
	}
	var b strings.Builder
	b.WriteString("\n## Kinds of random faults\n\n" +
		"`zeph sim faults` describes each kind, and gives the alias that JSON reports use if the seed picked it. " +
		"[Faults](../experiment/faults.md) says what Zeph guarantees. A target skips the kinds that it does not support." +
		"\n\n| targets | kinds |\n|---|---|\n")
	for _, targets := range slices.Sorted(maps.Keys(byTargets)) {
		fmt.Fprintf(&b, "| %s | %s |\n", targets, strings.Join(byTargets[targets], ", "))
	}
	b.WriteString("\n")
	return b.String()
}

// targetsText returns the table cell for a list of targets.
func targetsText(where []string) string {
	if len(where) == len(everywhere) {
		return "all"
	}
	return strings.Join(where, ", ")
}

// indented returns the indented lines (the code block) of a doc comment.
func indented(doc string) string {
	var b strings.Builder
	for line := range strings.Lines(doc) {
		if text, ok := strings.CutPrefix(line, "\t"); ok {
			b.WriteString(text)
		}
	}
	return b.String()
}

// sources returns the structs of this package and the doc comments of its types.
func sources(t *testing.T) (map[string]*ast.StructType, map[string]string) {
	t.Helper()
	structs, docs := make(map[string]*ast.StructType), make(map[string]string)
	for _, name := range []string{"scenario.go", "step.go", "condition.go", "zones.go", "experiment.go", "realmap.go",
		"../hardware/hardware.go"} {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			g, ok := d.(*ast.GenDecl)
			if !ok || g.Tok != token.TYPE {
				continue
			}
			spec := g.Specs[0].(*ast.TypeSpec)
			docs[spec.Name.Name] = g.Doc.Text()
			if s, ok := spec.Type.(*ast.StructType); ok {
				structs[spec.Name.Name] = s
			}
		}
	}
	return structs, docs
}

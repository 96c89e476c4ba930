package page

import (
	"bytes"
	"os"
	"path"
	"regexp"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
)

const exercisesHead = `<!doctype html>
<!-- Written from docs/experiment/raft.md by: go test -C test/page -run RaftExercises -update . -->
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Watch the monitors' Raft</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="rules.css">

<main>
`

// manualLink matches a link to another page of the manual.
var manualLink = regexp.MustCompile(`\[([^\]]+)\]\(([\w./-]+\.md)[^)]*\)`)

// TestRaftExercises generates the page that the lesson on Raft links to, because the static site has no manual.
func TestRaftExercises(t *testing.T) {
	const file = "../../internal/web/ui/static/raft.html"
	source, err := os.ReadFile("../../docs/experiment/raft.md")
	if err != nil {
		t.Fatal(err)
	}
	markdown := manualLink.ReplaceAllStringFunc(string(source), func(link string) string {
		m := manualLink.FindStringSubmatch(link)
		return m[1] + " (`" + path.Join("docs/experiment", m[2]) + "`)"
	})
	want := bytes.NewBufferString(exercisesHead)
	if err := goldmark.New(goldmark.WithExtensions(extension.Table)).Convert([]byte(markdown), want); err != nil {
		t.Fatal(err)
	}
	want.WriteString("</main>\n")
	if *update {
		if err := os.WriteFile(file, want.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Fatalf("%s differs from the manual (%v): run go test -C test/page -run RaftExercises -update .", file, err)
	}
}

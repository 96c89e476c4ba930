package page

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/script"
)

var (
	markedTerm = regexp.MustCompile(`\[\[(?:[\w ]+\|)?([\w ]+)\]\]`) // as in static/terms.js
	boldTerm   = regexp.MustCompile(`\*\*([^*]+)\*\*`)
	link       = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
	tableRow   = regexp.MustCompile(`^\| (.+) \| (.+) \|$`)
)

// TestGlossary generates the definitions of the terms that the lessons mark, from the manual's glossary.
func TestGlossary(t *testing.T) {
	t.Parallel()
	const file = "static/glossary.js"
	markdown, err := os.ReadFile("../../docs/reference/glossary.md")
	if err != nil {
		t.Fatal(err)
	}
	defined := definitions(string(markdown))
	want := "// Definitions from docs/reference/glossary.md. Written by: go test ./pkg/page -run Glossary -update\n\n" +
		"/** @type {Record<string, string>} */\nexport const glossary = {\n"
	for _, term := range markedTerms(t) {
		if defined[term] == "" {
			t.Fatalf("a lesson marks the term %q: add it to docs/reference/glossary.md", term)
		}
		want += fmt.Sprintf("  %q: %q,\n", term, defined[term])
	}
	want += "}\n"
	if *script.Update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Fatalf("%s differs from the glossary (%v): run go test ./pkg/page -run Glossary -update", file, err)
	}
}

// markedTerms returns the terms that the web UI's scripts mark, sorted.
func markedTerms(t *testing.T) []string {
	names, err := fs.Glob(Files(), "*.js")
	if err != nil {
		t.Fatal(err)
	}
	terms := make(map[string]bool)
	for _, name := range names {
		source, err := fs.ReadFile(Files(), name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(source), "progress.js').Guide") { // elsewhere, the brackets are nested arrays
			continue
		}
		for _, m := range markedTerm.FindAllSubmatch(source, -1) {
			terms[string(m[1])] = true
		}
	}
	return slices.Sorted(maps.Keys(terms))
}

// definitions returns, for each term of a glossary, the first sentence in which it is bold, or else its row of a table.
func definitions(markdown string) map[string]string {
	defined := make(map[string]string)
	plain := strings.NewReplacer("**", "", "`", "")
	define := func(term, sentence string) {
		if defined[term] == "" {
			defined[term] = strings.TrimSuffix(plain.Replace(link.ReplaceAllString(sentence, "$1")), ".") + "."
		}
	}
	for line := range strings.SplitSeq(strings.ReplaceAll(markdown, "\n  ", " "), "\n") {
		if row := tableRow.FindStringSubmatch(line); row != nil {
			for term := range strings.SplitSeq(row[1], ", ") {
				define(term, row[1]+": "+row[2])
			}
		}
		for sentence := range strings.SplitSeq(strings.TrimPrefix(line, "- "), ". ") {
			for _, bold := range boldTerm.FindAllStringSubmatch(sentence, -1) {
				define(bold[1], sentence)
			}
		}
	}
	return defined
}

func TestDefinitions(t *testing.T) {
	t.Parallel()
	got := definitions("- **up**, **down**: a [state](a.md) of\n  `osd.3`. It may be **out**.\n\n| up, clean | whole |\n")
	want := map[string]string{
		"up": "up, down: a state of osd.3.", "down": "up, down: a state of osd.3.", "out": "It may be out.", "clean": "up, clean: whole.",
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

package ui

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/script"
)

var (
	markedTerm = regexp.MustCompile(`\[\[(?:[\w ]+\|)?([\w ]+)\]\]`) // as in static/lessons/terms.js
	boldTerm   = regexp.MustCompile(`\*\*([^*]+)\*\*`)
	link       = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
	tableRow   = regexp.MustCompile(`^\| (.+) \| (.+) \|$`)
	jargon     = regexp.MustCompile(`\b(\w+_\w+|[A-Z]{2,}\w*)\b`)      // an identifier or an acronym
	hasProse   = regexp.MustCompile(`\)\.Story\}|terms\.js'|closing:`) // a script with a lesson's text
)

// TestGlossary generates the definitions of the terms that the lessons mark, from the manual's glossary.
func TestGlossary(t *testing.T) {
	t.Parallel()
	const file = "static/lessons/glossary.js"
	markdown, err := os.ReadFile("../../../docs/reference/glossary.md")
	if err != nil {
		t.Fatal(err)
	}
	defined := definitions(string(markdown))
	want := "// Definitions from docs/reference/glossary.md. Written by: go test ./internal/web/ui -run Glossary -update\n\n" +
		"/** @type {Record<string, string>} */\nexport const glossary = {\n"
	taught := markedTerms(t)
	for _, term := range taught {
		if defined[term] == "" {
			t.Fatalf("a lesson marks the term %q: add it to docs/reference/glossary.md", term)
		}
		want += fmt.Sprintf("  %q: %q,\n", term, withMarks(term, defined))
	}
	for _, flaw := range flaws(taught, defined) {
		t.Errorf("docs/reference/glossary.md: %s", flaw)
	}
	want += "}\n"
	if *script.Update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Fatalf("%s differs from the glossary (%v): run go test ./internal/web/ui -run Glossary -update", file, err)
	}
}

// markedTerms returns the terms that the web UI's scripts mark, sorted.
func markedTerms(t *testing.T) []string {
	var names []string
	err := fs.WalkDir(Files(), ".", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".js") {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	terms := make(map[string]bool)
	for _, name := range names {
		source, err := fs.ReadFile(Files(), name)
		if err != nil {
			t.Fatal(err)
		}
		if !hasProse.Match(source) { // elsewhere, the brackets are nested arrays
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
		if row := tableRow.FindStringSubmatch(line); row != nil && row[2] != "meaning" { // not the header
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

// withMarks returns a term's definition, with the other terms of the glossary marked in it.
func withMarks(term string, defined map[string]string) string {
	terms := slices.SortedFunc(maps.Keys(defined), func(a, b string) int { return len(b) - len(a) }) // "PG log" before "PG"
	terms = slices.DeleteFunc(terms, func(other string) bool { return other == "in" })               // also a preposition
	for i := range terms {
		terms[i] = regexp.QuoteMeta(terms[i])
	}
	anyTerm := regexp.MustCompile(`\b(` + strings.Join(terms, "|") + `)s?\b`)
	heading, body, _ := strings.Cut(defined[term], ": ")
	return heading + ": " + anyTerm.ReplaceAllStringFunc(body, func(words string) string {
		other := anyTerm.FindStringSubmatch(words)[1]
		if other == words {
			return "[[" + other + "]]"
		}
		return "[[" + words + "|" + other + "]]"
	})
}

// flaws returns what would keep a student from understanding the definitions of the terms that the lessons teach. A
// definition may use only terms that are taught too, and must not depend on itself.
func flaws(taught []string, defined map[string]string) []string {
	var found []string
	uses := make(map[string][]string)
	for _, term := range taught {
		if !strings.Contains(defined[term], ": ") {
			found = append(found, fmt.Sprintf("%q needs an entry of its own", term))
			continue
		}
		_, body, _ := strings.Cut(withMarks(term, defined), ": ")
		for _, m := range markedTerm.FindAllStringSubmatch(body, -1) {
			uses[term] = append(uses[term], m[1])
		}
		unmarked := jargon.FindAllString(markedTerm.ReplaceAllString(body, ""), -1)
		for _, word := range slices.Concat(uses[term], unmarked) {
			if !slices.Contains(taught, word) {
				found = append(found, fmt.Sprintf("the definition of %q uses %q, which no lesson defines", term, word))
			}
		}
	}
	for _, term := range taught {
		needs := slices.Clone(uses[term])
		for i := 0; i < len(needs); i++ {
			for _, next := range uses[needs[i]] {
				if !slices.Contains(needs, next) {
					needs = append(needs, next)
				}
			}
		}
		if slices.Contains(needs, term) {
			found = append(found, fmt.Sprintf("the definition of %q is circular", term))
		}
	}
	return found
}

func TestFlaws(t *testing.T) {
	t.Parallel()
	defined := definitions(`- **PG**: some objects.
- **PG log**: the changes in a PG.
- **up set**: where a PG should be.
- **clean**: whole on the up set.
- **peered**: below min_size.
- **shard**: a part made by coding. It may be **parity**.
- **coding**: making shards.
- **trim**: shorten PG logs.`)
	if got, want := withMarks("trim", defined), "trim: shorten [[PG logs|PG log]]."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	got := flaws([]string{"PG", "PG log", "trim", "clean", "peered", "parity", "shard", "coding"}, defined)
	want := []string{
		`the definition of "clean" uses "up set", which no lesson defines`,
		`the definition of "peered" uses "min_size", which no lesson defines`,
		`"parity" needs an entry of its own`,
		`the definition of "shard" is circular`,
		`the definition of "coding" is circular`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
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

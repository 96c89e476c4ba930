package manual

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"zeph/internal/learn/lessons"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/script"
	"zeph/internal/view/sequence"
	"zeph/internal/web/ui"
)

const (
	primerPage  = "docs/internals/primer.md"
	primerWords = 1500 // a student should finish the primer in one sitting
	primerRules = 15
)

var (
	essentialRule = regexp.MustCompile(`(?m)^ *\d+\. (\*\*.*(?:\n   .*)*)`)
	referenceLink = regexp.MustCompile(`\[(\d[^]]*)\]\(protocol\.md#(\d+)-`)
	ruleNumber    = regexp.MustCompile(`(\d+\.\d+)`)
	whyLesson     = regexp.MustCompile("`zeph learn why ([^`]+)`")
	viewLesson    = regexp.MustCompile("#lesson=([a-z-]+)")
	codeSpan      = regexp.MustCompile("`([^`]+)`")
)

// countWords counts only what has a letter or a digit, because the bars of tables and the bullets of lists are no prose.
func countWords(text string) (n int) {
	for word := range strings.FieldsSeq(text) {
		if strings.ContainsFunc(word, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			n++
		}
	}
	return n
}

func TestPrimerIsShort(t *testing.T) {
	if words := countWords(documents(t)[primerPage]); words > primerWords {
		t.Errorf("%s has %d words, and the limit is %d: leave the details to protocol.md", primerPage, words, primerWords)
	}
}

// TestPrimerRules checks that each rule of the primer cites the reference, and links to the section that has the rule.
func TestPrimerRules(t *testing.T) {
	texts := documents(t)
	known := matches(rule, texts["docs/internals/protocol.md"])
	rules := matches(essentialRule, texts[primerPage])
	if len(rules) != primerRules {
		t.Errorf("the primer has %d rules, want %d", len(rules), primerRules)
	}
	for i, text := range rules {
		links := referenceLink.FindAllStringSubmatch(text, -1)
		if len(links) == 0 {
			t.Errorf("rule %d does not link to the reference", i+1)
		}
		for _, m := range links {
			for _, number := range matches(ruleNumber, m[1]) {
				if !slices.Contains(known, number) || !strings.HasPrefix(number, m[2]+".") {
					t.Errorf("rule %d cites %s, which is not in section %s of the reference", i+1, number, m[2])
				}
			}
		}
	}
}

// TestPrimerLessons checks that the lessons that the primer names exist.
func TestPrimerLessons(t *testing.T) {
	primer := documents(t)[primerPage]
	all, err := lessons.Read(ui.Files())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range matches(whyLesson, primer) {
		if !slices.ContainsFunc(all, func(l lessons.Lesson) bool { return l.Name == name }) {
			t.Errorf("zeph learn why has no lesson %s", name)
		}
	}
	scenes := sources(t, "internal/web/ui/static/lessons", "pgscenes.js")
	for _, name := range matches(viewLesson, primer) {
		if !strings.Contains(scenes, "name: '"+name+"'") {
			t.Errorf("the PG view has no lesson %s", name)
		}
	}
}

// TestPrimerDiagrams draws the primer's diagrams from a run, and checks that the text below each quotes only labels
// that it has.
func TestPrimerDiagrams(t *testing.T) {
	t.Parallel()
	const file = "docs/internals/primer.yaml"
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse(file, text)
	if err != nil {
		t.Fatal(err)
	}
	primer := documents(t)[primerPage]
	for i, name := range []string{"write", "failover"} {
		e := &excerpt{Diagram: &sim.Diagram{Title: "A " + name}, write: i + 1, epochs: make(map[string]int)}
		if r := sim.Run(sim.Options{Seed: 15, Scenario: s, Trace: e}); !r.OK || e.err != nil {
			t.Fatal(r.Violations, e.err)
		}
		image := "docs/images/primer-" + name + ".svg"
		if *script.Update {
			if err := os.WriteFile(filepath.Join(root, image), e.SVG(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(filepath.Join(root, image)); err != nil || string(got) != string(e.SVG()) {
			t.Errorf("%s is out of date (%v): go test ./internal/test/manual -run Primer -update", image, err)
		}
		_, section, found := strings.Cut(primer, "\n## "+e.Title+"\n")
		if !found {
			t.Errorf("the primer has no section %q", e.Title)
		}
		section, _, _ = strings.Cut(section, "\n## ")
		drawn := string(e.Mermaid()) // has the same labels, without XML's escapes
		for _, label := range matches(codeSpan, section) {
			if !strings.Contains(drawn, label) {
				t.Errorf("the primer quotes %q, which is not in %s:\n%s", label, image, e.Text())
			}
		}
	}
}

// excerpt is a diagram of one write, from the client's request to its reply. Unlike the diagram of a PG, it includes
// the monitor's part in a failover, and omits the messages that the primer does not explain.
type excerpt struct {
	*sim.Diagram
	write int // which of the run's writes to draw, counted from 1

	acknowledged int            // writes that have completed so far
	isDrawing    bool           // the write is in flight
	epochs       map[string]int // by node: the newest map that it has fetched
	err          error
}

// traceEvent is a line of a trace.
type traceEvent struct {
	sequence.Event
	Epoch int // the sender's
}

// Write consumes one trace line.
func (e *excerpt) Write(line []byte) (int, error) {
	// The simulator's operator executes put steps. Call her Alice, as the lessons do.
	renamed := strings.ReplaceAll(string(line), "client.operator", "client.alice")
	var event traceEvent
	if err := json.Unmarshal([]byte(renamed), &event); err != nil {
		e.err = err
		return 0, err
	}
	isExplained := e.label(&event)
	isWrite, isReply := event.Type == "write", event.Event.Event == "reply"
	if isWrite && !isReply && e.acknowledged == e.write-1 {
		e.isDrawing = true
	}
	if e.isDrawing && isExplained {
		e.draw(&event.Event)
	}
	if isWrite && isReply {
		e.isDrawing = false
		e.acknowledged++
	}
	return len(line), nil
}

// label reports whether the primer explains an event, and gives a message the label that the primer uses.
func (e *excerpt) label(event *traceEvent) bool {
	switch kind := event.Event.Event; {
	case kind == "crash":
		return true
	case kind == "log":
		return event.Message == "pg state" || event.Message == "pg active"
	case event.Type == "failure":
		event.Summary = "failure report"
		return kind == "call"
	case event.Type == "up thru":
		event.Summary = "up_thru"
		return kind == "call"
	case event.Type == "pg notify":
		event.Summary = strings.TrimPrefix(event.Summary, "pg notify: ") // the longest label would widen all lanes
		return true
	case event.Type == "get maps" && kind == "reply":
		isNew := event.Epoch > e.epochs[event.Node]
		e.epochs[event.Node] = event.Epoch
		event.Summary = fmt.Sprintf("map, epoch %d", event.Epoch)
		return isNew && (event.Node == "client.alice" || strings.HasPrefix(event.Node, "osd."))
	}
	return slices.Contains([]string{
		"write", "sub-write", "pg query", "pg log", "pg activate", "pg activated", "pg pull", "pg push", "pg pushed",
	}, event.Type)
}

// draw adds an event to the diagram.
func (e *excerpt) draw(event *sequence.Event) {
	line, err := json.Marshal(event)
	if err == nil {
		_, err = e.Diagram.Write(line)
	}
	if err != nil {
		e.err = err
	}
}

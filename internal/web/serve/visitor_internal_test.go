package serve

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/view"
	"zeph/pkg/status"
)

func TestEveryCheckIsClassified(t *testing.T) {
	for _, code := range status.Codes {
		if slices.Contains(publicChecks, code) == (namelessSummaries[code] != "") {
			t.Errorf("%s: add it to namelessSummaries if its text can name an object, and otherwise to publicChecks", code)
		}
	}
}

func TestPrivateChecksLoseTheirText(t *testing.T) {
	const name = "payroll"
	for _, code := range []string{"OBJECT_UNFOUND", "PG_DAMAGED", "SLOW_OPS", "OF_A_NEWER_MONITOR"} {
		reported := &status.Status{Known: true, Health: status.Health{Status: status.Err, Checks: []status.Check{{
			Code: code, Severity: status.Err, Summary: name, Detail: []string{name}, Why: name, Next: []string{name, name},
			Remedies: []status.Remedy{{InLab: name}}, Commands: []status.Command{{Text: name}},
		}}}}
		frame := view.Frame{Status: reported, Tree: &status.OSDTree{}, PGs: &status.PGList{}, Use: &status.OSDDF{}}
		judge(&frame)
		f := newFeed()
		if err := f.add(frame, redact(frame, reported), time.Now()); err != nil {
			t.Fatal(err)
		}
		for _, who := range []role{visitor, owner} {
			text, err := f.current(who)
			if err != nil || strings.Contains(string(text), name) != (who == owner) || !strings.Contains(string(text), code) {
				t.Errorf("%s for role %d: %s: %v", code, who, text, err)
			}
		}
	}
}

func TestVisitorsSeeNoUploads(t *testing.T) {
	f := newFeed()
	a := &actions{feed: f, with: newCollector(Config{}, f)}
	a.tellOwner("put payroll")
	for who, want := range map[role]int{visitor: 0, owner: 1} {
		var frame view.Frame
		text, _ := f.current(who)
		if err := json.Unmarshal(text, &frame); err != nil || len(frame.Log) != want {
			t.Errorf("role %d sees %s: %v", who, text, err)
		}
	}
}

func TestVisitorsCannotLockTheOwnerOut(t *testing.T) {
	f := newFeed()
	for range maxPages {
		f.open(0, visitor)
	}
	if _, ok := f.open(0, visitor); ok {
		t.Error("there is room for another visitor")
	}
	if _, ok := f.open(0, owner); !ok {
		t.Error("there is no room for the owner")
	}
}

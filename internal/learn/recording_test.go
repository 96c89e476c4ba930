package learn

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// TestStory grades a faulty solution and then a correct one, and saves both results. Only the faulty solution produces
// a StoryFile, the HTML replay of the failing run.
func TestStory(t *testing.T) {
	t.Parallel()
	s := &scenario.Scenario{OSDs: 3, Seconds: 3, Steps: []scenario.Step{{At: time.Second, Do: "kill", OSD: []string{"1"}}}}
	s.Fill()
	c := Claim{Text: "no gap over 100ms", Result: DoesNotHold, Why: "There was a gap."}
	r := sim.Run(sim.Options{Seed: 1, Scenario: s})
	c.tell(r, s, retell(r))
	dir := t.TempDir()
	story := filepath.Join(dir, StoryFile)
	g := &Grade{Lab: labs[0], Claims: []Claim{c}}
	if err := g.Save(dir); err != nil {
		t.Fatal(err)
	}
	html, err := os.ReadFile(story)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"does not hold with seed 1", "1.0 s: osd.1 dies.", "There was a gap.", `"open_ms":1000`, `"time_ms":3000`} {
		if !strings.Contains(string(html), want) {
			t.Errorf("%s lacks %q", StoryFile, want)
		}
	}
	g.Claims[0].Result = Holds
	if err := g.Save(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(story); err == nil {
		t.Errorf("%s is still there, although every claim holds", StoryFile)
	}
}

package sim

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestTutorial checks the two scenarios in docs/experiment/simulator.md. The first must be valid. The
// second must pass as written and, as documented, fail when a second host also loses contact with the OSD.
func TestTutorial(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/experiment/simulator.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page has %d scenarios", len(blocks))
	}
	if _, err := scenario.Parse("simulator.md", []byte(blocks[0][1])); err != nil {
		t.Error(err)
	}
	quarrel := func(text string) *Report {
		s, err := scenario.Parse("simulator.md", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return Run(Options{Seed: 1, Scenario: s})
	}
	if r := quarrel(blocks[1][1]); !r.OK {
		t.Errorf("%v", r.Violations)
	}
	if r := quarrel(strings.Replace(blocks[1][1], "from: osd.2", "from: [osd.2, osd.3]", 1)); r.OK {
		t.Error("the scenario also passes when two hosts miss the OSD")
	}
}

// TestScenarios runs the shipped scenarios, whose expectations must all hold.
func TestScenarios(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates every shipped scenario")
	for _, name := range scenario.Shipped() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text, err := scenario.Text(name)
			if err != nil {
				t.Fatal(err)
			}
			s, err := scenario.Parse(name+".yaml", text)
			if err != nil {
				t.Fatal(err)
			}
			r := Run(Options{Seed: 1, Scenario: s})
			for _, v := range r.Violations {
				t.Errorf("at %v: %s: %s", v.At, v.What, v.Text)
			}
			var story strings.Builder
			for _, l := range r.Story {
				fmt.Fprintf(&story, "%8.2f s  %-6s  %s\n", l.At.Seconds(), l.Who, l.Text)
			}
			if t.Failed() || testing.Verbose() {
				t.Logf("available %d ‰, gap %v, healed %v, %+v, replay: zeph sim run --seed 1 --scenario %s\n%s", r.Available, r.Gap, r.Healing, r.Counts, name, story.String())
			}
		})
	}
}

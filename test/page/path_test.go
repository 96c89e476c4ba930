package page

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
)

// teaches lists the terms of the glossary that each lesson of the path introduces. It is not derived from the lessons,
// because then any use of a term would count as teaching it.
var teaches = map[string][]string{
	"first-object":         {"client", "object", "host", "OSD", "PG", "CRUSH", "primary", "replica", "monitor", "down"},
	"asymmetric-partition": {"heartbeat", "partition", "grace", "osdmap", "epoch"},
	"lose-an-osd":          {"degraded", "out", "recovery", "clean"},
	"rack-loss":            {"rack", "pool", "failure domain"},
	"kill-two-of-three":    {"min_size", "peered"},
	"one-pg":               {"peering"},
	"stale-reader":         {"lease", "laggy", "stale read"},
	"elect-a-leader":       {"quorum"},
	"one-erasure-pg":       {"erasure coding", "shard", "parity"},
}

// everydayWords count as terms only where they are marked.
var everydayWords = []string{"out"}

// pathLesson is the wording of a lesson of the path.
type pathLesson struct {
	Name, Goal, Closing string
	Captions            string   // their source code
	Predictions         []string // "asks" or "answers", for the chapters that do
	Marked              []string // the terms that the captions mark
	Implied             []string // the terms in their definitions, and in the closing
}

// readPath is a JavaScript expression for a list of pathLesson.
const readPath = `(async () => {
	const { arrange } = await import('./lessons/course.js')
	const { glossary } = await import('./lessons/glossary.js')
	const { stories } = await import('./lessons/stories/pgstories.js')
	const { termsIn } = await import('./lessons/terms.js')
	return arrange([]).filter(lesson => lesson.number > 0).map(({ name, goal, closing }) => {
		const { chapters } = stories.find(story => story.name === name)
		const captions = chapters.map(c => c.text).join()
		const marked = termsIn(captions)
		const implied = termsIn([closing, ...marked.map(term => glossary[term])].join())
		return { name, goal, closing, captions, marked, implied, predictions: chapters.flatMap(c => c.prediction ?? []) }
	})
})()`

// uses returns the terms that a lesson relies on, whether or not it marks them.
func (l pathLesson) uses() []string {
	used := slices.Concat(l.Marked, l.Implied)
	for _, term := range slices.Concat(slices.Collect(maps.Values(teaches))...) {
		isMentioned := regexp.MustCompile(`(?i)\b` + term + `s?\b`).MatchString(l.Goal + l.Captions + l.Closing)
		if isMentioned && !slices.Contains(everydayWords, term) {
			used = append(used, term)
		}
	}
	slices.Sort(used)
	return slices.Compact(used)
}

// pathFlaws lists where a lesson is incomplete, or uses a term that neither it nor an earlier lesson teaches.
func pathFlaws(path []pathLesson) (flaws []string) {
	taught := make(map[string]bool)
	for _, l := range path {
		if l.Goal == "" || l.Closing == "" {
			flaws = append(flaws, l.Name+" has no goal or no closing sentence")
		}
		if !slices.Equal(l.Predictions, []string{"asks", "answers"}) {
			flaws = append(flaws, l.Name+" settles no prediction")
		}
		for _, term := range teaches[l.Name] {
			taught[term] = true
			if !slices.Contains(l.Marked, term) {
				flaws = append(flaws, fmt.Sprintf("%s never offers the definition of %s", l.Name, term))
			}
		}
		for _, term := range l.uses() {
			if !taught[term] {
				flaws = append(flaws, fmt.Sprintf("%s uses %s before it is taught", l.Name, term))
			}
		}
	}
	return flaws
}

// TestPath checks the lessons of the path, and then that the check notices terms that come too early.
func TestPath(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.open(serveSimulator(t).URL)
	path := nonEmpty(t, eval[[]pathLesson](p, readPath))
	if flaws := pathFlaws(path); len(flaws) > 0 {
		t.Fatalf("%q", flaws)
	}

	path[0].Marked = append(path[0].Marked, "peering")
	path[1].Captions += " Leases expire."
	want := []string{"first-object uses peering before it is taught", "one-write uses lease before it is taught"}
	if got := pathFlaws(path); !slices.Equal(got, want) {
		t.Errorf("with two planted flaws, the check finds %q", got)
	}
}

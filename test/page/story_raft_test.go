package page

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// openBoard opens a lesson whose story has a board in place of the stage, on a phone. It turns off painting and
// animations, which would take most of the time.
func openBoard(t *testing.T, lesson string) *tab {
	t.Helper()
	p := newTab(t, 390, 844)
	p.open(serveSimulator(t).URL + "#lesson=" + lesson)
	p.atChapter("1 of ")
	p.takeView()
	eval[any](p, `document.body.style.opacity = 0; window.matchMedia = () => ({ matches: true }); null`)
	return p
}

// checkBoard checks that the stop that is shown fits the screen, and is accessible.
func (p *tab) checkBoard() {
	p.t.Helper()
	eval[any](p, `document.body.style.opacity = 1; null`)
	if eval[bool](p, `[document.documentElement, document.querySelector('.pg-scene')].some(e => e.scrollWidth > e.clientWidth)`) {
		p.t.Error("the story is wider than the screen")
	}
	p.checkAccessibility("a story's board")
}

// checkPictures compares each chapter's picture with a pattern.
func checkPictures(t *testing.T, chapters []told, patterns []string) {
	t.Helper()
	if len(chapters) != len(patterns) {
		t.Fatalf("the story has %d chapters, want %d", len(chapters), len(patterns))
	}
	broken := regexp.MustCompile(`undefined|NaN`)
	for i, c := range chapters {
		if !regexp.MustCompile(patterns[i]).MatchString(c.Picture) || broken.MatchString(c.Text+c.Picture) {
			t.Errorf("chapter %d: %q shows %q, want %s", i+1, c.Text, c.Picture, patterns[i])
		}
	}
}

// TestStoryOfRaft checks that the recording shows what the captions say. It must pass with every new recording.
func TestStoryOfRaft(t *testing.T) {
	p := openBoard(t, "elect-a-leader")
	cast := eval[struct{ Old, Heir, Voter string }](p, `import('./lessons/raftframes.js').then(m => m.facts)`)
	roles := strings.NewReplacer(cast.Old, "OLD", cast.Heir, "HEIR", cast.Voter, "VOTER")
	chapters := eval[[]told](p, tellAll)
	for i := range chapters {
		chapters[i].Picture = roles.Replace(chapters[i].Picture)
	}
	checkPictures(t, chapters, []string{
		`Recorded .* hashicorp/raft.*OLD: leader`,
		`osd.2 out( –)* stored( –)* \d.*OLD sends entry.*1 of 3`,
		`osd.2 out [a-z ]*–.*has stored entry \d+; OLD commits.*2 of 3`,
		`osd.2 out( committed){3}(.*learns from OLD){2}.*3 of 3`,
		`OLD: dead`,
		`majority needs 2 ✓ VOTER ✕ HEIR ✕ OLD.*VOTER: candidate in term \d+;.*VOTER times out.*HEIR refuses.*still follows OLD.*1 of 3`,
		`HEIR: candidate in term \d+→\d+.*HEIR times out.*VOTER grants HEIR its pre-vote.*2 of 3`,
		`HEIR: leader.*VOTER grants HEIR its vote.*2 of 3`,
		`osd.2 in [a-z ]*–.*OLD: dead.*HEIR commits.*2 of 3`,
		`osd.2 in [a-z ]*–.*OLD: follower in term \d+→\d+.*OLD follows HEIR`,
		`osd.2 in( committed){3}.*HEIR sends entry \d+ to OLD.*3 of 3`,
		`Two exercises`,
	})
	p.checkBoard()
	p.do(chromedp.Navigate(eval[string](p, `document.querySelector('#raft-exercises').href`)))
	p.says("main", "Exercise 1[^]*Exercise 2")
}

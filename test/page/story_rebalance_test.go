package page

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestStoryOfRebalancing checks the story's pictures, its numbers, and the commands that it ends with.
func TestStoryOfRebalancing(t *testing.T) {
	p := openBoard(t, "add-a-host")
	// With the first of these seeds, an unusually large part of the data moves.
	for seed := 5; seed < 5+max(1, *storySeeds); seed++ {
		t.Logf("seed %d", seed)
		p.retell("add-a-host", seed, 3)
		chapters := eval[[]told](p, tellAll)
		checkPictures(t, chapters, []string{
			`h3 will join`,
			`h3 new.* to osd.[67], 0% copied, old one kept`,
			`4 complete replicas; osd.\d to osd.[67], 100% copied, old one kept`,
			`3 complete replicas; osd.\d to osd.[67], 100% copied, old one deleted`,
			`data moves for.*so far: acknowledged; Fewest complete replicas of any PG: 3 for [^,]*$`,
			`least possible \d+%.*CRUSH, this run \d+%`,
			`hash mod N \d+%`,
			`if it died.*: 2 complete replicas`,
			`h3 draining.*osd.[67] to osd.[0-5], \d+% copied, old one kept`,
			`h3 empty.*\(lesson 4\) [1-9]\d* of.*during the drain 0 of`,
			`On real containers.*PGs per OSD with h3, by CRUSH alone( \d osd.\d){8}`,
		})
		if !regexp.MustCompile(`acknowledged [1-9]\d* writes`).MatchString(chapters[4].Text) {
			t.Errorf("the client does not keep writing: %s", chapters[4].Text)
		}
		if eval[bool](p, `view.page.history.moments.some(m => m.pgs.some(pg => /degraded|undersized/.test(pg.state)))`) {
			t.Error("the cluster has reported a PG that is short of a replica")
		}
		checkCosts(p, chapters[6].Picture)
		checkSideMoves(t, chapters[5])
		checkAnswer(t, chapters[5])
	}
	checkCommands(p)
	p.checkBoard()
}

// checkAnswer compares the answer to the prediction with the number above it.
func checkAnswer(t *testing.T, chapter told) {
	t.Helper()
	var moved int
	if _, err := fmt.Sscanf(chapter.Text, "%d%% of the data has moved", &moved); err != nil {
		t.Fatalf("%q: %v", chapter.Text, err)
	}
	want := "Some, but less than half."
	if moved >= 50 {
		want = "Half or more."
	}
	if !strings.HasSuffix(chapter.Answer, want) {
		t.Errorf("%d%% has moved, but the story says %q", moved, chapter.Answer)
	}
}

// checkSideMoves checks that the caption counts the picture's moves between old OSDs, and that each of them stays on its
// host, as the caption's explanation requires.
func checkSideMoves(t *testing.T, chapter told) {
	t.Helper()
	moves := regexp.MustCompile(`osd.([0-5]) to osd.([0-5])`).FindAllStringSubmatch(chapter.Picture, -1)
	if want := fmt.Sprintf("have %d move", len(moves)); !strings.Contains(chapter.Text, want) {
		t.Errorf("%q does not explain the moves %q", chapter.Text, moves)
	}
	hostOf := func(id string) byte { return (id[0] - '0') % 3 }
	for _, move := range nonEmpty(t, moves) {
		if hostOf(move[1]) != hostOf(move[2]) {
			t.Errorf("the move from %s changes hosts", move[0])
		}
	}
}

// checkCosts computes the story's three numbers from each object's placement, whereas the story looks at the disks.
func checkCosts(p *tab, picture string) {
	p.t.Helper()
	objects := eval[[]struct {
		Hash          int64
		Before, After []string
	}](p, `(m => m.places.map(({ hash, pg }) => ({ hash, before: m.start.up[pg], after: m.beforeStep.up[pg] })))(view.teller.moment)`)
	six, eight := []int{0, 1, 2, 3, 4, 5}, []int{0, 1, 2, 6, 3, 4, 5, 7} // neighbors are on different hosts
	var least, crush, modulo int
	gains := make(map[string]int)
	for _, o := range nonEmpty(p.t, objects) {
		old := []int{six[o.Hash%6], six[(o.Hash+1)%6], six[(o.Hash+2)%6]}
		for i, osd := range o.After {
			gains[osd]++
			gains[o.Before[i]]--
			if !slices.Contains(o.Before, osd) {
				crush++
			}
			if !slices.Contains(old, eight[(o.Hash+int64(i))%8]) {
				modulo++
			}
		}
	}
	for _, gain := range gains {
		least += max(0, gain)
	}
	all := 3 * len(objects)
	want := fmt.Sprintf(`possible \S+ %d of %d CRUSH, this run \S+ %d of %[2]d hash mod N \S+ %[4]d of %[2]d`, least, all, crush, modulo)
	if !regexp.MustCompile(want).MatchString(picture) {
		p.t.Errorf("the picture has %q, want %s", picture, want)
	}
	p.t.Logf("of %d replicas, CRUSH moves %d, hash mod N %d, and the least possible is %d", all, crush, modulo, least)
	if crush >= all/2 || modulo <= all/2 {
		p.t.Error("these numbers contradict the captions")
	}
}

// checkCommands compares the commands on the screen with the commands in three sections of the README.
func checkCommands(p *tab) {
	p.t.Helper()
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		p.t.Fatal(err)
	}
	var want []string
	for _, heading := range []string{"Start a cluster", "Put and get", "Add a host, and remove it"} {
		_, rest, found := strings.Cut(string(readme), "\n## "+heading+"\n")
		if !found {
			p.t.Fatalf("the README has no section %q", heading)
		}
		section, _, _ := strings.Cut(rest, "\n## ")
		for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(section, -1) {
			want = append(want, block[1])
		}
	}
	got := eval[[]string](p, `matching('.pg-commands pre').map(block => block.innerText)`)
	if !slices.Equal(got, want) {
		p.t.Errorf("pgpicture-rebalance.js has the commands\n%q\nbut the README has\n%q", got, want)
	}
}

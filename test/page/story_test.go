package page

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

var storySeeds = flag.Int("story-seeds", 0, "tell each story with this many seeds, instead of one or three")

// seedsFor returns how many seeds a story is told with. Those about logs depend on the order of single messages, so they
// get more.
func seedsFor(lesson string) int {
	if *storySeeds > 0 {
		return *storySeeds
	}
	if slices.Contains([]string{"one-write", "one-pg", "one-erasure-pg"}, lesson) {
		return 3
	}
	return 1
}

// atChapter waits until a story waits at a chapter, which is given as in "3 of 12".
func (p *tab) atChapter(position string) {
	p.t.Helper()
	p.says(".pg-story.waiting .pg-chapter", `\b`+position)
}

// TestStoryOfFailover reads the story as a student would, with a reload on the way, and then takes the controls.
func TestStoryOfFailover(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-pg")
	osds := p.osdsOfPG()
	p.atChapter("1 of 12")
	if eval[bool](p, `!!document.querySelector('#pg-write, #pg-play, .pg-history')`) {
		t.Error("the story shows the controls, or the list of messages")
	}
	p.click("#story-continue")
	p.atChapter("2 of 12")
	p.checkAccessibility("messages with values")
	p.press(kb.ArrowRight)
	p.atChapter("3 of 12")
	p.press(kb.ArrowRight) // it must not pass the prediction
	p.picture("prediction")
	p.checkAccessibility("a prediction")
	p.tap("Back")
	p.atChapter("2 of 12")
	p.click("#story-continue")
	p.atChapter("3 of 12")
	p.enter(".pg-story .options button:nth-child(2)")
	p.atChapter("4 of 12")
	p.click("#story-back")
	p.atChapter("3 of 12")
	for chapter := 4; chapter <= 7; chapter++ {
		p.click("#story-continue")
		p.atChapter(fmt.Sprint(chapter, " of 12"))
	}

	before := p.text("#pgview")
	p.do(chromedp.Reload())
	p.atChapter("7 of 12")
	p.takeView()
	if after := p.text("#pgview"); after != before {
		t.Errorf("after a reload, the view shows\n%s\nwant\n%s", after, before)
	}
	p.says(".pg-story", osds[2]+"’s log wins[^]*You predicted: It will be undone. The answer: Both will keep it")
	p.wait(`document.querySelector('[data-log="` + osds[2] + `"] .told .pg-entry') && document.querySelector('.pg-message.told[title=log]')`)
	p.click("#story-messages")
	p.says(".pg-history .told", "^log")
	p.picture("wins")

	for chapter := 8; chapter <= 12; chapter++ {
		p.click("#story-continue")
		p.atChapter(fmt.Sprint(chapter, " of 12"))
	}
	p.click("#story-continue")
	p.tap("Take the controls")
	p.says(".pg-caption", "Your turn")
	p.click("#pg-read")
	p.rests("returns x = B")
}

// told is what a chapter says, and the state of the run at its stop.
type told struct {
	Text     string
	Answer   string // to the prediction, if the chapter settles it
	US       int64
	Logs     string
	Picture  string   // the words on the stage and in the figure, with those for screen readers
	Messages []string // the highlighted ones
	Cuts     int      // how many links are drawn as partitioned
	Wants    bool     // whether the chapter is about any messages
	IsStill  bool     // whether it only points out more about the previous chapter's moment
}

// tellAll is JavaScript that goes through the rest of a story, and returns a list of told.
const tellAll = `(async () => {
	const { teller } = view
	const all = []
	for (;;) {
		` + checkStage + `
		if (view.notice) throw new Error(view.notice)
		if (!document.activeElement.matches('#story-continue, .options, #story-name')) throw new Error('the focus is lost')
		const scene = document.querySelector('.pg-scene')
		const labels = [...scene.querySelectorAll('[role=img]')].map(e => e.ariaLabel)
		const reasons = teller.told.messages.flatMap(m => m.fields?.find(f => f.name === 'reason')?.value ?? [])
		all.push({
			picture: [scene.innerText, ...labels, ...reasons].join('; ').replace(/\s+/g, ' '),
			cuts: scene.querySelectorAll('.pg-barrier.cut').length,
			answer: document.querySelector('.answer')?.innerText ?? '',
			isStill: !teller.chapter.until && !teller.chapter.lingers,
			text: document.querySelector('.pg-text').innerText, us: view.us, logs: ` + logs + `,
			messages: [...document.querySelectorAll('.pg-message.told, .pg-parcel')].map(m => m.ariaLabel ?? 'parcel'), wants: !!teller.chapter.messages,
		})
		if (teller.isLast) return all
		await (teller.isAsking ? teller.predict(0) : teller.proceed())
	}
})()`

// storyFacts has, for some chapters of each story, a pattern for the logs and the highlighted messages that make its
// text true.
var storyFacts = map[string]map[int]string{
	"lose-an-osd": {5: `(parcel.*){3}`},
	"one-write": {
		4: `^A pending\|\| `,
		5: `^A durable\|A durable\| .*stored`,
		7: `^A durable\|A durable\|A durable .*ack .*arrived`,
	},
	"one-pg": {
		3:  `^A durable,B durable\|A durable\|A durable,B durable sub-write [^,]*$`,
		5:  `failure report .*failure report`,
		8:  `\|A durable,B missing\|`,
		10: `^(A durable,B durable\|?){3} resend .*ack `,
		11: `^(A durable,B durable\|?){3} sub-write ignored .*, discarded$`,
		12: `^(A durable,B durable\|?){3} `,
	},
	"one-erasure-pg": {
		4: `sub-read .*shard `,
		6: `^(x durable,x durable\|){2}x durable\|x durable $`,
		7: `^(x durable,x divergent\|){2}x durable\|x durable `,
		8: `^x durable,x divergent(\|x durable,x durable){3} resend `,
		9: `sub-read .*shard .*value .*arrived`,
	},
}

// pictureFacts has, for some chapters of each lesson, a pattern for what a student must see without reading the caption.
var pictureFacts = map[string]map[int]string{
	"first-object": {
		2: `name greeting hash 3852375133 ÷ 8 leaves 5 .* OSDs \?`,
		4: `wrote Hello ✓(.* (primary|replica) greeting){3}`,
		8: `read Hello ✓.* down greeting`,
	},
	"one-write": {
		3: `ZeroMQ frame client: DEALER.*ROUTER.*2 bytes 00 .*128 bytes 5a Z 45 E 50 P 48 H .*1 byte 41 A`,
		7: `wrote A ✓(.*x = A){3}`,
	},
	"asymmetric-partition": {
		3: `(grace \d\.\d s.*){2}In truth: alive, but cut off.*The monitors say: up`,
		4: `(grace is over.*){2}(no reply, then report.*){2}silent; silent$`,
		5: `In truth: alive, but cut off.*The monitors say: down`,
		7: `In truth: dead.*The monitors say: down.*connection refused; connection refused$`,
	},
	"lose-an-osd": {
		3: `^[^%]*(✕ missing[^%]*){4}$`,
		4: `(and [1-9] new.*){4}`,
		6: `^[^%✕]*(100%[^%✕]*){4,}$`,
	},
	"rack-loss": {
		1: `(rack r\d: osd.\d, osd.\d; ){3}(host h\d: osd.\d; ){6}`,
		5: `is off.*per rack.*write v2 ✓.*per host.*write v2 waits.*2 of 3 are working.*1 of 3 are working`,
		6: `(mail v2.*){3}(write v2 ✓.*){2}`,
	},
	"kill-two-of-three": {
		3: `x = B.*x = B.*x = A, old.*write B ✓`,
		6: `primary x = B.*min_size 2.*read waits… write C waits…`,
		7: `x = C.*x = C.*read [BC] ✓ write C ✓`,
	},
	"one-pg": {
		4:  `; connection refused$`,
		5:  `silent; connection refused$`,
		11: `ignored.*sent it in epoch \d+ ✕.*primary in epoch \d+ ✓`,
	},
	"stale-reader": {
		4: `cut off.*primary x = A lease 0\.[1-3] s`,
		5: `primary x = A no lease`,
		8: `reader reading….*primary\? x = A, old no lease.*primary x = B lease.* waits`,
		9: `reader read B ✓.*has seen A, then B`,
	},
	"flapping-osd": {
		3: `peering: 2 .*copied: 0 `,
		4: `down x = A, old.*peering: 3 .*copied: 0 .*write B ✓`,
		5: `(x = B.*){3}peering: 4 .*copied: 1 `,
	},
	"erasure-coding": {
		2: `write ✓ read ✓.*5 of 6 are working; needs 5`,
		3: `4 of 6 are working; needs 4; 4 of 6 are working; needs 5`,
		4: `write ✓ read ✓ read ✓(; 4 of 6 are working; needs 4){2}`,
		5: `read waits….*3 of 6 are working; needs 4`,
		6: `write ✓( read ✓){3}; 6 of 6`,
	},
	"lost-quorum": {
		3: `no quorum.*write B ✓ read B ✓`,
		4: `connected client.*served ✓.*new client.*no quorum.*would wait`,
		6: `no quorum.*dead osdmap: up.*is down cannot commit.*write C waits`,
		8: `2 of 3 monitors.*is down epoch \d+ ✓.*write C ✓`,
	},
	"one-erasure-pg": {
		3: `(of write 1.*){4}cut into two halves`,
		4: `put together from shard 1 and shard 2`,
		9: `put together from shard 2 and shard \dp`,
	},
}

// TestStoriesFindTheirStops tells each story. With other seeds and timeouts, the stops come at other
// times, but must show the same things.
func TestStoriesFindTheirStops(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL)
	p.hurry()
	lessons := slices.Sorted(maps.Keys(pictureFacts))
	checkAllStoriesAreTold(p, lessons)
	for _, lesson := range lessons {
		ends := make(map[int64]bool)
		for seed := 1; seed <= seedsFor(lesson); seed++ {
			t.Logf("%s, seed %d", lesson, seed)
			p.retell(lesson, seed, 3-seed%2)
			chapters := eval[[]told](p, tellAll)
			checkChapters(t, lesson, seed, chapters)
			ends[chapters[len(chapters)-1].US] = true
			if lesson == "one-erasure-pg" && slices.ContainsFunc(chapters, func(c told) bool { return strings.Contains(c.Picture, "replica") }) {
				t.Errorf("seed %d: a shard is labeled as a replica", seed)
			}
		}
		if len(ends) < min(2, seedsFor(lesson)) {
			t.Errorf("%s: all runs end at the same time: %v", lesson, ends)
		}
	}
	if !eval[bool](p, `!!(stageHad.label && stageHad.line)`) {
		t.Error("checkStage has found no label or no line in any story: update its selectors")
	}
}

// hurry stops painting, and drawing the way from one stop to the next, which would take most of a story's time.
func (p *tab) hurry() {
	p.t.Helper()
	eval[any](p, `document.body.style.opacity = 0
		const media = matchMedia
		window.matchMedia = query => query.includes('reduced-motion') ? { matches: true } : media(query); null`)
}

// checkAllStoriesAreTold compares the web UI's stories with those that the tests have facts about.
func checkAllStoriesAreTold(p *tab, lessons []string) {
	p.t.Helper()
	withOwnTests := []string{"add-a-host", "elect-a-leader"}
	tested := slices.Sorted(slices.Values(slices.Concat(lessons, withOwnTests)))
	stories := eval[[]string](p, `import('./lessons/stories/pgstories.js').then(m => m.stories.map(story => story.name).sort())`)
	if !slices.Equal(tested, stories) {
		p.t.Errorf("the tests tell %q, but the stories are %q", tested, stories)
	}
	for lesson := range storyFacts {
		if !slices.Contains(lessons, lesson) {
			p.t.Errorf("storyFacts has facts about %s, which is not told", lesson)
		}
	}
}

// retell starts a story from its beginning, with a seed and a heartbeat grace of so many seconds.
func (p *tab) retell(lesson string, seed, grace int) {
	p.t.Helper()
	eval[any](p, fmt.Sprintf(`import('./lessons/saved.js').then(saved => {
		saved.forgetAll()
		const { source } = view.page
		const lesson = source.lesson().menu.lessons.find(lesson => lesson.name === %q)
		lesson.text = lesson.text.replace(/settings: {(osd_heartbeat_grace: .s, )?/, 'settings: {osd_heartbeat_grace: %ds, ')
		window.previous = document.querySelector('#pgview')
		source.visit(new URLSearchParams({ lesson: lesson.name, seed: %d }))
	})`, lesson, grace, seed))
	p.wait(`!previous?.isConnected`)
	p.atChapter("1 of ")
	p.takeView()
}

func checkChapters(t *testing.T, lesson string, seed int, chapters []told) {
	t.Helper()
	facts := storyFacts[lesson]
	withFacts := slices.AppendSeq(slices.Collect(maps.Keys(facts)), maps.Keys(pictureFacts[lesson]))
	if last := slices.Max(nonEmpty(t, withFacts)); last > len(chapters) {
		t.Errorf("%s has %d chapters, so the facts about chapter %d are not checked", lesson, len(chapters), last)
	}
	for i, c := range chapters {
		where := fmt.Sprintf("%s, seed %d, chapter %d", lesson, seed, i+1)
		if want := pictureFacts[lesson][i+1]; !regexp.MustCompile(want).MatchString(c.Picture) {
			t.Errorf("%s: the picture has %q, want %s", where, c.Picture, want)
		}
		if isFramed := strings.Contains(c.Picture, "; cut off: "); isFramed != (c.Cuts >= 2) {
			t.Errorf("%s: %d links are drawn as partitioned in %q", where, c.Cuts, c.Picture)
		}
		shown := c.Logs + " " + strings.Join(c.Messages, "; ")
		if !regexp.MustCompile(facts[i+1]).MatchString(shown) || (c.Wants && len(c.Messages) == 0) {
			t.Errorf("%s: %q shows %q, want %s", where, c.Text, shown, facts[i+1])
		}
		if strings.Contains(c.Text+c.Picture, "undefined") || (i > 0 && !c.IsStill && c.US <= chapters[i-1].US) {
			t.Errorf("%s: %q at %d µs", where, c.Text, c.US)
		}
	}
}

// TestStoryFits checks that the longest chapters leave the way on in sight, on a small laptop and a phone.
func TestStoryFits(t *testing.T) {
	p := newTab(t, 1024, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-erasure-pg")
	eval[any](p, `(async () => { while (!view.teller.isAsking && !view.notice) await view.teller.proceed() })()`)
	for _, size := range [][2]int64{{1024, 768}, {390, 844}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		eval[any](p, `view.teller.back().then(() => view.teller.proceed())`)
		p.wait(inSight(`document.querySelector('.pg-story .options button:last-child')`))
		p.picture(fmt.Sprint(size[0]))
		if eval[bool](p, `[document.documentElement, document.querySelector('#pgview')].some(e => e.scrollWidth > e.clientWidth)`) {
			t.Errorf("the story does not fit into %d × %d", size[0], size[1])
		}
	}
	p.enter("#show-all")
	p.wait(`document.querySelector('#pg-write')`)
}

// TestContinueShowsThatItWorks holds the server's replies back after Continue has been pressed.
func TestContinueShowsThatItWorks(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-write")
	p.atChapter("1 of 8")
	eval[any](p, `{
		const original = fetch
		const released = new Promise(resolve => { window.release = resolve })
		window.fetch = (...args) => released.then(() => original(...args))
	} null`)
	const isWorking = `(label => label.content === '"Working…"' && label.visibility === 'visible')(
		getComputedStyle(document.querySelector('#story-continue'), '::after'))`
	p.tap("Continue")
	p.wait(isWorking)
	p.picture("working")
	eval[any](p, `release()`)
	p.atChapter("2 of 8")
	p.wait("!" + isWorking)
}

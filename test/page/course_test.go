package page

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/sim/scenario"
)

// inSight returns a JavaScript expression that is true if nothing covers the middle of an element.
func inSight(element string) string {
	return `(e => {
		const r = e?.getBoundingClientRect()
		return r && e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2))
	})(` + element + `)`
}

// tap clicks a button of the lesson or its story where it is on the screen, so it fails if the student would have to look for it.
func (p *tab) tap(label string) {
	p.t.Helper()
	p.wait(inSight(button(":is(#lesson, .pg-story)", label)))
	p.do(chromedp.MouseClickXY(p.middle(button(":is(#lesson, .pg-story)", label))))
}

// pick opens a lesson from the menu.
func (p *tab) pick(lesson string) {
	p.t.Helper()
	eval[any](p, `{
		const option = document.querySelector('[data-lesson=`+lesson+`]')
		option.selected = true
		option.closest('select').dispatchEvent(new Event('change'))
	}`)
	p.wait(`location.hash.startsWith('#lesson=` + lesson + `&')`)
}

// isPaused is a JavaScript expression that is true while the run is not playing.
const isPaused = `document.querySelector('.play').ariaLabel === 'play'`

// TestMenu checks that the path comes first, and that every other scenario follows it without a number.
func TestMenu(t *testing.T) {
	own := scenario.Lesson{Name: "mine", About: "my own", Look: []string{}, Text: "cluster: {osds: 3}\n"}
	server := serveSimulator(t, own)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#lesson=min-size-lesson&seed=2")
	p.says("#lesson h2", "^The risk of one replica$")
	p.wait(button("#lesson", "Play") + ` && ` + isPaused)
	menu := eval[[]string](p, `matching('[data-lesson]').map(option => option.dataset.lesson)`)
	for _, name := range append(nonEmpty(t, scenario.Shipped()), own.Name, "one-write", "one-pg", "one-erasure-pg") {
		if !slices.Contains(menu, name) {
			t.Errorf("the menu omits %s", name)
		}
	}
	const pathLength = 12
	labels := eval[[]string](p, `matching('[data-lesson]').map(option => option.text)`)
	for i, label := range labels {
		want := `^[A-Z]\S* `
		if i < pathLength {
			want = fmt.Sprintf(`^%d\. [A-Z]\S* `, i+1)
		}
		if menu[i] != own.Name && !regexp.MustCompile(want).MatchString(label) {
			t.Errorf("%s has the title %q", menu[i], label)
		}
	}
	p.tap("Next scenario: Slow, but not dead")
	p.says("#lesson h2", "^Slow, but not dead$")
	p.wait(`location.hash === '#lesson=slow-disk&seed=2'`)
	p.tap("Previous")
	p.says("#lesson h2", "^The risk of one replica$")

	// A link opens the user's changed copy of a scenario, to which the lesson's story may not apply.
	if !eval[bool](p, `import('./lessons/course.js').then(({ arrange }) => {
		const [own, builtIn] = arrange(['changed', 'original'].map(text => ({ name: 'rack-loss', text }))).filter(l => l.name === 'rack-loss')
		return own.text === 'changed' && !own.follows && !!builtIn.follows
	})`) {
		t.Error("a user's scenario is mistaken for the lesson with its name")
	}
}

// TestOldLink opens a link from before there was a course, and checks the layout with an OSD selected. It then
// partitions that OSD, so that the headline knows more than the PGs do.
func TestOldLink(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#t=1&osd=3")
	p.says("#lesson h2", "^Break a busy cluster$")
	p.says("#verdict h1", "^All is well$")
	p.wait(`document.querySelector('.faults') && !document.querySelector('.load')`)
	for _, size := range [][2]int64{{1366, 768}, {1024, 768}, {390, 740}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		p.wait(`matching('#lesson h2', '.faults button').every(e => ` + inSight("e") + `)`)
		p.wait(`document.documentElement.scrollWidth <= innerWidth`)
		p.picture(fmt.Sprint(size[0]))
	}
	p.wait(`matching('header', '#verdict', '#map').every(e =>
		e.getBoundingClientRect().top >= document.querySelector('#lesson').getBoundingClientRect().bottom)`)
	p.checkAccessibility("a lesson on a phone")

	p.do(chromedp.EmulateViewport(1366, 768))
	p.act(".faults", "Cut its links", "is partitioned")
	p.rewind(0)
	p.wait(`(time => {
		if (document.querySelector('h1').innerText === 'osd.3 is cut off') return true
		time.value++
		time.oninput()
	})(document.querySelector('#strip input'))`)
	blocked := regexp.MustCompile(`Blocked in (\d+) of`).FindStringSubmatch(p.text("#verdict"))
	if blocked == nil {
		t.Fatalf("the headline is %q", p.text("#verdict"))
	}
	p.says("#legend", "cluster’s own view. In truth, "+blocked[1]+" more are blocked")
	p.picture("unnoticed")
}

// TestScenarioOfALesson opens a moment of the scenario that has the name of a lesson.
func TestScenarioOfALesson(t *testing.T) {
	p := newTab(t, 1024, 768)
	p.open(serveSimulator(t).URL + "#lesson=rack-loss&t=6")
	p.says(".clock", "^6.00 s$")
	pools := eval[[]string](p, `[...document.querySelectorAll('[data-osd="0"] .pool')].map(label => label.textContent)`)
	if want := []string{"pool safe", "pool sorry"}; !slices.Equal(pools, want) {
		t.Errorf("an OSD of rack-loss has the labels %q, want %q", pools, want)
	}
	checkClientNames(p)
	p.pick("rack-loss")
	p.atChapter("1 of 6")
}

// TestFurtherStories takes the stories that are not on the path, and answers each prediction correctly. The scenarios
// with their names must still be in the menu, and have links of their own.
func TestFurtherStories(t *testing.T) {
	server := serveSimulator(t)
	for lesson, right := range map[string]string{"erasure-coding": "Two", "flapping-osd": "They stay where they are"} {
		p := newTab(t, 1024, 768)
		p.follow(server.URL + "#lesson=" + lesson)
		p.tap(right)
		p.atChapter("2 of ")
		eval[any](p, `(async () => { while (!view.teller.chapter.prediction && !view.notice) await view.teller.proceed() })()`)
		p.wait(inSight(`document.querySelector('.answer.right')`))
		if eval[bool](p, `matching('#tools', '#log', '#strip', '.seed').some(e => e.checkVisibility())`) {
			t.Errorf("%s shows controls that it does not need", lesson)
		}
		eval[any](p, `{ const { menu, lesson } = view.teller; menu.go(menu.lessons.findLastIndex(l => l.name === lesson.name)) }`)
		p.says("#lesson h2", "under load$")
		p.do(chromedp.Reload())
		p.says("#lesson h2", "under load$")
	}
}

// TestProgressIsKept reloads in the middle of a story, goes back in the browser's history, and starts over.
func TestProgressIsKept(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	reload := func() {
		t.Helper()
		p.do(chromedp.Reload())
		p.wait(`document.querySelector('#verdict h1:not(.waiting)')`)
	}
	p.open(server.URL + "#lesson=flapping-osd")
	p.atChapter("1 of 5")
	// Release 0.8 saved this after two steps.
	eval[any](p, `localStorage['zeph.lesson.flapping-osd'] = JSON.stringify({ guess: 2, stop: 0,
		run: { seed: 1, ticks: [3100, 4200], until: 4.2e6, taken: [] } })`)
	// Release 0.7 saved this for a lesson that had steps then.
	eval[any](p, `localStorage['zeph.lesson.kill-two-of-three'] = JSON.stringify({ isDone: true, isFinished: true, guess: 0,
		stop: 0, run: { seed: 1, ticks: [4100], until: 5e6, taken: [] } })`)
	reload()
	p.atChapter("3 of 5")
	p.takeView()
	p.tap("Continue")
	p.atChapter("4 of 5")
	reload()
	p.atChapter("4 of 5")
	p.wait(`document.querySelector('.answer.right')`)

	p.pick("kill-two-of-three")
	p.atChapter("1 of 7")
	p.takeView()
	p.wait(`view.teller.guess === null && document.querySelectorAll('.marks .done').length === 1`)
	p.tap("Continue")
	p.atChapter("2 of 7")
	p.tap("Skip story")
	p.wait(`document.querySelector('#pg-write') && view.tape.link(0).includes('cluster=story')`)
	p.tap("Back to story")
	p.atChapter("2 of 7")
	p.tap("Restart lesson")
	p.atChapter("1 of 7")
	p.wait(`document.querySelectorAll('.marks .done').length === 1`)
	eval[any](p, `history.back()`)
	p.atChapter("4 of 5")

	// A lesson that was finished in release 0.8 opens at its conclusion.
	eval[any](p, `localStorage['zeph.lesson.flapping-osd'] = JSON.stringify({ isDone: true, isFinished: true, guess: 2,
		stop: 0, run: { seed: 1, ticks: [3100, 4200, 16100, 17200], until: 17.2e6, taken: [] } })`)
	reload()
	p.says(".pg-story.closing", "What you have seen")

	// Storage can hold anything.
	eval[any](p, `localStorage['zeph.lesson.flapping-osd'] = JSON.stringify({ isDone: true, guess: 'B', run: 'nonsense' })`)
	reload()
	p.atChapter("1 of 5")
	p.wait(`document.querySelector('.options')`)
	p.tap("Start over")
	p.push("dialog .confirm")
	p.says("#lesson h2", "^Store your first object$")
	p.wait(`!document.querySelector('.marks .done') && localStorage.length === 0`)
}

// TestProgressSurvivesReordering opens the course as a student who stopped in release 0.9's lesson 11, which now comes
// much earlier.
func TestProgressSurvivesReordering(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	p.do(chromedp.Navigate(server.URL + "/why.html"))
	eval[any](p, `for (const name of ['first-object', 'one-write', 'asymmetric-partition', 'lose-an-osd', 'rack-loss']) {
		localStorage['zeph.lesson.' + name] = JSON.stringify({ isDone: true })
	}
	localStorage['zeph.lesson.add-a-host'] = JSON.stringify({ guess: 1, stop: 1 })`)
	p.open(server.URL)
	p.says(".pg-story.waiting h2", "^A fourth host joins$")
	p.says(".picker span", "Lesson 5 of 12")
	p.wait(`document.querySelector('[data-lesson=rack-loss]').text === '6. A rack loses power (done)'`)
}

// checkClientNames rewinds rack-loss to a moment when clients wait for rack r1. Only racks may be called r0 or r1.
func checkClientNames(p *tab) {
	p.t.Helper()
	p.wait(`(time => {
		if (document.querySelector('#clients').innerText.includes('reader') && /such as/.test(document.querySelector('.answers').innerText)) return true
		time.value = Math.max(0, time.value - 3)
		time.oninput()
	})(document.querySelector('#strip input'))`)
	text := regexp.MustCompile(`(?i)rack r\d`).ReplaceAllString(p.text("header")+p.text("#verdict")+p.text("#map")+p.text("aside"), "")
	if line := regexp.MustCompile(`.*\b[rw]\d\b.*`).FindString(text); line != "" {
		p.t.Errorf("%q names a client like a rack", line)
	}
}

// takeFirstLesson does what the first lesson says, using only the buttons that it shows.
func takeFirstLesson(p *tab) {
	p.t.Helper()
	p.atChapter("1 of 8")
	p.takeView()
	p.tap("OSD")
	p.says(".pg-story", `OSD \(object storage daemon\): a process`)
	for chapter := 2; chapter <= 5; chapter++ {
		p.tap("Continue")
		p.atChapter(fmt.Sprint(chapter, " of 8"))
	}
	p.click("#story-name")
	p.press("<u>a b/c")
	p.wait(`document.querySelector('.tone-planned') &&
		matching('.tone-planned').filter(chip => chip.textContent === '<u>a b/c').length === 3`)
	p.picture("name")
	p.tap("Continue")
	p.tap("It can be read again within seconds")
	p.atChapter("7 of 8")
	p.wait(`!document.querySelector('.answer')`)
	p.tap("Continue")
	p.says(".pg-story.waiting", "gets back “Hello”")
	p.wait(inSight(`document.querySelector('.answer.right')`))
	p.tap("Continue")
	p.wait(`document.querySelector('.marks .done') && document.activeElement.innerText === 'Next lesson'`)
	p.picture("closing")
}

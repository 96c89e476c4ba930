package page

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/pkg/scenario"
)

// syllabus returns the names of the lessons in the order in which the teacher's guide lists them.
func syllabus(t *testing.T) []string {
	t.Helper()
	guide, err := os.ReadFile("../../docs/experiment/teaching.md")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	places := regexp.MustCompile(`(?m)^\| \d+ \|[^|]+\|([^|]+)\||^For an extra lecture(.*)`)
	for _, place := range places.FindAllStringSubmatch(string(guide), -1) {
		for _, name := range regexp.MustCompile("`([\\w-]+)`").FindAllStringSubmatch(place[1]+place[2], -1) {
			names = append(names, name[1])
		}
	}
	return names
}

// inSight returns a JavaScript expression that is true if nothing covers the middle of an element.
func inSight(element string) string {
	return `(e => {
		const r = e?.getBoundingClientRect()
		return r && e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2))
	})(` + element + `)`
}

// tap clicks a button of the lesson where it is on the screen, so it fails if the student would have to look for it.
func (p *tab) tap(label string) {
	p.t.Helper()
	p.wait(inSight(button("#lesson", label)))
	p.do(chromedp.MouseClickXY(p.middle(button("#lesson", label))))
}

// ticked waits until exactly n steps are ticked off, the prediction included.
func (p *tab) ticked(n int) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`document.querySelectorAll('.steps-list > .done').length === %d`, n))
}

// hurry plays at the highest speed until n steps are ticked off. Meanwhile it hides all but the lesson, because painting
// takes most of the time.
func (p *tab) hurry(n int) {
	p.t.Helper()
	eval[any](p, `document.adoptedStyleSheets = [new CSSStyleSheet()]
		document.adoptedStyleSheets[0].replaceSync('header, #verdict, #map, aside, footer { display: none !important }')
		for (const _ of [4, 16]) document.querySelector('#player [aria-label^=speed]').click()`)
	p.ticked(n)
	eval[any](p, `document.querySelector('.play').click(); document.adoptedStyleSheets = []; null`)
	p.wait(`document.querySelector('.play').ariaLabel === 'play'`)
}

func TestCourseFollowsTheSyllabus(t *testing.T) {
	own := scenario.Lesson{Name: "mine", About: "my own", Look: []string{}, Text: "cluster: {osds: 3}\n"}
	server := serveSimulator(t, own)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#lesson=kill-two-of-three&seed=2&play=0")
	p.says("#lesson h2", "^Two of three replicas fail$")
	menu := eval[[]string](p, `[...document.querySelectorAll('[data-lesson]')].map(option => option.dataset.lesson)`)
	want := syllabus(t)
	if len(want) < 20 || len(menu) < len(want) || !slices.Equal(menu[:len(want)], want) {
		t.Fatalf("the menu has %q, and the syllabus %q", menu, want)
	}
	for _, name := range append(scenario.Shipped(), own.Name) {
		if !slices.Contains(menu, name) {
			t.Errorf("the menu omits %s", name)
		}
	}
	for i, label := range eval[[]string](p, `[...document.querySelectorAll('[data-lesson]')].map(option => option.text)`)[:len(want)] {
		if !regexp.MustCompile(fmt.Sprintf(`^%d\. [A-Z]\S* `, i+1)).MatchString(label) {
			t.Errorf("%s has the title %q", want[i], label)
		}
	}
	p.tap("Next lesson: The risk of one replica")
	p.says("#lesson h2", "^The risk of one replica$")
	p.wait(`location.hash === '#lesson=min-size-lesson&seed=2'`)
	p.tap("Previous")
	p.says("#lesson h2", "^Two of three replicas fail$")

	// A link opens the user's changed copy of a guided lesson, to which the lesson's steps may not apply.
	if !eval[bool](p, `import('./course.js').then(({ arrange }) => {
		const [own, builtIn] = arrange(['changed', 'original'].map(text => ({ name: 'rack-loss', text }))).filter(l => l.name === 'rack-loss')
		return own.text === 'changed' && !own.guide && !!builtIn.guide
	})`) {
		t.Error("a user's scenario is mistaken for the lesson with its name")
	}
}

// TestLoseAnOSD opens a link from before there was a course, checks the layout with an OSD selected, and takes the lesson.
func TestLoseAnOSD(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#t=1&osd=3")
	p.says("#lesson h2", "^Lose an OSD$")
	p.says("#verdict h1", "^All is well$")
	p.wait(`document.querySelector('.faults') && !document.querySelector('.load')`)
	for _, size := range [][2]int64{{1366, 768}, {1024, 768}, {390, 740}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		p.wait(`[...document.querySelectorAll('#lesson h2, #question, .faults button')].every(e => ` + inSight("e") + `)`)
		p.wait(`document.documentElement.scrollWidth <= innerWidth`)
		p.picture(fmt.Sprint(size[0]))
	}
	p.wait(`[...document.querySelectorAll('header, #verdict, #map')].every(e =>
		e.getBoundingClientRect().top >= document.querySelector('#lesson').getBoundingClientRect().bottom)`)
	p.checkAccessibility("a lesson on a phone")

	// Steps are ticked off by what happens, and only while it is part of the run.
	p.do(chromedp.EmulateViewport(1024, 768))
	p.tap("As soon as it notices")
	p.ticked(1)
	p.act(".faults", "Kill", "has been killed")
	p.hurry(6)
	p.says("#lesson .answer", "^You predicted: As soon as it notices. The answer: After a delay")
	p.says("#lesson .text", "in case osd.3 came back")

	eval[any](p, `{ const time = document.querySelector('#strip input'); time.value = 5; time.oninput() }`)
	p.act(".faults", "Slow its disk", "300 ms longer")
	p.ticked(1)
	p.wait(`!document.querySelector('#lesson .answer')`)
}

// TestScriptedLessonsWaitForThePrediction plays the guided lessons whose faults are part of their scenario.
func TestScriptedLessonsWaitForThePrediction(t *testing.T) {
	server := serveSimulator(t)
	for name, right := range map[string]string{"flapping-osd": "They stay where they are", "rack-loss": "Only “safe”"} {
		t.Run(name, func(t *testing.T) {
			p := newTab(t, 1024, 768)
			p.open(server.URL + "#lesson=" + name)
			p.wait(`parseFloat(document.querySelector('.clock').innerText) >= 2 && document.querySelector('.play').ariaLabel === 'play'`)
			if eval[bool](p, `!!document.querySelector('#lesson :is(.done, .answer, .look), .osd:is(.dead, .down)')`) {
				t.Errorf("the answer shows before the prediction: %s", p.text("#lesson"))
			}
			p.tap(right)
			p.hurry(5)
			p.wait(`document.querySelector('#lesson .answer.right') && document.querySelector('#lesson .look')`)
			if name == "rack-loss" {
				checkClientNames(p)
			}
		})
	}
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
	p.says("#lesson .definition", `^OSD \(object storage daemon\): a process`)
	p.tap("Store greeting")
	p.ticked(1)
	pg := regexp.MustCompile(`PG (1\.\d)`).FindStringSubmatch(p.text("#lesson .current"))
	if pg == nil {
		p.t.Fatalf("the second step is %q", p.text("#lesson .current"))
	}
	p.tap("Highlight PG " + pg[1])
	p.ticked(2)
	primary := regexp.MustCompile(`osd\.\d`).FindString(p.text("#selection"))
	p.says("#lesson", primary+" is the primary")
	p.tap("Write in slow motion")
	p.wait(inSight(`document.querySelector('#pgview [data-node^=osd]')`))
	eval[any](p, `import('./pgopen.js').then(m => { m.currentView().speed = 10 })`)
	p.ticked(3)
	p.picture("followed")
	p.tap("It can be read again within seconds")
	p.tap("Kill " + primary)
	p.ticked(6)
	p.says("#verdict h1", primary+" is down")
	p.wait(`!document.querySelector('#lesson .answer')`)
	p.tap("Read greeting")
	p.ticked(7)
	p.says("#lesson", "got back “Hello”")
	p.wait(inSight(`document.querySelector('#lesson .answer.right')`))
	p.picture("read")
}

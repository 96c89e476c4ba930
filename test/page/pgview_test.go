package page

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// follow opens an address that shows the PG view.
func (p *tab) follow(address string) {
	p.t.Helper()
	p.do(chromedp.Navigate(address))
	p.wait(`document.querySelector('.pg-node')`)
	p.takeView()
	p.t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.errors) > 0 {
			p.t.Errorf("errors of scripts:\n%s", strings.Join(p.errors, "\n"))
		}
	})
}

// takeView makes the open view the global variable view, and turns off its slow motion.
func (p *tab) takeView() {
	p.t.Helper()
	eval[any](p, `import('./pgview/pgopen.js').then(m => { window.view = m.currentView(); view.speed = Infinity })`)
}

// enter presses a button with the keyboard.
func (p *tab) enter(selector string) {
	p.t.Helper()
	element := fmt.Sprintf(`document.querySelector(%q)`, selector)
	p.wait(element)
	eval[any](p, element+".focus()")
	p.press(kb.Enter)
}

// logs is a JavaScript expression for the entries that the view shows, such as "A durable,B pending|A durable".
const logs = `[...document.querySelectorAll('[data-log]')].map(row =>
	[...row.querySelectorAll('.pg-entry')].map(e => e.firstChild.textContent + ' ' + e.classList[2]).join()).join('|')`

// rests waits until playback has stopped by itself with a caption that matches a pattern.
func (p *tab) rests(pattern string) {
	p.t.Helper()
	p.wait(`document.querySelector('#pg-play').ariaLabel !== 'pause' && /` + pattern + `/.test(document.querySelector('.pg-caption').innerText)`)
}

// stepUntil steps from message to message until a JavaScript condition holds, and checks the stage on the way.
func (p *tab) stepUntil(condition string) {
	p.t.Helper()
	if !eval[bool](p, `(async () => { for (let i = 0; i < 200 && !view.to.idle && !(`+condition+`); i++) {
		await view.next();
		`+checkStage+`
	} return !!(`+condition+`) })()`) {
		p.t.Fatalf("%s does not happen; the logs are %s", condition, eval[string](p, logs))
	}
}

func (p *tab) osdsOfPG() []string {
	p.t.Helper()
	return eval[[]string](p, `matching('[data-log]').map(row => row.dataset.log)`)
}

// killAfterOneReplica writes A. It then writes B, and kills the primary when only one other OSD has that.
func (p *tab) killAfterOneReplica() {
	p.t.Helper()
	osds := p.osdsOfPG()
	p.press("w")
	p.rests("x = A is acknowledged")
	p.enter(`[data-node="` + osds[0] + `"]`)
	for _, osd := range nonEmpty(p.t, osds[2:]) {
		p.enter(`[data-action="hold ` + osd + `"]`)
		p.rests("to " + osd + " are held")
	}
	p.press("w")
	p.rests("Paused while a write is held")
	want := "A durable,B durable|A durable,B durable" + strings.Repeat("|A durable", len(osds)-2)
	if got := eval[string](p, logs); got != want {
		p.t.Fatalf("the logs are %s, want %s", got, want)
	}
	eval[any](p, `view.pause()`)
	p.picture("held")
	p.enter(`[data-action="life"]`)
	p.rests(osds[0] + " is dead")
}

// TestFollowFailover causes a failover in free play, with the keyboard. The link and the exported scenario
// must then repeat the run.
func TestFollowFailover(t *testing.T) {
	server := serveSimulator(t)
	for lesson, afterPeering := range map[string]string{
		"one-pg":         `^(A durable,B durable\|){2}A durable,B missing$`,
		"one-erasure-pg": `^(A \w+,B divergent\|){2}A durable\|A durable$`,
	} {
		t.Run(lesson, func(t *testing.T) {
			p := newTab(t, 1366, 768)
			p.follow(server.URL + "#follow=1.0&lesson=" + lesson)
			osds := p.osdsOfPG()
			p.killAfterOneReplica()
			p.stepUntil(`document.querySelector('.pg-message[aria-label^="failure report"]')`)
			p.enter(`.pg-message[aria-label^="failure report"]`)
			p.says("#pgside", `cannot reach a peer[^]*Rule 15.3[^]*connection refused[^]*`+osds[0])
			p.picture("report")
			p.checkAccessibility("a selected message")
			p.stepUntil(fmt.Sprintf("/%s/.test(%s)", afterPeering, logs))
			p.picture("peering")
			p.stepUntil(`/x = B is acknowledged/.test(document.querySelector('.pg-caption').innerText)`)

			// Acting in the past starts a new history, in which the old primary returns earlier.
			before := p.text(".pg-clock")
			p.press(kb.ArrowLeft)
			p.wait(fmt.Sprintf(`document.querySelector('.pg-clock').innerText !== %q`, before))
			p.enter(`[data-node="` + osds[0] + `"]`)
			p.enter(`[data-action="life"]`)
			p.rests("restarts[^]*is still held. Release it")
			for _, osd := range nonEmpty(t, osds[2:]) {
				p.enter(`[data-action="hold ` + osd + `"]`)
				p.rests("to " + osd + " get through again")
			}
			healed := strings.Repeat("|A durable,B durable", len(osds))[1:]
			p.stepUntil(fmt.Sprintf(`%s === %q && /active\+clean/.test(document.querySelector('[data-log]').innerText)`, logs, healed))
			p.press("r")
			p.says(`[data-node="client.operator"]`, "reading")
			p.stepUntil(`/returns x = B/.test(document.querySelector('.pg-caption').innerText)`)

			const shown = `['.pg-clock', '.pg-logs', '.pg-history'].map(s => document.querySelector(s).innerText).join()`
			p.enter("#pg-link")
			p.wait(`document.querySelector('dialog[open] pre')`)
			link, want := p.text("dialog pre"), eval[string](p, shown)
			p.press(kb.Escape)
			text := eval[string](p, `view.page.source.call('done').then(done => done.yaml)`)
			hash := finalVerdict(p)

			q := newTab(t, 1366, 768)
			q.follow(link)
			if got := eval[string](q, shown); got != want {
				t.Errorf("the link shows\n%s\nwant\n%s", got, want)
			}
			q.says("header", fmt.Sprintf(`epoch %d\b`, eval[int](q, `view.state.epoch`)))
			if got := finalVerdict(q); got != hash {
				t.Errorf("the link's run has the hash %s, want %s", got, hash)
			}
			s, err := scenario.Parse("copied", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			if report := sim.Run(sim.Options{Seed: 1, Scenario: s}); !report.OK || report.TraceHash != hash {
				t.Errorf("the scenario has the hash %s, want %s: %v\n%s", report.TraceHash, hash, report.Violations, text)
			}
		})
	}
}

// TestFollowFromTheMap opens the view in a cluster under load. Nothing is recorded for it while it is closed.
func TestFollowFromTheMap(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1024, 768)
	p.open(server.URL + "#lesson=lose-an-osd&t=0.5&pg=1.3")
	p.wait(button("#selection", "Follow messages"))
	p.mu.Lock()
	if i := slices.IndexFunc(p.asked, func(url string) bool { return strings.HasSuffix(url, "/follow") }); i >= 0 {
		t.Errorf("the page has requested %s", p.asked[i])
	}
	p.mu.Unlock()
	eval[any](p, button("#selection", "Follow messages")+".click()")
	p.says("#pgview h1", "^PG 1.3")
	p.takeView()
	p.press("w")
	p.rests("is acknowledged")
	if strings.Contains(p.text(".pg-history"), "ping") {
		t.Error("heartbeats are shown by default")
	}
	p.press("h")
	p.stepUntil(`document.querySelector('.pg-message.beat')`)
	p.picture("heartbeats")
	p.press(kb.Escape)
	p.wait(`!document.querySelector('#pgview') && document.querySelector('#map').offsetWidth > 0`)
	if got := eval[string](p, `view.page.source.drive(d => d.call('tape', 0, false)).catch(e => e.message)`); got != "no PG is being followed" {
		t.Errorf("after the view was closed, the simulator says %q", got)
	}
}

func TestFollowShowsMarkupAsText(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-pg&object=sim/<u>x")
	eval[any](p, `view.put('<u>A')`)
	p.rests("<u>x = <u>A is acknowledged")
	p.enter(".pg-history li:last-child button")
	p.says("#pgside dl", "<u>x")
	if eval[bool](p, `!!document.querySelector('u')`) {
		t.Error("a name or a value has become markup")
	}
}

func TestFollowMalformedLinks(t *testing.T) {
	server := serveSimulator(t)
	for parameters, want := range map[string]string{
		"follow=9.9":      `no PG "9.9"`,
		"steps=[{%22at":   "copy the whole link",
		"until=soon":      "until=soon",
		"until=601000000": "up to ten minutes",
		"object=nopool/x": `no pool "nopool"`,
	} {
		p := newTab(t, 1366, 768)
		p.open(server.URL + "#lesson=one-pg&" + parameters)
		p.says("#outcome.error", want)
	}
}

// checkStage is JavaScript that throws if a message's label covers the inside of a daemon or the client, or if a line
// runs through one at which it does not end. A board has no stage, and a stage need not have any messages, so it notes
// in stageHad whether it has ever seen a label and a line.
const checkStage = `window.stageHad ??= {}
for (const node of document.querySelector('.pg-board') ? [] : matching('.pg-node:not(.others)')) {
	const labels = document.querySelectorAll('.pg-message span')
	const lines = document.querySelectorAll('.pg-wire, .pg-arrow')
	const box = node.getBoundingClientRect()
	const [x, y, r] = [box.x + box.width / 2, box.y + box.height / 2, box.height / 2]
	for (const label of labels) {
		stageHad.label = true
		const a = label.getBoundingClientRect()
		const distance = Math.hypot(Math.max(0, a.left - x, x - a.right), Math.max(0, a.top - y, y - a.bottom))
		if (distance < r) throw new Error(label.innerText + ' covers ' + node.innerText)
	}
	for (const line of lines) {
		stageHad.line = true
		const isInside = Array.from({ length: 21 }, (_, i) => {
			const point = line.getPointAtLength(line.getTotalLength() * i / 20).matrixTransform(line.getScreenCTM())
			return Math.hypot(point.x - x, point.y - y) < r
		})
		if (isInside.includes(true) && !isInside[0] && !isInside[20]) throw new Error('a line runs through ' + node.innerText)
	}
}`

// TestFollowFoldsRoutine steps through a failover, which must not stop for routine messages until they are asked for.
// Each explanation must belong to a message that its caption names. The slider then goes back in time.
func TestFollowFoldsRoutine(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-pg&follow=1.0")
	eval[any](p, `view.pause(), view.act({ do: 'kill', on: view.state.osds[0].name }).then(() => view.put('A'))`)
	captions := eval[[]struct {
		What, Why, Folded string
		Explained         []string // the labels of the messages whose purpose is Why
	}](p, `(async () => {
		const all = []
		while (!view.state.operations[0].done && !view.to.idle) {
			await view.next()
			const [what, why, folded] = [...document.querySelectorAll('.pg-caption p')].map(p => p.innerText)
			all.push({ what, why, folded, explained: [...view.tape.messages.values()].filter(m => m.purpose === why).map(m => m.label) })
		}
		return all
	})()`)
	var folded string
	for _, c := range nonEmpty(t, captions) {
		folded += c.Folded
		if regexp.MustCompile(`“(get map|new map|map hint|done)”`).MatchString(c.What) {
			t.Errorf("playback stops for %q", c.What)
		}
		if len(c.Explained) > 0 && !strings.Contains(c.What, "“"+c.Explained[0]+"”") {
			t.Errorf("%q is explained by %q", c.What, c.Why)
		}
	}
	if !strings.Contains(folded, "the new map spreads") || strings.Contains(p.text(".pg-history"), "get map") {
		t.Errorf("the captions fold %q, and the list has\n%s", folded, p.text(".pg-history"))
	}

	eval[any](p, `const slider = document.querySelector('#pg-time')
		slider.value = view.stops.findIndex(stop => stop.state.osds[0].down)
		slider.dispatchEvent(new Event('input'))`)
	p.rests(`commit map \d+: osd.\d is down`)
	p.stepUntil(`/the new map spreads/.test(document.querySelector('.pg-folded')?.innerText)`)
	p.picture("folded")
	p.enter("#pg-unfold")
	p.wait(`document.querySelector('#pg-routine[aria-pressed=true]') && !document.querySelector('.pg-folded')`)
	p.stepUntil(`/“get map”/.test(document.querySelector('.pg-caption').innerText)`)
}

// TestFollowSaysWhyNothingHappens blocks a write in two ways. Playback must stop with the reason, until that is removed.
func TestFollowSaysWhyNothingHappens(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL + "#lesson=one-pg&follow=1.0")
	osds := p.osdsOfPG()
	for _, c := range []struct {
		value, reason string
		killed        []string // restarting the first one lets the write complete
	}{
		{"A", `No quorum: 2 of the 3 monitors.*1 is running.*` + osds[0] + ` cannot be marked down`, []string{"mon.a", "mon.b", osds[0]}},
		{"B", `only 1 OSD, and its min_size is 2`, []string{osds[2]}},
	} {
		eval[any](p, `view.pause()`)
		for _, daemon := range c.killed {
			eval[any](p, fmt.Sprintf(`view.act({ do: 'kill', on: %q })`, daemon))
		}
		eval[any](p, fmt.Sprintf(`view.put(%q).then(() => view.play())`, c.value))
		p.says(".pg-obstacle", c.reason)
		p.picture("stuck-" + c.value)
		eval[any](p, fmt.Sprintf(`view.act({ do: 'start', on: %q })`, c.killed[0]))
		p.rests("x = " + c.value + " is acknowledged")
		if got := p.text(".pg-obstacle"); got != "" {
			t.Errorf("the view still says %q", got)
		}
	}
}

// TestFollowExplainsOtherStalls blocks a write by partitions, and by killing every OSD.
func TestFollowExplainsOtherStalls(t *testing.T) {
	server := serveSimulator(t)
	for name, c := range map[string]struct{ steps, reason string }{
		"monitors apart": {
			`{ do: 'kill', on: 'mon.a' }, { do: 'cut', on: 'mon.b', from: 'mon.c' }, { do: 'kill', on: osds[0] }`,
			`No quorum.*cannot reach each other.*Restore a link`,
		},
		"no OSD runs":  {`...osds.map(on => ({ do: 'kill', on }))`, `None of the PG’s OSDs is running`},
		"client apart": {`{ do: 'hold', on: 'clients', from: osds[0] }`, `No message gets from.*Release the link`},
	} {
		t.Run(name, func(t *testing.T) {
			p := newTab(t, 1366, 768)
			p.follow(server.URL + "#lesson=one-pg&follow=1.0")
			eval[any](p, `(async () => {
				const osds = matching('[data-log]').map(row => row.dataset.log)
				view.pause()
				for (const step of [`+c.steps+`]) await view.act(step)
				await view.put('A')
				view.play()
			})()`)
			p.says(".pg-obstacle", c.reason)
		})
	}
}

// TestFollowFits checks the view at the sizes of a small laptop and a phone.
func TestFollowFits(t *testing.T) {
	server := serveSimulator(t)
	for _, c := range []struct {
		width, height int64
		fragment      string
	}{{1024, 768, "lesson=one-erasure-pg&theme=light"}, {390, 844, "lesson=one-pg&theme=dark"}} {
		p := newTab(t, c.width, c.height)
		p.follow(server.URL + "#follow=1.0&" + c.fragment)
		eval[any](p, `view.pause(), view.put('A')`)
		p.stepUntil(`document.querySelector('[data-log] .pending')`)
		p.picture(fmt.Sprint(c.width))
		p.checkAccessibility(c.fragment)
		p.stepUntil(`view.state.operations[0].done`)
		p.click(`[data-node="` + p.osdsOfPG()[0] + `"]`)
		p.wait(`matching('.osd-node').every(e => ` + inSight("e") + `)`)
		p.wait(`document.querySelector('[data-action=life]').getBoundingClientRect().bottom < innerHeight`)
		p.picture(fmt.Sprint(c.width, "-selected"))
		if eval[bool](p, `[document.documentElement, document.querySelector('#pgview')].some(e => e.scrollWidth > e.clientWidth) ||
			(innerWidth > 1000 && document.querySelector('#pg-play').getBoundingClientRect().bottom > innerHeight)`) {
			t.Errorf("the view does not fit into %d × %d", c.width, c.height)
		}
	}
}

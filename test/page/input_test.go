package page

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"zeph/internal/web/ui"
)

// ownTapClock is run in every page. It dates each tap a second after the previous one, or 100 ms if isQuick is set, so
// that the machine's speed does not decide what is a double tap.
const ownTapClock = `(now => {
	addEventListener('click', tap => { tap.timeStamp }, { capture: true }) // dates the taps in their order
	Object.defineProperty(MouseEvent.prototype, 'timeStamp', {
		get() { return this.dated ??= now += window.isQuick ? 100 : 1000 },
	})
	return true
})(0)`

// twice repeats an input at once, but not before the first one has had the effect that a JavaScript expression describes.
func (p *tab) twice(input func(), effect string) {
	p.t.Helper()
	input()
	p.wait(effect)
	eval[any](p, `window.isQuick = true`)
	input()
	eval[any](p, `window.isQuick = false`)
}

// doubleTap taps the place of an element twice.
func (p *tab) doubleTap(element, effect string) {
	p.t.Helper()
	p.wait(inSight(element))
	x, y := p.middle(element)
	p.twice(func() { p.do(chromedp.MouseClickXY(x, y)) }, effect)
}

// stretch makes buttons cover the screen, so that a second tap hits one of them however the text has moved.
func (p *tab) stretch(selector string) {
	p.t.Helper()
	eval[any](p, `{
		const sheet = new CSSStyleSheet()
		sheet.replaceSync('`+selector+` { position: fixed !important; inset: 0; z-index: 99; width: 100vw }')
		document.adoptedStyleSheets = [sheet]
	} null`)
}

// TestDoubleTap double-taps the buttons of a story. The second tap must have no effect, whatever it hits.
func TestDoubleTap(t *testing.T) {
	p := newTab(t, 390, 740)
	p.follow(serveSimulator(t).URL + "#lesson=one-write")
	const next = `document.querySelector('#story-continue')`
	p.stretch("#story-continue, .options button:last-child")
	waitsAt := func(position string) string {
		return `document.querySelector('.pg-story.waiting:not(.closing) .pg-chapter small')?.innerText.startsWith('` + position + ` of')`
	}
	stays := func(what, state string) {
		t.Helper()
		if !eval[bool](p, state) {
			t.Fatalf("%s has had two effects: %q", what, p.text(".pg-story"))
		}
	}
	p.doubleTap(next, waitsAt("2"))
	stays("a double tap on Continue", waitsAt("2"))
	p.twice(func() { p.press(kb.Enter) }, waitsAt("3"))
	stays("a double Enter", waitsAt("3"))
	p.doubleTap(next, waitsAt("4"))
	stays("a double tap before the question", `view.teller.isAsking`)
	p.doubleTap(button(".options", "I don’t know"), waitsAt("5"))
	stays("a double tap on an answer", waitsAt("5"))

	eval[any](p, `(async ({ teller }) => { while (!teller.isLast) await teller.proceed() })(view)`)
	p.doubleTap(next, `document.querySelector('.pg-story.closing')`)
	stays("a double tap before the conclusion", `location.hash.includes('one-write')`)
	p.doubleTap(next, waitsAt("1"))
	stays("a double tap on Next lesson", waitsAt("1"))
}

// TestDoubleTapOnAButtonThatIsReplaced checks that a double tap does not undo itself, but still counts twice on a
// button that steps through values.
func TestDoubleTapOnAButtonThatIsReplaced(t *testing.T) {
	p := openScenario(t, "cluster: {osds: 3, pg_num: 2}\nworkload: {writers: 0, readers: 0}", "t=1&osd=1")
	eval[any](p, `{
		window.pressed = []
		document.addEventListener('click', tap => pressed.push(tap.target.closest('button')?.innerText), { capture: true })
	} null`)
	p.stretch(".faults button:first-child")
	p.doubleTap(button(".faults", "Kill"), button(".faults", "Start"))
	p.stretch("#player [aria-label^=speed]")
	p.doubleTap(button("#player", "speed 1×"), button("#player", "speed 4×"))
	if got := eval[string](p, `pressed.join()`); got != "Kill,speed 1×,speed 4×" {
		t.Errorf("the taps have pressed %s", got)
	}
}

// TestKeysOfAControl checks that a key which the focused control uses is not also a shortcut.
func TestKeysOfAControl(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{Name: "lab"}, sick.frame(1000), sick.frame(3_600_000)) + "#t=0")
	eval[any](p, `matching('#selection summary')[0].focus()`)
	p.press(" ")
	if !eval[bool](p, `document.querySelector('#selection details').open && `+isPaused) {
		t.Error("Space has not opened the advice, or has started the playback")
	}

	eval[any](p, `for (const repeat of [false, true]) {
		document.body.dispatchEvent(new KeyboardEvent('keydown', { key: ' ', repeat, bubbles: true }))
	}`)
	if eval[bool](p, isPaused) {
		t.Error("holding Space has paused again")
	}

	p.do(chromedp.Navigate(serveSimulator(t).URL + "/why.html"))
	p.wait(`document.querySelector('select')`)
	eval[any](p, `document.querySelector('select').focus()`)
	p.press(kb.End)
	if !eval[bool](p, `(menu => menu.selectedIndex === menu.length - 1)(document.querySelector('select'))`) {
		t.Error("End has not chosen the last rule in the menu")
	}
}

package page

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"zeph/internal/test/testenv"
	"zeph/internal/web/ui"
)

// TestNames runs axe-core to find accessibility problems that affect users of a screen reader, a keyboard or large
// text.
func TestNames(t *testing.T) {
	p := newTab(t, 1440, 900)
	for _, theme := range []string{"dark", "light"} {
		p.open(record(t, ui.About{Name: "lab"}, sick.frame(1000)) + "#theme=" + theme)
		p.checkAccessibility(theme)
		p.picture(theme)
	}
}

// checkAccessibility runs axe-core on the tab's current content. name identifies that content in error messages.
func (p *tab) checkAccessibility(name string) {
	p.t.Helper()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		testenv.Needs(p.t, fmt.Errorf("run npm ci --prefix test/page: %w", err))
	}
	eval[any](p, string(axe)+"; null")
	violations := eval[[]string](p, `axe.run().then(r => r.violations.map(v => v.id + ': ' + v.help + ': ' + v.nodes.map(n => n.html.slice(0, 200)).join(' ')))`)
	for _, v := range violations {
		p.t.Errorf("%s: %s", name, v)
	}
}

func TestKeyboard(t *testing.T) {
	p := newTab(t, 1440, 900)
	// The last frame is late, so that playback cannot end before the test has seen it start.
	p.open(record(t, ui.About{Name: "lab"}, model{osds: 6, pgs: 32}.frame(1000), sick.frame(5000), sick.frame(600_000)))
	focused := func() string { return eval[string](p, `document.activeElement.innerText.trim()`) }

	eval[any](p, `document.querySelector('[data-osd="0"]').focus()`)
	p.press(kb.Tab)
	if got := focused(); !strings.HasPrefix(got, "osd.1") {
		t.Errorf("Tab goes from osd.0 to %q", got)
	}
	p.press(kb.ArrowRight)
	p.wait(`document.querySelector('#said').innerText.startsWith('PG 1.')`)
	p.press(kb.Enter)
	p.wait(`document.querySelector('#selection h2').innerText.startsWith('PG 1.')`)
	p.press(kb.Escape)
	p.wait(`!document.querySelector('#selection h2').innerText.startsWith('PG 1.')`)

	eval[any](p, `document.activeElement.blur()`)
	p.press(kb.ArrowRight)
	p.wait(`document.querySelector('h1').innerText === 'osd.3 is down'`)
	p.press(kb.ArrowLeft)
	p.wait(`document.querySelector('h1').innerText !== 'osd.3 is down'`)
	p.press("/")
	p.wait(`document.activeElement.id === 'find'`)
	// Clear the "/" shortcut key from the search box; a real keyboard would not have inserted it.
	eval[any](p, `document.activeElement.value = ''`)
	p.press("osd.4" + kb.Enter)
	p.wait(`document.querySelector('#selection h2').innerText.startsWith('osd.4')`)
	p.press(kb.Escape)
	p.press(" ")
	p.wait(`document.querySelector('.play').getAttribute('aria-label') === 'pause'`)
}

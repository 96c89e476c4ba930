package page

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// paste opens a link in a tab that already shows its page, and waits until the web UI has loaded again.
func (p *tab) paste(link string) {
	p.t.Helper()
	p.untilReloaded(`location.assign(` + quoted(link) + `)`)
}

// untilReloaded runs a script that makes the page load again, and waits for the first frame.
func (p *tab) untilReloaded(script string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	p.do(chromedp.Func(func(_ context.Context, target *chromedp.Target) error {
		loads := cdp.Events(ctx, target, page.LoadEventFired)
		if _, err := chromedp.Run(ctx, chromedp.Evaluate[any](`void setTimeout(() => `+script+`)`)); err != nil {
			return err
		}
		for _, err := range loads {
			return err
		}
		return ctx.Err()
	}))
	p.wait(`document.querySelector('#verdict h1:not(.waiting)')`)
}

// visitorAndOwner opens a lab's web UI without the link, and follows its advice.
func visitorAndOwner(t *testing.T, l *lab) {
	const name = "payroll"
	if code := l.post(l.token, "/api/objects/put?pool=demo&object="+name, strings.NewReader("salaries")); code != 200 {
		t.Fatalf("put: status %d", code)
	}
	defer l.zeph("--cluster", l.clusterFile(), "rm", "demo/"+name)
	p := newTab(t, 1366, 768)
	p.open(l.page)
	p.settles(6, 32)
	p.says("header a", "^Take the course$")
	p.says("#log", "osd.0 is up")
	p.choose("osd.1")
	p.picture("visitor")
	if eval[bool](p, `matching('html', '#map').some(e => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth)`) {
		t.Error("the visitor's page does not fit")
	}
	p.checkAccessibility("visitor")
	if n := eval[int](p, `document.querySelectorAll('.faults button, #tools button').length`); n != 0 {
		t.Errorf("a visitor has %d buttons", n)
	}
	if strings.Contains(p.text("body"), name) {
		t.Error("a visitor sees an object's name")
	}
	p.do(chromedp.EmulateViewport(390, 844))
	p.picture("visitor-phone")
	p.do(chromedp.EmulateViewport(1366, 768))

	p.paste(l.page + "/#token=0123")
	p.says(".notice", "not valid")
	link, err := exec.Command("sh", "-c", l.bin+"/"+p.text("#visitor code")).Output()
	if err != nil {
		t.Fatal(err)
	}
	isOwner := func(fragment string) {
		t.Helper()
		p.wait(`document.querySelector('#browse') && !document.querySelector('#visitor')`)
		p.says("#log", name)
		if got := eval[string](p, `location.href + document.cookie`); got != l.page+"/"+fragment {
			t.Errorf("the address and the cookies are %q, want only the fragment %q", got, fragment)
		}
	}
	p.paste(strings.TrimSpace(string(link)) + "&theme=light")
	isOwner("#theme=light")
	p.picture("owner")
	p.untilReloaded(`location.reload()`)
	isOwner("#theme=light")
	p.paste(l.page + "/#token=0123") // a wrong link does not replace the token
	isOwner("")

	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.asked, func(url string) bool { return strings.Contains(url, l.token) }); i >= 0 {
		t.Errorf("the token was sent in the URL %s", p.asked[i])
	}
}

// restartWithOpenTab checks that the owner's tab gets frames and can act after a restart, without a reload.
func restartWithOpenTab(t *testing.T, l *lab) {
	at, kill := l.serve(t, "--cluster", l.clusterFile(), "--listen", "127.0.0.1:0")
	p := newTab(t, 1366, 768)
	p.open(at + "/#token=" + l.token)
	eval[any](p, `window.isSamePage = true`)
	kill()
	p.says("#verdict", "The server has not responded")
	l.serve(t, "--cluster", l.clusterFile(), "--listen", strings.TrimPrefix(at, "http://"))
	p.wait(`!document.body.classList.contains('stale')`)
	p.act("#tools", "Deep-scrub all PGs", "^All PGs are being scrubbed")
	p.says("#log", "scrub")
	p.wait(`window.isSamePage`)
	p.settles(6, 32)
}

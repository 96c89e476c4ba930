// Package page tests the web UI in a browser. It is a separate module, so that Zeph's go.mod does not depend on a
// browser driver.
package page

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"zeph/internal/test/testenv"
)

// browser is shared by all tests, because starting it takes longer than most tests do.
var browser struct {
	sync.Once
	ctx context.Context
	end context.CancelFunc
	err error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if browser.end != nil {
		browser.end()
	}
	os.Exit(code)
}

// patience is how long a test waits for an expected event. It is long because the machine may be busy.
const patience = 3 * time.Minute

// tab is a page in the browser.
type tab struct {
	t      *testing.T
	ctx    context.Context
	mu     sync.Mutex
	asked  []string // addresses that the page requested
	errors []string // errors that scripts threw
	failed []string // the reasons for which requests failed
}

// findBrowser prefers Chromium's headless shell. The full browser renders pages in the same way, but also builds a
// window for each test, which takes more CPU time than most tests do.
func findBrowser(t *testing.T) string {
	t.Helper()
	name := "chromium-headless-shell"
	if _, err := exec.LookPath(name); err != nil {
		name = "chromium"
	}
	return testenv.Program(t, name, "chromium-headless-shell")
}

// newTab returns an empty page of the given size. It skips the test if there is no browser, except in CI.
func newTab(t *testing.T, width, height int64) *tab {
	t.Helper()
	path := findBrowser(t)
	browser.Do(func() {
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox,
			chromedp.Flag("disable-gpu", true), chromedp.WSURLReadTimeout(patience))
		alloc, stop := chromedp.NewExecAllocator(context.Background(), options...)
		ctx, end := chromedp.NewContext(alloc)
		browser.ctx, browser.end = ctx, func() { end(); stop() }
		browser.err = chromedp.Do(ctx)
	})
	if browser.err != nil {
		t.Fatalf("start chromium: %v", browser.err)
	}
	// Storage is not shared, because a server may get the port of an earlier test, and with it a student's progress.
	ctx, cancel := chromedp.NewContext(browser.ctx, chromedp.WithNewBrowserContext())
	t.Cleanup(cancel)
	p := &tab{t: t, ctx: ctx}
	if err := chromedp.Do(ctx); err != nil { // the tab's lifetime is tied to the context of the first chromedp call
		t.Fatal(err)
	}
	p.do(chromedp.EmulateViewport(width, height), chromedp.Func(p.listen), beforeEachPage(defineMatching), beforeEachPage(ownTapClock))
	return p
}

// beforeEachPage runs a script first in every page that a tab opens from now on.
func beforeEachPage(source string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		script := page.AddScriptToEvaluateOnNewDocumentParams{Source: source}
		_, err := cdp.Call(ctx, target, page.AddScriptToEvaluateOnNewDocument, script)
		return err
	})
}

// listen records requests, their failures and script errors.
func (p *tab) listen(_ context.Context, target *chromedp.Target) error {
	requests := cdp.Events(p.ctx, target, network.RequestWillBeSent)
	failures := cdp.Events(p.ctx, target, network.LoadingFailed)
	thrown := cdp.Events(p.ctx, target, runtime.ExceptionThrown)
	go func() {
		for e, err := range requests {
			if err != nil {
				return
			}
			p.mu.Lock()
			p.asked = append(p.asked, e.Request.URL)
			p.mu.Unlock()
		}
	}()
	go func() {
		for e, err := range failures {
			if err != nil {
				return
			}
			p.mu.Lock()
			p.failed = append(p.failed, e.ErrorText)
			p.mu.Unlock()
		}
	}()
	go func() {
		for e, err := range thrown {
			if err != nil {
				return
			}
			text := e.ExceptionDetails.Text
			if x := e.ExceptionDetails.Exception; x != nil {
				text += " " + x.Description
			}
			p.mu.Lock()
			p.errors = append(p.errors, text)
			p.mu.Unlock()
		}
	}()
	return nil
}

func (p *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		p.t.Fatal(err)
	}
}

// open navigates to a URL, and waits until the web UI has rendered its first frame. Any later script error fails the
// test.
func (p *tab) open(address string) {
	p.t.Helper()
	p.do(chromedp.Navigate(address))
	p.wait(`document.querySelector('#verdict h1:not(.waiting)')`)
	p.t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.errors) > 0 {
			p.t.Errorf("errors of scripts:\n%s", strings.Join(p.errors, "\n"))
		}
	})
}

// awaitFrame lets the web UI draw what the test has just done. It draws in the next animation frame, so until then the
// document still shows the previous state, which may happen to be the one that the test is waiting for.
func (p *tab) awaitFrame() {
	p.t.Helper()
	evalNow[any](p, `new Promise(requestAnimationFrame)`)
}

// wait waits until a JavaScript expression is true. It evaluates the expression once in each animation frame.
func (p *tab) wait(expression string) {
	p.t.Helper()
	p.awaitFrame()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	if _, err := chromedp.Run(ctx, chromedp.Poll[any]("!!("+expression+")", chromedp.WithPollingTimeout(patience))); err != nil {
		p.picture("failed")
		p.t.Fatalf("wait for %s: %v; the page says %.400q; failed requests: %q", expression, err, p.text("body"), p.failures())
	}
}

// failures returns the different reasons for which requests have failed.
func (p *tab) failures() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(p.failed)))
}

// text returns the text of an element, as the browser shows it.
func (p *tab) text(selector string) string {
	p.t.Helper()
	return eval[string](p, `document.querySelector("`+selector+`")?.innerText ?? ''`)
}

func (p *tab) click(selector string) {
	p.t.Helper()
	p.awaitFrame()
	p.do(chromedp.Click(selector, chromedp.NodeVisible))
}

func (p *tab) press(keys string) {
	p.t.Helper()
	p.awaitFrame()
	p.do(chromedp.KeyEvent(keys))
}

// picture saves a screenshot for go test -artifacts.
func (p *tab) picture(name string) {
	p.t.Helper()
	if !keepsPictures() {
		return // it would be deleted unseen
	}
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(p.t.ArtifactDir(), name+".png"), png, 0o644)
	}
	if err != nil {
		p.t.Errorf("picture %s: %v", name, err)
	}
}

// pictures is picture in both themes, each on a phone and on a laptop.
func (p *tab) pictures(name string) {
	p.t.Helper()
	if !keepsPictures() {
		return
	}
	was := eval[[]int64](p, `[innerWidth, innerHeight]`)
	for _, size := range [][2]int64{{390, 844}, {1280, 800}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		for _, theme := range []string{"dark", "light"} {
			eval[any](p, fmt.Sprintf(`document.documentElement.dataset.theme = %q`, theme))
			p.picture(fmt.Sprint(name, "-", theme, "-", size[0]))
		}
	}
	p.do(chromedp.EmulateViewport(was[0], was[1]))
}

func keepsPictures() bool { return flag.Lookup("test.artifacts").Value.String() == "true" }

// eval returns the value of a JavaScript expression, or of its promise, once the web UI has drawn any pending change.
func eval[T any](p *tab, expression string) T {
	p.t.Helper()
	p.awaitFrame()
	return evalNow[T](p, expression)
}

func evalNow[T any](p *tab, expression string) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		p.t.Fatalf("%s: %v", expression, err)
	}
	return v
}

package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/web/play"
)

// finalVerdict makes the web UI run the checkers, and returns the hash that it shows.
func finalVerdict(p *tab) string {
	p.t.Helper()
	eval[any](p, `[...document.querySelectorAll('header button')].find(b => b.innerText === 'end and check run').click()`)
	p.wait(`document.querySelector('dialog').open && document.querySelector('dialog pre')`)
	return p.text("dialog pre")
}

// serveSimulator starts the simulator's server. It outlives the tabs that are opened after it.
func serveSimulator(t *testing.T, lessons ...scenario.Lesson) *httptest.Server {
	server := httptest.NewServer(play.NewServer(lessons...))
	t.Cleanup(server.Close)
	return server
}

// TestReloadEndsTheRun checks that a reload tells the server to drop the old run, which would count toward its limit.
func TestReloadEndsTheRun(t *testing.T) {
	simulator, closed := play.NewServer(), make(chan struct{})
	noteClose := sync.OnceFunc(func() { close(closed) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		simulator.ServeHTTP(w, r)
		if r.URL.Path == "/sim/close" && r.Header.Get("Zeph-Token") != "" {
			noteClose()
		}
	}))
	t.Cleanup(server.Close)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#t=0")
	p.untilReloaded(`location.reload()`)
	select {
	case <-closed:
	case <-time.After(patience):
		t.Error("the old run was not closed")
	}
}

// TestSimulatorStops stops the server under a running page. Playback and each control must report that.
func TestSimulatorStops(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=lose-an-osd&show=all&play=1")
	story := newTab(t, 1440, 900)
	story.follow(server.URL + "#lesson=one-write")
	story.atChapter("1 of 8")
	server.Close()
	story.tap("Continue")
	story.says(".pg-notice", "^The server does not respond; if it has stopped, start it and reload")
	p.says("#outcome.error", "^The simulator failed: the server does not respond")
	p.wait(`document.querySelector('.play').ariaLabel === 'play'`)
	for _, control := range []string{`document.querySelector('[data-osd="3"] .name')`,
		button("header", "copy as scenario"), button("header", "end and check run"), button("header", "restart lesson")} {
		p.click("#outcome")
		p.wait(`document.querySelector('#outcome.idle')`)
		eval[any](p, control+".click()")
		p.says("#outcome.error", "^The simulator failed: ")
	}
}

// TestCopiedScenarioHasTheHashOfThePage injects faults into a simulated cluster through the web UI, one of them after
// rewinding the timeline. The scenario file copied from the UI must reproduce the run.
func TestCopiedScenarioHasTheHashOfThePage(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=lose-an-osd&show=all&play=1")
	const clock = `parseFloat(document.querySelector('.clock').innerText)`
	// The run plays on between the test's steps, so each time is relative to the one before.
	pass := func(seconds float64) { p.wait(fmt.Sprint(clock, " > ", eval[float64](p, clock)+seconds)) }
	fault := func(osd, label, outcome string) {
		t.Helper()
		p.choose(osd)
		p.act(".faults", label, outcome)
		pass(2)
	}
	pass(1)
	fault("osd.3", "Kill", "has been killed")
	beforePause := eval[int](p, `Number(document.querySelector('#strip input').value)`)
	fault("osd.1", "Pause", "is paused")
	p.picture("faults")

	// After rewinding to before the second fault, a new action starts a branch of the run that omits that fault.
	p.rewind(beforePause - 1)
	fault("osd.0", "Slow its disk", "300 ms longer")
	p.wait(button("header", "undo rewind"))
	if log := p.text("#log"); strings.Contains(log, "pause osd.1") || !strings.Contains(log, "slow osd.0") {
		t.Errorf("the second run's log is\n%s", log)
	}

	hash := finalVerdict(p)
	eval[any](p, `document.querySelector('dialog').close()`)
	eval[any](p, `[...document.querySelectorAll('header button')].find(b => b.innerText === 'copy as scenario').click()`)
	p.wait(`document.querySelectorAll('dialog pre').length === 2`)
	text := eval[string](p, `document.querySelectorAll('dialog pre')[1].textContent`)
	s, err := scenario.Parse("copied", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if report := sim.Run(sim.Options{Seed: 1, Scenario: s}); report.TraceHash != hash {
		t.Errorf("the copied file has the hash %s, and the page %s:\n%s", report.TraceHash, hash, text)
	}
}

// TestLessonHasTheHashOfTheCommandLine plays a shipped scenario to its end in the web UI, without injecting anything.
// The trace hash must match the hash of a command-line run.
func TestLessonHasTheHashOfTheCommandLine(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=kill-two-of-three&t=30")
	p.wait(`document.querySelector('.clock').innerText === '30.00 s'`)
	hash := finalVerdict(p)
	text, err := scenario.Text("kill-two-of-three")
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse("kill-two-of-three", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if report := sim.Run(sim.Options{Seed: 1, Scenario: s}); report.TraceHash != hash {
		t.Errorf("zeph sim run has the hash %s, and the page %s", report.TraceHash, hash)
	}
}

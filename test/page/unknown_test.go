package page

import (
	"testing"

	"zeph/internal/view"
	"zeph/internal/web/ui"
	"zeph/pkg/status"
)

// rateAt shows a moment of the timeline, and returns the rate that the timeline's canvas prints.
func rateAt(p *tab, moment string) string {
	p.t.Helper()
	return eval[string](p, `new Promise(resolve => {
		const pen = document.querySelector('#strip canvas').getContext('2d')
		pen.fillText = text => text.includes('ops/s') && resolve(text)
		const slider = document.querySelector('#strip input')
		slider.value = `+moment+`
		slider.oninput()
	})`)
}

// TestUnknownIsNotZero plays a real cluster that starts without a quorum, gains one, loses it and elects a new leader.
func TestUnknownIsNotZero(t *testing.T) {
	noLeader := func(ms int64) view.Frame { return view.Frame{TimeMS: ms, Verdict: view.NoLeader("")} }
	healthy := model{osds: 6, pgs: 32}
	busy := healthy.frame(2000)
	busy.Status.IO.ReadOps = 250
	collecting := healthy.frame(4000)
	collecting.Status.Known = false
	collecting.PGs.PGs[0] = status.PG{PG: "1.0", Pool: "demo", State: "unknown", Up: busy.PGs.PGs[0].Up,
		Acting: busy.PGs.PGs[0].Acting, Blocked: busy.PGs.PGs[0].Blocked}

	p := newTab(t, 1440, 900)
	frames := []view.Frame{noLeader(1000), busy, noLeader(3000), collecting, healthy.frame(5000), healthy.frame(9000)}
	p.open(record(t, ui.About{}, frames...) + "#t=1&pg=1.0")
	for _, c := range []struct{ name, moment, rate, place, text string }{
		{"no reply yet", "0", "ops/s unknown", "#legend", "^The OSDs and PGs are unknown"},
		{"busy", "1", "250 ops/s", "#legend", `32\s+clean`},
		{"no quorum", "2", "ops/s unknown", ".below", `as of 2.00 s[^]*\b0\s+clean[^]*32\s+unknown`},
		{"a new leader", "3", "ops/s unknown", "#selection", "Its size is unknown"},
		{"too few reports for a rate", "4", "ops/s unknown", "#selection", "5 objects"},
		{"idle", "5", "0 ops/s", "#legend", `32\s+clean`},
	} {
		if got := rateAt(p, c.moment); got != c.rate {
			t.Errorf("%s: the timeline says %q, want %q", c.name, got, c.rate)
		}
		p.says(c.place, c.text)
	}
}

// TestSimulatedClientsContinue checks that a lesson without a quorum shows what the clients and PGs really do.
func TestSimulatedClientsContinue(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#lesson=paused-leader&t=4.5")
	p.wait(`document.querySelector('.clock').innerText === '4.50 s'`)
	p.says("h1", "No monitor quorum")
	p.says("#legend", `16\s+clean`)
	if got := rateAt(p, "slider.max"); got[0] < '1' || got[0] > '9' {
		t.Errorf("the timeline says %q, although the clients continue", got)
	}
}

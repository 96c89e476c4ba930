package page

import (
	"strings"
	"testing"

	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// sick is a model cluster with one OSD down.
var sick = model{osds: 6, pgs: 32, down: []osdmap.OSDID{3}}

func TestRecordingOpensFromDisk(t *testing.T) {
	p := newTab(t, 1440, 900)
	p.open(record(t, ui.About{Name: "lab"}, model{osds: 6, pgs: 32}.frame(1000), sick.frame(5000)) + "#t=4")
	if got := p.text("h1"); got != "osd.3 is down" {
		t.Errorf("headline %q", got)
	}
	if got := p.text("[data-osd='3'] .name"); !strings.Contains(got, "down") {
		t.Errorf("the card of osd.3 says %q", got)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.asked) != 1 || !strings.HasPrefix(p.asked[0], "file:") {
		t.Errorf("requests %q, want only the file itself", p.asked)
	}
}

func TestTextsOfUsersStayText(t *testing.T) {
	hostile := `<img src=x onerror="document.title='taken'"><b>bold</b>`
	frame := sick.frame(1000)
	frame.PGs.PGs[0].Pool = hostile
	frame.Tree.Nodes[1].Name = hostile
	frame.Status.Health.Checks[0].Why = hostile
	frame.Status.Health.Checks[0].Next = []string{hostile, "zeph pg repair " + hostile}
	frame.Log = []status.LogLine{{Seq: 1, TimeMS: 1000, Text: hostile, Channel: "step"}}
	frame.Verdict.Headline = hostile
	const showsText = `(document.querySelector('#selection details')?.setAttribute('open', ''),
		document.querySelector('#selection').innerText.includes('<b>bold</b>'))`
	p := newTab(t, 1440, 900)
	p.open(record(t, ui.About{Name: hostile}, frame) + "#pg=1.0")
	p.wait(showsText)
	p.click("[data-osd='3'] .name")
	p.wait(showsText)
	for _, place := range []string{"h1", "#log", "#racks"} {
		if !strings.Contains(p.text(place), "<b>bold</b>") {
			t.Errorf("%s has %q", place, p.text(place))
		}
	}
	if n := eval[int](p, `document.querySelectorAll('img, b b').length`); n != 0 {
		t.Errorf("%d elements were made from texts", n)
	}
}

package page

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/web/ui"
)

// TestWrongAddress opens URLs with invalid parameters. The web UI must display a notice that explains what it shows
// instead.
func TestWrongAddress(t *testing.T) {
	server := serveSimulator(t)
	recording := record(t, ui.About{Name: "lab"}, sick.frame(1000))
	for _, c := range []struct {
		address string
		want    []string // nil: no notice
	}{
		{server.URL + "#lesson=nonsense&seed=abc&t=-4&show=more", []string{"no lesson nonsense; showing first-object", "seed=abc", "t=-4", "show=more"}},
		{recording + "#t=soon&osd=77&pg=9.9&mon=z", []string{"t=soon", "osd.77", "PG 9.9", "mon.z"}},
		{recording + "#osd=3&pg=1.0&theme=pink&seed=2&gp=1.1", []string{"also names osd.3", "theme=pink", "seed, which works only", "unknown parameter gp"}},
		{recording + "#t=0&osd=3", nil},
		{server.URL + "#lesson=kill-two-of-three&seed=2&t=1.5", nil},
	} {
		t.Run(c.address[strings.Index(c.address, "#")+1:], func(t *testing.T) {
			p := newTab(t, 1440, 900)
			p.open(c.address)
			p.wait(`document.querySelector('#selection h2')`)
			if len(c.want) > 0 {
				p.wait(`document.querySelector('.notice')`)
				p.picture("notice")
			}
			got := p.text(".notice")
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("the page says %q, want %q in it", got, want)
				}
			}
			if len(c.want) == 0 && got != "" {
				t.Errorf("the page says %q", got)
			}
		})
	}
}

// linksOnLab opens the owner's link with each parameter that selects something, and with one for the simulator.
func linksOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link() + "&pg=1.5")
	p.says("#selection h2", "^PG 1.5")
	p.paste(l.link() + "&osd=2")
	p.says("#selection h2", "^osd.2")
	p.paste(l.page + "/#mon=b")
	p.says("#selection h2", "^mon.b")
	p.paste(l.page + "/#pg=9.9&lesson=one-pg")
	p.says(".notice", "lesson, which works only in the simulator.*no PG 9.9")
}

// TestLinkToALaterMoment opens a link to a point in time that the simulator takes a long time to reach. The web UI must
// show that it is seeking, and the Space key must stop it.
func TestLinkToALaterMoment(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.do(chromedp.Navigate(server.URL + "#t=90000"))
	p.wait(`document.querySelector('h1')?.innerText === 'Simulating until 90000 s' && parseFloat(document.querySelector('.clock').innerText) > 1`)
	p.picture("simulating")
	p.press(" ")
	p.wait(`document.querySelector('h1:not(.waiting)') && document.querySelector('.play').ariaLabel === 'play'`)
}

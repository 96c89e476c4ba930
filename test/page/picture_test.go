package page

import (
	"flag"
	"os"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var picture = flag.String("picture", "", "write the README's picture to this file")

// TestPicture generates the README's picture: a lab under load, some seconds after one of its OSDs was killed.
func TestPicture(t *testing.T) {
	if *picture == "" {
		t.Skip("make picture runs this")
	}
	p := newTab(t, 1440, 900)
	l := startLab(t, "mon/mon_osd_down_out_interval=15s")
	p.open(l.link() + "&theme=dark")
	p.act("#tools", "Start client load", "^Clients are reading")
	p.wait(`/^[1-9]/.test(document.querySelector('.answers div:nth-child(2) p').innerText)`) // operations per second
	// Let the timeline show some history.
	time.Sleep(10 * time.Second)
	p.click("[data-osd='3'] .name")
	p.wait(`document.querySelector('.faults button')?.innerText === 'Kill'`)
	p.click(".faults button")
	p.wait(`/^Recovery starts in [78] s$/.test(document.querySelector('.answers div:last-child strong').innerText)`)
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(*picture, png, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

package page

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"zeph/internal/learn/lessons"
	"zeph/internal/web/ui"
)

// TestWhy goes from the simulator's menu to the recorded lessons, and steps through each of them. Every caption must
// come up, and the cause must not show before its step.
func TestWhy(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1440, 900)
	p.open(server.URL + "#play=0")
	if value := eval[string](p, `document.querySelector('#lesson select').lastChild.value`); value != "why" {
		t.Fatalf("the last lesson in the menu is %q", value)
	}
	p.do(chromedp.Navigate(server.URL + "/why.html"))
	all, err := lessons.Read(ui.Files())
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range nonEmpty(t, all) {
		eval[string](p, `location.hash = 'rule=`+l.Name+`'`)
		p.wait(fmt.Sprintf(`document.querySelector('h1')?.innerText === %q`, l.Rule))
		var captions []string
		cause := ""
		for step := 1; !eval[bool](p, `document.querySelector('#next').disabled`); step++ {
			p.click("#next")
			p.wait(fmt.Sprintf(`document.querySelector('#caption small').innerText.startsWith('step %d ')`, step))
			captions = append(captions, eval[string](p, `document.querySelector('#caption p').lastChild.data`))
			if cause == "" && eval[bool](p, `!!document.querySelector(".badge")`) {
				cause = captions[len(captions)-1]
			}
		}
		for _, s := range append(nonEmpty(t, l.Without.Steps()), nonEmpty(t, l.With.Steps())...) {
			if s.Caption != "" && !slices.Contains(captions, s.Caption) || s.Mark != "" && s.Mark != lessons.Wrong && s.Caption != cause {
				t.Errorf("%s: %q does not come up, or not with the cause, which shows with %q", l.Name, s.Caption, cause)
			}
		}
	}
	p.picture("why")
}

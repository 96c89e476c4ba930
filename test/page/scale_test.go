package page

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
)

// TestManyOSDs opens large clusters, and logs how long the browser takes to draw a new frame.
func TestManyOSDs(t *testing.T) {
	for _, m := range []model{{osds: 40, pgs: 256}, {osds: 200, pgs: 4096}, {osds: 1000, pgs: 32768}} {
		t.Run(fmt.Sprint(m.osds), func(t *testing.T) {
			m.down = []osdmap.OSDID{osdmap.OSDID(m.osds - 3)}
			well := m
			well.down = nil
			p := newTab(t, 1440, 900)
			p.open(record(t, ui.About{Name: "large"}, well.frame(1000), m.frame(5000)) + "#t=4&theme=dark")
			// The rack and host of the down OSD are shown first.
			p.wait(`document.querySelector('[data-osd="` + fmt.Sprint(m.osds-3) + `"]').getBoundingClientRect().top < 700`)
			p.picture("down")
			if n := eval[int](p, `document.querySelectorAll('[data-osd]').length`); n != m.osds {
				t.Errorf("%d OSDs on the map", n)
			}
			const redraw = `new Promise(done => {
				const began = performance.now()
				document.body.dispatchEvent(new KeyboardEvent('keydown', { key: '%s', bubbles: true }))
				requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now() - began)))
			})`
			var times []string
			for _, key := range []string{"ArrowLeft", "ArrowRight", "ArrowLeft", "ArrowRight"} {
				times = append(times, fmt.Sprintf("%.0f ms", eval[float64](p, fmt.Sprintf(redraw, key))))
			}
			t.Logf("%d OSDs, %d PGs: a change of all is drawn in %s", m.osds, m.pgs, strings.Join(times, ", "))
		})
	}
}

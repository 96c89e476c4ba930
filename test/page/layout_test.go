package page

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"zeph/internal/sim/scenario"
	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// TestPointerAndTouch checks that hovering over an action shows a preview. On a phone, tapping must bring the selection
// into view, and an action must ask for confirmation with the same preview.
func TestPointerAndTouch(t *testing.T) {
	server := serveSimulator(t)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#t=1&osd=3")
	x, y := p.middle(button(".faults", "Drain its data"))
	p.do(chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, x, y))
	p.says("#outcome.preview", `^Drain its data: \d+ of 32 PGs would be remapped`)
	p.wait(`document.querySelector('[data-osd="3"] .cell.leaves') && document.querySelector('.cell.arrives')`)
	p.fits()
	p.picture("hover")
	p.do(chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, 0, 0))
	p.wait(`!document.querySelector('.leaves, .arrives')`)

	p.do(chromedp.EmulateViewport(390, 740))
	p.picture("phone")
	tap := func(element string) {
		eval[any](p, element+`.dispatchEvent(new PointerEvent('click', { pointerType: 'touch', detail: 1, bubbles: true }))`)
	}
	tap(`document.querySelector('[data-osd="0"] .name')`)
	p.says("#selection h2", "^osd.0")
	if !eval[bool](p, `document.querySelector('#selection').getBoundingClientRect().top >= 0 &&
		document.querySelector('.faults').getBoundingClientRect().bottom <= innerHeight && document.documentElement.scrollWidth <= innerWidth`) {
		t.Error("the selection is not in view")
	}
	tap(button(".faults", "Mark out"))
	p.says("dialog[open]", "would be remapped")
	p.act("dialog", "Mark out", "is marked out")
	p.picture("tapped")
}

// TestTimelineLabelsDoNotOverlap crowds steps at both ends of the timeline, and records where their labels are drawn.
func TestTimelineLabelsDoNotOverlap(t *testing.T) {
	last := sick.frame(20_000)
	for i, ms := range []osdmap.UnixMilli{1000, 1100, 3000, 9000, 17_000, 18_500, 19_900, 20_000} {
		last.Log = append(last.Log, status.LogLine{TimeMS: ms, Channel: "step", Text: fmt.Sprintf("%d: slow disk by 300ms for 20s", i)})
	}
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, sick.frame(1000), last))
	for _, width := range []int64{1366, 390} {
		p.do(chromedp.EmulateViewport(width, 768))
		labels := eval[[]struct {
			Text              string
			Left, Right, Line float64
		}](p, `new Promise(done => {
			const pen = document.querySelector('#strip canvas').getContext('2d'), all = new Map()
			pen.fillText = (text, x, y) => all.set(text, { Text: text, Left: x, Right: x + pen.measureText(text).width, Line: y })
			dispatchEvent(new Event('resize'))
			requestAnimationFrame(() => done([...all.values()]))
		})`)
		if len(labels) < 4 {
			t.Errorf("width %d: only these labels: %v", width, labels)
		}
		for i, a := range labels {
			for _, b := range labels[:i] {
				if a.Line == b.Line && a.Left < b.Right && b.Left < a.Right {
					t.Errorf("width %d: %v overlaps %v", width, a, b)
				}
			}
		}
	}
}

// TestProjector checks that the OSDs fill a projector's screen, also inside a browser's window, and that every control
// stays visible, even if there are so many OSDs that they have to scroll.
func TestProjector(t *testing.T) {
	crowd := scenario.Lesson{Name: "crowd", Look: []string{}, Text: "name: crowd\ncluster: {osds: 36, hosts: 12, racks: 4, pg_num: 8}\n"}
	server := serveSimulator(t, crowd)
	for lesson, leastPitch := range map[string]float64{"lose-an-osd": 16, "crowd": 8} {
		p := newTab(t, 1280, 720)
		p.open(server.URL + "#t=0.5&osd=3&lesson=" + lesson)
		p.act(".faults", "Cut its links", "is partitioned")
		p.wait(button("#ongoing", "Heal partition"))
		p.click(".play")
		for _, size := range [][2]int64{{1280, 720}, {1024, 768}, {1280, 620}} {
			p.do(chromedp.EmulateViewport(size[0], size[1]))
			p.picture(fmt.Sprint(lesson, "-", size[0], "x", size[1]))
			got := eval[struct {
				Top, Racks, Pitch float64
				Hidden            []string
			}](p, `({
				Top: document.querySelector('main').offsetTop / innerHeight,
				Racks: document.querySelector('#racks').offsetHeight / innerHeight,
				Pitch: 18 * document.querySelector('.osd svg').getScreenCTM().a,
				Hidden: matching('#clients', ...['header', '#tools', '.below', '.faults', '#player']
					.map(part => part + ' :is(button, select)')).filter(e => {
					const r = e.getBoundingClientRect()
					return !e.contains(document.elementFromPoint(r.right - 6, r.bottom - 2))
				}).map(e => e.innerText),
			})`)
			if got.Top > 0.2 || got.Racks < 0.45 || got.Pitch < leastPitch || len(got.Hidden) > 0 {
				t.Errorf("%s at %v: %+v", lesson, size, got)
			}
		}
	}
}

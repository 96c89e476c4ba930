package page

import (
	"strings"
	"testing"
)

// handOver is JavaScript that reads a story to its end, takes the controls, and returns how the dashboard differs from
// the story's last state.
const handOver = `(async () => {
	const { teller, page } = view
	while (!teller.isClosing && !view.notice) await (teller.isAsking ? teller.predict(0) : teller.proceed())
	if (view.notice) throw new Error(view.notice)
	const { state, us } = view
	document.querySelector('#story-controls').click()
	while (document.querySelector('.pg-story')) await new Promise(requestAnimationFrame)
	const { time, frame, pgs } = page.moment
	const differences = []
	const compare = (what, got, want) => {
		if (String(got) !== String(want)) differences.push(what + ' is ' + got + ', but in the story ' + want)
	}
	compare('the time', time, Math.floor(us / 1000))
	for (const { name, process } of [...state.mons, ...state.osds]) {
		compare(name, frame.daemons.find(d => d.name === name).state, process)
	}
	for (const { name, down = false, out = false } of state.osds) {
		const node = frame.tree.nodes.find(n => n.name === name)
		compare(name + ' [down, out]', [node.status !== 'up', node.reweight === 0], [down, out])
	}
	for (const [name, up] of Object.entries(state.up ?? {})) {
		const pg = pgs.find(p => p.pg === name)
		compare('the acting set of ' + name, pg.acting.map(id => 'osd.' + id).sort(), [...up].sort())
	}
	const hasFault = frame.daemons.some(d => d.state !== 'runs' || d.cut) || frame.status.flags.length > 0
	if (!hasFault && pgs.every(pg => pg.state === 'active+clean')) {
		compare('the headline', frame.verdict.headline, 'All is well')
	}
	return differences
})()`

func checkHandOver(t *testing.T, lessons ...string) {
	p := newTab(t, 1366, 768)
	p.follow(serveSimulator(t).URL)
	p.hurry()
	if lessons == nil {
		lessons = eval[[]string](p, `import('./lessons/stories/pgstories.js').then(m => m.stories.map(story => story.name))`)
	}
	for _, lesson := range nonEmpty(t, lessons) {
		p.retell(lesson, 1, 3)
		if differences := eval[[]string](p, handOver); len(differences) > 0 {
			t.Errorf("%s: %s", lesson, strings.Join(differences, "; "))
		}
	}
}

// TestHandOverAfterADrain takes the controls after the one story that simulates beyond its stops.
func TestHandOverAfterADrain(t *testing.T) { checkHandOver(t, "add-a-host") }

func TestHandOverOfEveryLesson(t *testing.T) { checkHandOver(t) }

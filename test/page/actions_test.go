package page

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// button returns a JavaScript expression for the button with a label, inside the elements that a selector matches.
func button(within, label string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].find(b => b.innerText === %q)`, within+" button", label)
}

// says waits until an element's text matches a JavaScript regular expression.
func (p *tab) says(selector, pattern string) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`/%s/.test(document.querySelector(%q)?.innerText)`, pattern, selector))
}

// middle waits for an element and returns the coordinates of its center.
func (p *tab) middle(element string) (x, y float64) {
	p.t.Helper()
	p.wait(element)
	at := eval[[]float64](p, `{ const r = `+element+`.getBoundingClientRect(); [r.x + r.width / 2, r.y + r.height / 2] }`)
	return at[0], at[1]
}

// activate waits for the element that a JavaScript expression returns, and clicks it before a running cluster can move
// or replace it.
func (p *tab) activate(element string) {
	p.t.Helper()
	p.wait(`(e => e && (e.click(), true))(` + element + `)`)
}

// rewind pauses the run, and shows the moment with an index.
func (p *tab) rewind(moment int) {
	p.t.Helper()
	eval[any](p, fmt.Sprintf(`{ const time = document.querySelector('#strip input'); time.value = %d; time.oninput() }`, moment))
}

// isCurrent is a JavaScript expression that is true while frames arrive. Otherwise, the buttons are off.
const isCurrent = `!document.body.classList.contains('stale')`

// act clicks a button and waits for the status line to report the outcome.
func (p *tab) act(within, label, outcome string) {
	p.t.Helper()
	p.activate(isCurrent + " && " + button(within, label))
	p.says("#outcome:is(.good, .error)", outcome)
}

// choose selects an OSD, host or rack by the title of its panel, such as osd.3 or host h1.
func (p *tab) choose(title string) {
	p.t.Helper()
	selector := fmt.Sprintf(`[data-osd="%s"] .name`, strings.TrimPrefix(title, "osd."))
	if _, bucket, ok := strings.Cut(title, " "); ok {
		selector = fmt.Sprintf(`[data-bucket="%s"]`, bucket)
	}
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	p.activate(inSight(element) + " && " + element)
	p.says("#selection h2", "^"+title)
}

// settles waits until the cluster has the given numbers of OSDs and PGs, and all PGs are clean.
func (p *tab) settles(osds, pgs int) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`document.querySelectorAll('.osd:not(.down, .dead)').length === %d && !document.querySelector('.resize') &&
		/^%d PGs\s+%[2]d\s+clean/.test(document.querySelector('#legend').innerText)`, osds, pgs))
}

// previews gives a button the keyboard focus, and waits for its preview.
func (p *tab) previews(within, label string) {
	p.t.Helper()
	p.wait(button(within, label))
	eval[any](p, `document.activeElement.blur(); `+button(within, label)+".focus({ focusVisible: true })")
	p.says("#outcome.preview", "^"+label+": ")
}

// readReplicas is a JavaScript expression for the number of PGs on each OSD's card.
const readReplicas = `matching('.osd').map(card => parseInt(card.querySelector('small')?.innerText))`

// moves previews a UI action, executes it, and waits until the PG distribution matches the preview. pgs is the total
// number of PGs after the action.
func (p *tab) moves(within, label, outcome string, pgs int) {
	p.t.Helper()
	want, splits := eval[[]int](p, readReplicas), pgs/eval[int](p, `parseInt(document.querySelector('.total').innerText)`)
	p.previews(within, label)
	p.wait(`document.querySelector('.change')`)
	changes := eval[[]int](p, `matching('.osd').map(card =>
		[...card.querySelectorAll('.change b')].reduce((n, b) => n + Number(b.innerText.replace('−', '-')), 0))`)
	for i, change := range changes {
		want[i] = want[i]*splits + change
	}
	p.act(within, label, outcome)
	p.wait(fmt.Sprintf(`'[' + %s.join(' ') + ']' === '%v'`, readReplicas, want))
	p.settles(len(want), pgs)
}

// grows previews and executes an action that adds OSDs, and waits until they hold as many PGs as the preview predicted.
func (p *tab) grows(label string, osds int) {
	p.t.Helper()
	p.previews("#tools", label)
	gets := regexp.MustCompile(`would get (\d+) replicas`).FindStringSubmatch(p.text("#outcome"))
	if gets == nil {
		p.t.Fatalf("the preview of %s is %q", label, p.text("#outcome"))
	}
	old := eval[int](p, `document.querySelectorAll('.osd').length`)
	p.act("#tools", label, "^Added")
	p.wait(fmt.Sprintf(`document.querySelectorAll('.osd').length === %d && matching('.osd')
		.filter(card => card.dataset.osd >= %d).reduce((n, card) => n + parseInt(card.querySelector('small')?.innerText), 0) === %s`, osds, old, gets[1]))
	p.settles(osds, 32)
}

// fits checks that neither the window nor the cluster diagram needs scrolling, and that all action buttons are visible.
func (p *tab) fits() {
	p.t.Helper()
	misfits := eval[[]string](p, `[
		...[document.documentElement, document.querySelector('#map')].filter(e => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth),
		...matching('#tools button', '.faults button', '.osd').filter(e => {
			const r = e.getBoundingClientRect()
			return !e.contains(document.elementFromPoint(r.x + r.width / 2, r.bottom - 2))
		})].map(e => e.id || e.innerText.slice(0, 20))`)
	if len(misfits) > 0 {
		p.t.Errorf("these do not fit: %q", misfits)
	}
}

// useEveryAction exercises every UI action on a healthy, idle cluster of six OSDs on three hosts. host is the name of a
// host that contains neither osd.0 nor osd.5, and pool is the name of the only pool.
func useEveryAction(p *tab, host, pool string) {
	p.settles(6, 32)
	p.act("#tools", "Start client load", "^Clients are reading")
	p.says(".answers div:nth-child(2) p", "^[1-9]")
	p.act("#tools", "Stop client load", "has stopped")
	p.wait(button("#tools", "Start client load"))

	p.choose("osd.0")
	p.fits()
	p.act(".faults", "Corrupt a block", "is corrupt")
	p.act("#tools", "Deep-scrub all PGs", "being scrubbed")
	p.wait(`document.querySelector('.osd .cell.inconsistent')`)
	p.act("#tools", "Repair PGs", "^Repairing")
	p.settles(6, 32)

	p.act(".faults", "Cut its links", "^osd.0 is partitioned")
	p.choose("host " + host)
	p.act(".faults", "Cut its links", "is partitioned")
	// Wait until the monitors have marked the partitioned OSDs down.
	p.wait(`document.querySelectorAll('.osd.down').length === 3`)
	p.fits()
	p.picture("partitions")
	p.wait(`document.querySelectorAll('.osd.cut').length === 3 && document.querySelector('.host.cut') && !document.querySelector('.cell.missing')`)
	p.says("#verdict h1", "partitioned")
	p.act(".partition:first-child", "Heal partition", "osd.0 is healed")
	p.wait(`document.querySelector('[data-osd="0"]:not(.down, .dead)') && document.querySelectorAll('.osd.down').length === 2`)
	p.says("#ongoing", "^host "+host+` partitioned\s+Heal partition$`)
	p.choose("osd." + eval[string](p, `document.querySelector('.host.cut .osd').dataset.osd`))
	p.act(".faults", "Heal partition", "host "+host+" is healed")
	p.settles(6, 32)
	p.choose("host " + host)

	p.act(".faults", "Drain its data", "add a host first")
	p.grows("Add host", 8)
	p.moves(".faults", "Drain its data", "has CRUSH weight 0", 32)
	p.moves(".faults", "Set weight to 1", "again", 32)
	p.grows("Add OSD", 9)
	p.says(".growth", `osd.8 joined, so \d+ of 96 replicas .* moved.* uneven, because`)
	p.choose("osd.5")
	p.moves(".faults", "Double weight", "has CRUSH weight 2", 32)
	p.moves("#tools", "Double the PGs", "into 64 PGs", 64)

	p.activate(button("#tools", "Create pool"))
	const form = `document.querySelector('dialog[open] form')`
	eval[any](p, fmt.Sprintf(`{ const form = %s; form.pool.value = %q; form.pgs.value = 4; form.requestSubmit() }`, form, pool))
	p.says("dialog[open] .refusal", "already exists")
	p.pictures("rejected-pool")
	eval[any](p, form+`.pool.value = 'more'; `+form+`.requestSubmit()`) // it still has the number of PGs
	p.says("#outcome.good", "has been created")
	p.wait("!" + form)
	p.settles(9, 68)

	p.previews("#tools", "Turn balancer on")
	p.act("#tools", "Turn balancer on", "balancer is on")
	p.wait(`document.querySelector('.osd .upmap')`)
	p.picture("balanced")
	p.act("#tools", "Turn balancer off", "balancer is off")

	p.choose("rack r1")
	p.act(".faults", "Pause", "^Rack r1 is paused")
	p.act(".faults", "Resume", "running again")
}

// TestActionsInTheSimulator exercises every UI action on a simulated cluster. It also checks that the actions violate
// no guarantee, and that the scenario recorded from them reproduces the run.
func TestActionsInTheSimulator(t *testing.T) {
	// No OSD is marked out, however long a partition lasts on a busy machine.
	lesson := scenario.Lesson{Name: "quick", Look: []string{}, Text: `
cluster: {mons: 3, osds: 6, hosts: 3, racks: 2, pg_num: 32}
settings: {balancer_interval: 1s, target_max_misplaced_ratio: 100 %, mon_osd_down_out_interval: 600s}
workload: {writers: 1, readers: 1, objects: 64, think: 20ms}
`}
	server := serveSimulator(t, lesson)
	p := newTab(t, 1366, 768)
	p.open(server.URL + "#lesson=quick&t=2")
	eval[any](p, `document.querySelector('#player [aria-label^=speed]').click()`)
	p.act("#tools", "Stop client load", "has stopped")
	useEveryAction(p, "h1", "sim")

	hash := finalVerdict(p)
	if title := p.text("dialog h2"); title != "All guarantees held" {
		t.Errorf("the checkers say: %s", p.text("dialog"))
	}
	eval[any](p, `document.querySelector('dialog').close(); `+button("header", "copy as scenario")+".click()")
	p.wait(`document.querySelectorAll('dialog pre').length === 2`)
	text := eval[string](p, `document.querySelectorAll('dialog pre')[1].textContent`)
	s, err := scenario.Parse("copied", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if report := sim.Run(sim.Options{Seed: 1, Scenario: s}); report.TraceHash != hash {
		t.Errorf("the copied file has the hash %s, and the web UI %s:\n%s", report.TraceHash, hash, text)
	}
}

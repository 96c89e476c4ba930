package page

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// monCard returns the selector of a monitor's card in the Raft view.
func monCard(mon string) string { return "[data-mon=" + mon + "]" }

func (p *tab) hasRole(mon, role string) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`document.querySelector(%q)?.dataset.role === %q`, monCard(mon), role))
}

// leaderOtherThan waits until the Raft view shows another monitor as the leader, and returns that one.
func (p *tab) leaderOtherThan(mon string) string {
	p.t.Helper()
	p.wait(`window.leader = document.querySelector('[data-mon][data-role=leader]:not(` + monCard(mon) + `)')?.dataset.mon`)
	return eval[string](p, `leader`)
}

// showsTwoLeaders steps through the election that has replaced a paused leader, once that one is a follower.
func showsTwoLeaders(p *tab, old string) {
	p.t.Helper()
	// A busy machine causes further elections, and may even have deposed the leader before it was paused.
	term := eval[int](p, `fetch('api/raft').then(r => r.json()).then(({ elections }) => {
		const won = elections.filter(e => e.steps.some(s => s.kind === 'wins'))
		return (won.findLast(e => e.steps.some(s => s.mon === '`+old+`' && s.kind === 'steps-down')) ?? won.at(-1)).term
	})`)
	p.activate(button(".raft-terms", fmt.Sprint("term ", term)))
	p.says(".raft-controls", "step 1 of")
	p.press(kb.ArrowRight + kb.ArrowRight)
	p.says(".raft-controls", "step 3 of")
	p.activate(`matching('.raft-steps button').find(b => b.innerText.includes('is the leader of term'))`)
	p.wait(`document.querySelectorAll('.raft-stage [data-role=leader]').length ===
		1 + matching('.raft-steps .later').filter(step => step.innerText.includes('steps down')).length`)
}

// staysAtItsStep reloads the Raft view, and then lets a step arrive that comes before the chosen one.
func staysAtItsStep(p *tab) {
	p.t.Helper()
	caption, position := p.text(".raft-caption"), p.text(".raft-controls span")
	p.untilReloaded(`location.reload()`)
	p.contains(".raft-caption", caption)
	p.contains(".raft-controls", position)
	eval[any](p, `{
		const original = fetch
		window.fetch = async (address, how) => {
			const response = await original(address, how)
			if (address !== 'api/raft') return response
			const raft = await response.json()
			for (const { steps } of raft.elections) steps.unshift({ mon: 'a', kind: 'late', text: 'a late arrival', count: 1 })
			return Response.json(raft)
		}
	} null`)
	p.says(".raft-steps", "a late arrival")
	if got := p.text(".raft-caption"); got != caption {
		p.t.Errorf("the view has moved from %q to %q", caption, got)
	}
}

// raftOnLab does the exercises of docs/experiment/raft.md with the buttons of the Raft view.
func raftOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	act := func(mon, label, outcome string) {
		t.Helper()
		p.activate(isCurrent + " && " + button(monCard(mon), label))
		p.says(".raft-status.good", "mon."+mon+" "+outcome)
	}

	p.push("#raft")
	cluster := "--cluster=" + filepath.Join(l.dir, "zeph.yaml")
	l.zeph(cluster, "flag", "set", "nodeep-scrub")
	l.zeph(cluster, "flag", "unset", "nodeep-scrub")
	p.wait(`[...document.querySelectorAll('.raft-log button')].find(b => /^epoch \d+: .*nodeep-scrub set/.test(b.innerText) && (b.click(), true))`)
	p.says(".raft-caption", "appends entry")
	p.press(kb.ArrowRight)
	p.says(".raft-caption", "sends entry")
	p.says(".raft-steps", "commits entry")
	p.pictures("change")
	eval[any](p, button(".raft-terms", "Newest election")+".click()")

	old := p.leaderOtherThan("none")
	act(old, "Pause", "is paused")
	p.hasRole(old, "no reply")
	p.leaderOtherThan(old)
	p.push(`.raft-terms [title$=won]`)
	// If both followers time out at once, they split the votes, and the term that one of them wins starts with a retry.
	p.says(".raft-steps", "(times out|tries again)[^]*grants mon.. its vote[^]*is the leader of term")
	p.pictures("paused")
	act(old, "Resume", "is running again")
	p.hasRole(old, "follower")
	showsTwoLeaders(p, old)
	p.pictures("resumed")
	staysAtItsStep(p)
	eval[any](p, button(".raft-terms", "Newest election")+".click()")

	act("b", "Kill", "has been killed")
	act("c", "Kill", "has been killed")
	p.hasRole("a", "candidate")
	p.says(".raft-head", "No leader is known")
	p.says(".raft-steps", "gets no pre-vote from mon.b")
	p.says(".raft-steps", `tries again \(\d+ times\)`)
	p.wait(button(monCard("c"), "Start"))
	p.pictures("minority")
	p.exported("do: kill, on: mon.c")
	if eval[bool](p, `[document.documentElement, ...matching('.raft-now', '.raft-past')].some(e => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth)`) {
		t.Error("the view does not fit")
	}

	// A visitor sees the same without buttons, even if the server starts now.
	p.do(chromedp.EmulateViewport(390, 844))
	p.open(l.serveAsCluster(t) + "#raft")
	p.says(monCard("a"), "candidate")
	p.picture("phone")
	if n := eval[int](p, `document.querySelectorAll('.raft-mons button').length`); n != 0 {
		t.Errorf("a read-only web UI has %d buttons", n)
	}
	if eval[bool](p, `document.documentElement.scrollWidth > document.documentElement.clientWidth`) {
		t.Error("the view is wider than a phone")
	}

	p.open(l.link() + "&raft")
	act("b", "Start", "has been started")
	act("c", "Start", "has been started")
	p.says(".raft-head", "is the leader")
	p.press(kb.Escape)
	p.settles(6, 32)
}

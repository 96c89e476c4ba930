package page

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// raftOnLab does the exercises of docs/experiment/raft.md with the buttons of the Raft view.
func raftOnLab(t *testing.T, l *lab) {
	p := newTab(t, 1366, 768)
	p.open(l.link())
	card := func(mon string) string { return fmt.Sprintf("[data-mon=%s]", mon) }
	is := func(mon, role string) {
		t.Helper()
		p.wait(fmt.Sprintf(`document.querySelector(%q)?.dataset.role === %q`, card(mon), role))
	}
	act := func(mon, label, outcome string) {
		t.Helper()
		p.activate(button(card(mon), label))
		p.says(".raft-status.good", "mon."+mon+" "+outcome)
	}
	pictures := func(name string) {
		for _, theme := range []string{"dark", "light"} {
			eval[any](p, fmt.Sprintf(`document.documentElement.dataset.theme = %q`, theme))
			p.picture(name + "-" + theme)
		}
	}
	const leader = `document.querySelector('[data-mon][data-role=leader]')?.dataset.mon`

	p.push("#raft")
	cluster := "--cluster=" + filepath.Join(l.dir, "zeph.yaml")
	l.zeph(cluster, "flag", "set", "nodeep-scrub")
	l.zeph(cluster, "flag", "unset", "nodeep-scrub")
	p.wait(`[...document.querySelectorAll('.raft-log button')].find(b => /^epoch \d+: .*nodeep-scrub set/.test(b.innerText) && (b.click(), true))`)
	p.says(".raft-caption", "appends entry")
	p.press(kb.ArrowRight)
	p.says(".raft-caption", "sends entry")
	p.says(".raft-steps", "commits entry")
	pictures("change")
	eval[any](p, button(".raft-terms", "Newest election")+".click()")

	p.wait(leader)
	old := eval[string](p, leader)
	act(old, "Pause", "is paused")
	is(old, "no reply")
	p.wait(leader)
	p.push(`.raft-terms [title$=won]`)
	// If both followers time out at once, they split the votes, and the term that one of them wins starts with a retry.
	p.says(".raft-steps", "(times out|tries again)[^]*grants mon.. its vote[^]*is the leader of term")
	pictures("paused")
	act(old, "Resume", "is running again")
	is(old, "follower")
	p.push(`.raft-terms [title$=won]`)
	p.says(".raft-steps", "mon."+old+" (steps down|follows)")
	p.says(".raft-controls", "step 1 of")
	p.press(kb.ArrowRight + kb.ArrowRight)
	p.says(".raft-controls", "step 3 of")
	pictures("resumed")
	eval[any](p, button(".raft-terms", "Newest election")+".click()")

	act("b", "Kill", "has been killed")
	act("c", "Kill", "has been killed")
	is("a", "candidate")
	p.says(".raft-head", "No leader is known")
	p.says(".raft-steps", "gets no pre-vote from mon.b")
	p.says(".raft-steps", `tries again \(\d+ times\)`)
	p.wait(button(card("c"), "Start"))
	pictures("minority")
	if eval[bool](p, `[document.documentElement, ...matching('.raft-now', '.raft-past')].some(e => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth)`) {
		t.Error("the view does not fit")
	}

	// A visitor sees the same without buttons, even if the server starts now.
	p.do(chromedp.EmulateViewport(390, 844))
	p.open(l.serveAsCluster(t) + "#raft")
	p.says(card("a"), "candidate")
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

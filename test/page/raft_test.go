package page

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"zeph/internal/core/raftrecord"
	"zeph/internal/view/raftview"
)

// monCard returns the selector of a monitor's card in the Raft view.
func monCard(mon string) string { return "[data-mon=" + mon + "]" }

func (p *tab) hasRole(mon, role string) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`document.querySelector(%q)?.dataset.role === %q`, monCard(mon), role))
}

// isDrawnAs waits until the diagram shows why a monitor does not reply.
func (p *tab) isDrawnAs(mon, state string) {
	p.t.Helper()
	p.wait(fmt.Sprintf(`matching('.raft-stage .node').some(node => /^mon.%s.*%s/.test(node.textContent))`, mon, state))
}

// leaderOtherThan waits until the Raft view shows another monitor as the leader, and returns that one.
func (p *tab) leaderOtherThan(mon string) string {
	p.t.Helper()
	p.wait(`window.leader = document.querySelector('[data-mon][data-role=leader]:not(` + monCard(mon) + `)')?.dataset.mon`)
	return eval[string](p, `leader`)
}

// interceptRaft is a script that keeps the newest reply of api/raft in raftReply, or replies with what fixRaft has
// stored, which survives a reload.
const interceptRaft = `{
	const original = fetch
	window.fixedPolls = 0
	window.fetch = async (address, how) => {
		if (address !== 'api/raft') return original(address, how)
		if (sessionStorage.raft) {
			fixedPolls++
			return Response.json(JSON.parse(sessionStorage.raft))
		}
		const response = await original(address, how)
		if (response.ok) window.raftReply = await response.clone().json()
		return response
	}
}`

// openRaft opens the Raft view, and intercepts its polls until the page is reloaded.
func openRaft(p *tab) {
	p.t.Helper()
	eval[bool](p, interceptRaft+"; true")
	p.push("#raft")
}

// fixRaft makes the view show one reply until unfixRaft. Real replies differ from poll to poll, because the order of
// steps that the records can establish depends on how fast the monitors reply.
func fixRaft(p *tab, raft *raftview.View) {
	p.t.Helper()
	text, err := json.Marshal(raft)
	if err != nil {
		p.t.Fatal(err)
	}
	eval[any](p, `sessionStorage.raft = JSON.stringify(`+string(text)+`); fixedPolls = 0`)
	p.wait(`fixedPolls >= 2`) // polls do not overlap, so the view has taken the first one
}

func unfixRaft(p *tab) { eval[any](p, `delete sessionStorage.raft`) }

// takeover returns an election that mon.b wins before mon.a steps down from the role was. The role is empty if the
// records do not show that order.
func takeover(term uint64, was raftrecord.Role) raftview.Story {
	return raftview.Story{Term: term, Title: fmt.Sprintf("term %d: mon.b won", term), Leader: "b", Steps: []raftview.Step{
		{Mon: "b", Kind: raftrecord.TimesOut, Text: "mon.b times out", Was: raftrecord.Follower, Role: raftrecord.Candidate},
		{Mon: "b", Kind: raftrecord.Wins, Text: "mon.b is the leader of term", Role: raftrecord.Leader},
		{Mon: "a", Kind: raftrecord.StepsDown, Text: "mon.a steps down", Was: was, Role: raftrecord.Follower},
	}}
}

// leadersAtWin steps through an election, and checks which monitors are drawn as leaders once it is won.
func leadersAtWin(p *tab, story raftview.Story, want ...string) {
	p.t.Helper()
	p.activate(fmt.Sprintf(`matching('.raft-terms button').find(b => b.title === %q)`, story.Title))
	p.says(".raft-controls", "step 1 of")
	p.press(kb.ArrowRight + kb.ArrowRight)
	p.says(".raft-controls", "step 3 of")
	p.activate(`matching('.raft-steps button').find(b => b.innerText.includes('is the leader of term'))`)
	p.says(".raft-caption", "is the leader of term")
	got := eval[[]string](p, `matching('.raft-stage [data-role=leader]').map(e => e.querySelector('text').textContent.replace('mon.', ''))`)
	slices.Sort(want)
	if !slices.Equal(got, slices.Compact(want)) {
		p.t.Errorf("the leaders are %q, want %q: %+v", got, want, story)
	}
}

// showsTwoLeaders steps through the election that has replaced a paused leader, once that one is a follower. A busy
// machine causes further elections, may have deposed the leader before it was paused, and blurs the order of steps. Two
// made-up elections therefore cover both outcomes. The polls must be intercepted, and the view stays fixed afterwards.
func showsTwoLeaders(p *tab, old string) {
	p.t.Helper()
	p.wait(`window.raftReply?.mons.every(m => m.state) && (window.wholeReply = raftReply)`)
	raft := eval[raftview.View](p, `wholeReply`)
	var actual raftview.Story
	var leaders []string
	hasOld := false
	for _, story := range raft.Elections {
		win := slices.IndexFunc(story.Steps, func(s raftview.Step) bool { return s.Kind == raftrecord.Wins })
		deposesOld := slices.ContainsFunc(story.Steps, func(s raftview.Step) bool {
			return s.Mon == old && s.Kind == raftrecord.StepsDown
		})
		if win < 0 || (hasOld && !deposesOld) {
			continue
		}
		actual, leaders, hasOld = story, []string{story.Leader}, deposesOld
		for _, s := range story.Steps[win:] {
			if s.Was == raftrecord.Leader {
				leaders = append(leaders, s.Mon)
			}
		}
	}
	ordered, unordered := takeover(1001, raftrecord.Leader), takeover(1002, "")
	raft.Elections = append(raft.Elections, ordered, unordered)
	fixRaft(p, &raft)
	leadersAtWin(p, ordered, "a", "b")
	leadersAtWin(p, unordered, "b")
	leadersAtWin(p, actual, nonEmpty(p.t, leaders)...)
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
	p.do(beforeEachPage(interceptRaft))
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
	p.isDrawnAs(old, "paused")
	p.pictures("paused")
	act(old, "Resume", "is running again")
	p.hasRole(old, "follower")
	showsTwoLeaders(p, old)
	p.pictures("resumed")
	staysAtItsStep(p)
	unfixRaft(p)
	eval[any](p, button(".raft-terms", "Newest election")+".click()")

	act("b", "Kill", "has been killed")
	act("c", "Kill", "has been killed")
	p.hasRole("a", "candidate")
	p.says(".raft-head", "No leader is known")
	p.says(".raft-steps", "gets no pre-vote from mon.b")
	p.says(".raft-steps", `tries again \(\d+ times\)`)
	p.wait(button(monCard("c"), "Start"))
	p.isDrawnAs("b", "dead")
	p.pictures("minority")
	p.exported("do: kill, on: mon.c")
	if eval[bool](p, `[document.documentElement, ...matching('.raft-now', '.raft-past')].some(e => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth)`) {
		t.Error("the view does not fit")
	}

	// A visitor sees the same without buttons, even if the server starts now.
	p.do(chromedp.EmulateViewport(390, 844))
	p.open(l.serveAsCluster(t) + "#raft")
	p.says(monCard("a"), "candidate")
	p.isDrawnAs("b", "no reply")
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

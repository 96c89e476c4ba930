package objecter

import (
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// slowPlay is a client with a map and elastic timeouts, which reads one object.
type slowPlay struct{ *play }

func newSlowPlay(t *testing.T) slowPlay {
	p := newPlay(t)
	wide := pool(2, "wide") // every OSD is a primary
	wide.PGNum, wide.PGPNum = 32, 32
	p.change(func(c *osdmap.Change) { c.Pools = []osdmap.Pool{wide} })
	p.o.cfg.Elastic, p.o.cfg.MaxOps = true, 100
	p.do([]string{"getmap", "1"})
	p.answerMaps(1, p.newest())
	return slowPlay{p}
}

func (p slowPlay) read(length uint64, timeout time.Duration) *op {
	p.step(Read{Token: core.Token{N: 100 + p.o.lastID}, Object: Object{Pool: Pool{Name: "demo"}, Name: "a"},
		Steps: []wire.Step{{Op: wire.StepRead, Length: length}}, Timeout: timeout})
	return p.o.ops.last
}

func (p slowPlay) reply(op *op) {
	p.step(core.Answered{Token: core.Token{N: op.lastCall}, Body: &wire.ReadReply{}})
}

// backlog reports a backlog at a peer every second, until the given time.
func (p slowPlay) backlog(at core.Peer, until time.Duration) {
	for p.now.Mono < until {
		p.passTime(p.now.Mono + time.Second)
		p.step(core.Backlog{Peer: at, Class: wire.Data})
	}
}

func TestBacklogExtendsOnlyDefaultTimeouts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		timeout, backlog, want time.Duration
		isElsewhere            bool
	}{
		"default":        {0, time.Minute, 90 * time.Second, false},
		"given":          {30 * time.Second, time.Minute, 30 * time.Second, false},
		"at another OSD": {0, time.Minute, 30 * time.Second, true},
		"endless":        {0, 2 * maxStretch, maxStretch, false},
	} {
		p := newSlowPlay(t)
		op := p.read(4<<20, c.timeout)
		at := op.sentTo.Peer
		if c.isElsewhere {
			at.Entity = entity("osd.9")
		}
		p.backlog(at, c.backlog)
		p.passTime(max(c.backlog, c.want))
		if !op.ended || op.deadline != c.want || op.sends != 1 {
			t.Errorf("%s: ended %v at %v after %d sends, want %v", name, op.ended, op.deadline, op.sends, c.want)
		}
	}
}

func TestWindowFollowsTheLink(t *testing.T) {
	t.Parallel()
	p := newSlowPlay(t)
	first := p.read(4<<20, 0)
	p.backlog(first.sentTo.Peer, 10*time.Second)
	p.reply(first)
	var ops []*op
	for range 30 {
		ops = append(ops, p.read(4<<20, 0))
	}
	if small := p.read(100, 0); small.queued || p.o.budget.large != minWindowOps {
		t.Fatalf("%d large reads are in flight, and a small one is queued: %v", p.o.budget.large, small.queued)
	}
	p.backlog(first.sentTo.Peer, 2*time.Minute)
	for i, op := range ops {
		if op.ended {
			t.Fatalf("read %d has timed out behind the others", i)
		}
		p.reply(op)
	}
	if p.o.budget.window != 0 {
		t.Errorf("the window is still %d bytes after many fast replies", p.o.budget.window)
	}
}

func TestStarvedConnectionIsNotUnreachable(t *testing.T) {
	t.Parallel()
	p := newSlowPlay(t)
	p.o.cfg.Unreachable = 5 * time.Second
	op := p.read(4<<20, 0)
	p.reach[op.sentTo.Entity.String()] = "hung"
	p.backlog(core.Peer{Entity: entity("osd.9")}, 15*time.Second)
	if op.ended {
		t.Fatal("the read has failed while another connection filled the link")
	}
	p.passTime(20 * time.Second)
	if !op.ended {
		t.Error("the read still waits, although the link is free and the OSD is silent")
	}
}

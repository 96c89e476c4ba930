package objecter

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

const chunk = 4 << 20

func (p slowPlay) readChunk(name string) *op {
	p.step(Read{Token: core.Token{N: 100 + p.o.lastID}, Object: Object{Pool: Pool{Name: "wide"}, Name: name},
		Steps: []wire.Step{{Op: wire.StepRead, Length: chunk}}})
	return p.o.ops.last
}

// onThreeOSDs returns the names of objects that have different primaries.
func (p slowPlay) onThreeOSDs() (names []string) {
	seen := map[core.Peer]bool{}
	for i := 0; len(names) < 3 && i < 100; i++ {
		op := p.readChunk(fmt.Sprint(i))
		p.reply(op)
		if !seen[op.sentTo.Peer] {
			seen[op.sentTo.Peer] = true
			names = append(names, op.obj.Name)
		}
	}
	return names
}

func (p slowPlay) readSlowly(name string) {
	op := p.readChunk(name)
	p.backlog(op.sentTo.Peer, p.now.Mono+10*time.Second)
	p.reply(op)
}

// fillWindow starts more reads than the whole budget allows, and returns the last one.
func (p slowPlay) fillWindow(name string) (last *op) {
	for range 30 {
		last = p.readChunk(name)
	}
	return last
}

func TestWindowHoldsOnlyWhatJoinsABacklog(t *testing.T) {
	t.Parallel()
	p := newSlowPlay(t)
	names := p.onThreeOSDs()
	p.readSlowly(names[0])
	if !p.fillWindow(names[0]).queued || p.o.budget.ops != minWindowOps {
		t.Errorf("%d reads are in flight to the slow OSD", p.o.budget.ops)
	}
	if p.readChunk(names[1]).queued {
		t.Error("a read from another OSD is held")
	}
}

func TestWindowNoticesTheClientsOwnLink(t *testing.T) {
	t.Parallel()
	for _, isThirdFast := range []bool{false, true} {
		p := newSlowPlay(t)
		names := p.onThreeOSDs()
		p.readSlowly(names[0])
		p.readSlowly(names[1])
		if isThirdFast {
			op := p.readChunk(names[2])
			p.step(core.Answered{Token: core.Token{N: op.lastCall}, Body: &wire.ReadReply{}, Bulk: make([]byte, chunk)})
		}
		p.fillWindow(names[0])
		second, third := p.readChunk(names[1]), p.readChunk(names[2])
		if !second.queued || third.queued == isThirdFast {
			t.Errorf("the third OSD is fast: %v; held: %v and %v", isThirdFast, second.queued, third.queued)
		}
	}
}

// Otherwise a steady stream of shorter operations would keep the budget too full for it.
func TestHeldOperationKeepsItsTurnForTheBudget(t *testing.T) {
	t.Parallel()
	p := newSlowPlay(t)
	names := p.onThreeOSDs()
	p.readSlowly(names[0])
	var slow *op
	for range minWindowOps {
		slow = p.readChunk(names[0])
	}
	p.step(Read{Token: core.Token{N: 100 + p.o.lastID}, Object: Object{Pool: Pool{Name: "wide"}, Name: names[0]},
		Steps: []wire.Step{{Op: wire.StepRead, Length: 2 * chunk}}})
	held := p.o.ops.last
	fast := p.readChunk(names[1])
	p.o.cfg.MaxBytes = p.o.budget.bytes
	p.reply(slow)
	later := p.readChunk(names[1])
	p.reply(fast)
	if held.queued || !later.queued {
		t.Errorf("the held read waits: %v; a later one waits: %v", held.queued, later.queued)
	}
}

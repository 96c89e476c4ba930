package objecter

import (
	"strings"
	"testing"
)

// These tests cover the attacks whose defenses can be observed at the client.

// all executes the given script commands and returns the trace of the client's actions.
func (p *play) all(lines ...string) string {
	p.trace.Reset()
	for _, line := range lines {
		p.do(strings.Fields(line))
	}
	return p.trace.String()
}

func TestFalseEpochHintDoesNotStallClient(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	p.all("monitors answer", "getmap m", "hint mon.b 4294967295", "at 10ms")
	if got := p.all("lookup l nothing", "at 5s"); !strings.Contains(got, "no such pool") {
		t.Errorf("a false hint stops the client: %q", got)
	}
	if p.o.maps.follower.Mentioned() != p.o.epoch() {
		t.Errorf("it still looks for epoch %d", p.o.maps.follower.Mentioned())
	}
}

// A client gets a new ticket when its caps change or its key is replaced. The caller sees an error only if the new caps
// forbid the operation.
func TestWritesContinueWithNewTicket(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	p.all("write w1 demo/a full=x", "maps 1")
	if got := p.all("fails 2 log-in-again", "at 50ms", "ok 3 2'1"); !strings.Contains(got, "w1 done: ok 2'1") {
		t.Errorf("%q", got)
	}
	if got := p.all("write w2 demo/a full=y", "fails 4 log-in-again", "at 100ms", "fails 5 no-access"); !strings.Contains(got, "w2 done: failed (no access") {
		t.Errorf("%q", got)
	}
}

package osd

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// These tests cover the attacks whose defenses can be observed at an OSD.

// newGuarded returns osd.0 in a cluster that requires authentication and has the pools 1, "app", and 2, "other".
func newGuarded(t *testing.T) *play {
	p := newPlay(t)
	for _, line := range []string{"mkfs 0", "change up 1; up 2; up 3; up 4; up 5", "key", "start", "change me; pool 1 app; pool 2 other", "ok 1",
		"auth version=5 time=1 daemons clients", "beacons term=1", "hint", "at 1s"} {
		p.do(strings.Fields(line))
	}
	return p
}

// sends delivers the message that line describes to the OSD, and returns the trace of the OSD's effects.
func (p *play) sends(line string) string {
	p.trace.Reset()
	p.do(strings.Fields("from " + line))
	return p.trace.String()
}

// wrongPrimary is the reply to any request that passes all key and cap checks: osd.0 is not the primary of the
// request's PG, so it still does not execute the request.
const wrongPrimary = "wrong primary"

// expect fails the test unless the OSD replies to a message with the given text.
func (p *play) expect(line, want string) {
	p.t.Helper()
	if got := p.sends(line); !strings.Contains(got, want) {
		p.t.Errorf("%s: expected %q, got %q", line, want, got)
	}
}

func TestClientMapsAndFalseEpochsAreIgnored(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.x 5 73 allow *"))
	p.do(strings.Fields("change nothing"))
	newest := p.atlas.newest().Epoch()
	p.do(strings.Fields("push 10 10 client"))
	if e := p.core.epoch(); e >= newest {
		t.Fatalf("a client has changed the osdmap to epoch %d", e)
	}
	p.step(core.Received{From: p.peer("mon.b", "0"), Type: wire.TypeMapHint, Body: &wire.MapHint{Epoch: 1<<32 - 1, Leader: "mon.b"}})
	p.do(strings.Fields("at 10s"))
	if e := p.core.epoch(); e != newest || p.core.fetch.follower.Mentioned() != newest {
		t.Errorf("epoch %d, and it still looks for %d; expected %d", e, p.core.fetch.follower.Mentioned(), newest)
	}
}

func TestCapsLimitPoolsNamespacesAndObjects(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	for _, c := range []struct{ caps, message, want string }{
		{"", "read", "no access"},
		{"allow rw pool=other", "read", "no access"},
		{"allow rw pool=app", "write", wrongPrimary},
		{"allow rw pool=app namespace=prod", "write ns=prod", wrongPrimary},
		{"allow rw pool=app namespace=prod", "write", "no access"},
		{"allow rw pool=app namespace=prod", "write ns=production", "no access"},
		{"allow rw pool=app object_prefix=user/", "read object=user/1", wrongPrimary},
		{"allow rw pool=app object_prefix=user/", "read object=user", "no access"},
		{"allow rw pool=app object_prefix=user/", "read object=userX", "no access"},
	} {
		p.do(append(strings.Fields("ticket client.bob 5 73"), strings.Fields(c.caps)...))
		p.expect("client.bob 7 9 "+c.message, c.want)
	}
}

func TestCapsCoverOnlyChunksOfTheirNamespace(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bob 5 73 allow rw pool=app namespace=prod"))
	chunk := wire.PieceName(strings.Repeat("0a", 16), 3, "film")
	p.expect("client.bob 7 9 write ns=.zeph.pieces/prod object="+chunk, wrongPrimary)
	p.expect("client.bob 7 9 read ns=.zeph.pieces/test object="+chunk, "no access")
	p.expect("client.bob 7 9 read ns=.zeph.pieces object="+chunk, "no access")
	p.expect("client.bob 7 9 read ns=.zeph.piecesprod object="+chunk, "no access")
}

func TestOneGrantMustCoverTheRequest(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bob 5 73 allow r pool=app object_prefix=user/"))
	p.expect("client.bob 7 9 list", "no access")
	p.do(strings.Fields("ticket client.bob 5 73 allow r pool=app namespace=prod"))
	p.expect("client.bob 7 9 list all", "no access")
	p.expect("client.bob 7 9 list ns=prod", wrongPrimary)
	p.do(strings.Fields("ticket client.bob 5 73 allow r pool=app, allow w pool=app"))
	p.expect("client.bob 7 9 write compare", "no access")
	p.expect("client.bob 7 9 write", wrongPrimary)
}

func TestDenialHidesWhetherObjectExists(t *testing.T) {
	t.Parallel()
	m := newMini(t, 3)
	m.begin()
	m.write(1)
	bob := whoWith(t, wire.Claims{Entity: "client.bob", Version: 1, Until: 9, OSD: "allow rw pool=other"})
	entity, _ := wire.ParseEntity("client.bob")
	pool, _ := m.atlas.newest().Pool(1)
	var answers []string
	for _, name := range []string{"o0", "unknown"} {
		id := placement.Object{Name: name}.PG(&pool)
		m.reqs++
		m.asked[m.reqs] = func(_ any, _ []byte, err error) { answers = append(answers, err.Error()) }
		m.step(m.primary(id), core.Received{From: core.Peer{Entity: entity, GID: 7}, Session: 1, Class: wire.Data, Epoch: m.atlas.newest().Epoch(),
			Request: m.reqs, Who: bob, Type: wire.TypeRead, Body: &wire.Read{Target: wire.Target{PG: wire.PG(id), Object: name}, Steps: []wire.Step{{Op: wire.StepRead}}}})
	}
	if len(answers) != 2 || answers[0] != answers[1] || !strings.Contains(answers[0], "no access") {
		t.Errorf("%q", answers)
	}
}

func TestBootstrapKeyHasNoAccessToOSD(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bootstrap-osd 5 73"))
	for _, what := range []string{"read", "write", "list", "query", "repair"} {
		p.expect("client.bootstrap-osd 7 9 "+what, "no access")
	}
}

func TestUnauthenticatedOSDIsRejected(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	for _, what := range []string{"subwrite", "write", "read", "getmaps", "stats"} {
		p.expect("osd.1 101 9 "+what, "denied")
	}
	p.do(strings.Fields("change nothing"))
	before := p.core.epoch()
	p.do(strings.Fields("push 10 10"))
	if e := p.core.epoch(); e != before {
		t.Errorf("it takes osdmap %d from a sender without a key", e)
	}
}

func TestOSDCannotPoseAsClientOrPrimary(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket osd.1 5 73 allow *"))
	p.expect("osd.1 101 9 write", "no access")
	p.expect("osd.1 101 9 read", "no access")
	for seed := range uint32(4) {
		id := osdmap.PGID{Pool: 1, Seed: seed}
		if s := p.core.pgs.get(id); s != nil && s.pg.History().Interval.Primary != 1 {
			p.expect("osd.1 101 9 subwrite pg="+id.String(), "dropped")
			return
		}
	}
	t.Error("osd.1 leads all PGs: choose another one")
}

func TestNarrowedCapsTakeEffect(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bob 5 73 allow rw pool=app"))
	p.expect("client.bob 7 9 write", wrongPrimary)
	p.do(strings.Fields("auth version=6 client.bob:6"))
	p.do([]string{"at", (p.now + 3*time.Second).String()})
	p.expect("client.bob 7 9 write", "log in again")
	p.do(strings.Fields("ticket client.bob 6 73 allow r pool=app"))
	p.expect("client.bob 7 9 write", "no access")
}

func TestTicketOfRemovedEntityIsRejected(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.gone 5 73 allow *"))
	p.do(strings.Fields("ticket osd.9 5 73 allow *"))
	p.expect("client.gone 7 9 read", wrongPrimary)
	p.do(strings.Fields("auth time=79")) // 13 hours later, the monitors no longer track the client's removal
	p.do(strings.Fields("at 4s"))
	p.expect("client.gone 7 9 read", "log in again")
	p.expect("osd.9 109 9 getmaps", "log in again")
}

func TestTicketOutlastsMonitorOutage(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bob 5 73 allow rw pool=app"))
	p.beacons = nil // beacons get no reply from now on
	p.now += 13 * time.Hour
	p.expect("client.bob 7 9 read", wrongPrimary)
}

// A client sends messages stamped with an epoch that does not exist, so the OSD queues them to wait for that map. They
// must not crowd out messages from other OSDs that are waiting for a real epoch.
func TestClientsCannotFillTheQueueOfWaitingMessages(t *testing.T) {
	t.Parallel()
	p := newGuarded(t)
	p.do(strings.Fields("ticket client.bob 5 73 allow r pool=app"))
	p.do(strings.Fields("ticket osd.1 5 73 allow *"))
	for range maxWaitingCount / 2 {
		if got := p.sends("client.bob 7 1000000 read"); strings.Contains(got, "refused") {
			t.Fatal(got)
		}
	}
	p.expect("client.bob 7 1000000 read", "busy")
	p.do(strings.Fields("change nothing"))
	p.do(strings.Fields("disk holds"))
	if got := p.sends("osd.1 101 10 subwrite"); strings.Contains(got, "busy") {
		t.Error(got)
	}
}

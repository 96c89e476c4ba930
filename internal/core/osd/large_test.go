package osd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// idleLarge starts a large cluster with one PG, and returns its primary and a replica that it does not ping.
func idleLarge(t *testing.T) (m *mini, primary, replica *miniOSD) {
	m = newMini(t, 40)
	m.pgs = 1
	m.begin()
	m.write(1)
	m.pass(15 * time.Second)
	primary = m.primary(osdmap.PGID{Pool: 1})
	mapping, _ := m.table.PG(osdmap.PGID{Pool: 1})
	for _, id := range mapping.Acting[1:] {
		if primary.core.beats.peer(id) == nil {
			return m, primary, m.osds[id]
		}
	}
	t.Fatal("the idle primary pings all of its replicas")
	return
}

// breakLink loses all messages from one OSD to another, and counts them by type.
func (m *mini) breakLink(from, to *miniOSD) map[wire.Type]int {
	lost := map[wire.Type]int{}
	m.loses = func(o *miniOSD, e *core.Send) bool {
		isLost := o == from && e.To.Entity == Entity(to.id)
		if isLost {
			lost[e.Type]++
		}
		return isLost
	}
	return lost
}

// startRead sends a client's read, without waiting for the reply.
func (m *mini) startRead(primary *miniOSD) {
	pool, _ := m.atlas.newest().Pool(1)
	client, _ := wire.ParseEntity("client.a")
	m.reqs++
	m.post(primary, core.Received{
		From: core.Peer{Entity: client, GID: 77}, Session: 1, Class: wire.Data, Epoch: m.atlas.newest().Epoch(),
		Request: m.reqs, ID: 1 << 20, Type: wire.TypeRead, Body: &wire.Read{
			Target: wire.Target{PG: wire.PG(placement.Object{Name: "o0"}.PG(&pool)), Object: "o0"},
			Steps:  []wire.Step{{Op: wire.StepRead}},
		},
	})
}

// A read sends the replicas nothing but a lease request, which must be enough to have the link tested (15.17).
func TestReadTestsUnwatchedLink(t *testing.T) {
	t.Parallel()
	m, primary, replica := idleLarge(t)
	m.breakLink(primary, replica)
	m.startRead(primary)
	m.run("the report", 2200*time.Millisecond, func() bool { return m.failed[replica.id][primary.id] })
}

// Peering that gets no reply has the link tested too, and sooner for a client. It backs off, and resumes once the link
// has healed.
func TestPeeringTestsUnwatchedLink(t *testing.T) {
	t.Parallel()
	t.Run("idle", func(t *testing.T) { testBlockedPeering(t, false, 6*time.Second) })
	t.Run("with a client", func(t *testing.T) { testBlockedPeering(t, true, 2300*time.Millisecond) })
}

func testBlockedPeering(t *testing.T, hasClient bool, within time.Duration) {
	m, primary, replica := idleLarge(t)
	lost := m.breakLink(primary, replica)
	mapping, _ := m.table.PG(osdmap.PGID{Pool: 1})
	for _, id := range mapping.Acting[1:] {
		if id != replica.id {
			m.kill(m.osds[id])
			m.atlas.down(id)
			m.hint()
		}
	}
	if hasClient {
		m.startRead(primary)
	}
	m.run("the report", within, func() bool { return m.failed[replica.id][primary.id] })
	m.pass(10 * time.Second)
	clear(lost)
	m.pass(20 * time.Second)
	if n := lost[wire.TypePGQuery]; n != 5 {
		t.Errorf("%d queries in 20 s, expected one every 4 s", n)
	}
	m.loses = nil
	m.run("active", 5*time.Second, func() bool {
		return strings.Contains(primary.core.pgs.get(osdmap.PGID{Pool: 1}).pg.State(), "active")
	})
}

// A new pool needs no heartbeat session, and no message beyond those of peering.
func TestNewPoolAddsNoPings(t *testing.T) {
	t.Parallel()
	m := newMini(t, 40)
	m.pgs = 64
	sent := map[wire.Type]int{}
	m.loses = func(o *miniOSD, e *core.Send) bool {
		if b, ok := e.Body.(*wire.PGLeases); !ok || len(b.Leases) > 0 {
			sent[e.Type]++
		}
		if n := len(o.core.beats.peers); n > 2*minPicks+1 {
			t.Fatalf("%v pings %d OSDs", o.id, n)
		}
		return false
	}
	m.begin()
	m.pass(10 * time.Second)
	if replicas := 2 * int(m.pgs); sent[wire.TypePGActivate] != replicas || sent[wire.TypePGLeases] > 0 {
		t.Errorf("%d activations for %d replicas, and %d leases", sent[wire.TypePGActivate], replicas, sent[wire.TypePGLeases])
	}
}

// An idle primary learns that a replica's store has filled up, even if the first message about it is lost (7.4).
func TestIdlePrimaryLearnsOfSpace(t *testing.T) {
	t.Parallel()
	for _, isLost := range []bool{false, true} {
		m, primary, replica := idleLarge(t)
		replica.store.SetSize(replica.store.Stats().Used + 100_000)
		if isLost {
			m.breakLink(replica, primary)
		}
		m.pass(1500 * time.Millisecond)
		if isLost {
			m.loses = nil
			m.pass(6 * time.Second)
		}
		if err := m.burst([]string{"o0"}, wire.StepWriteFull, make([]byte, 200_000))[0]; !errors.Is(err, wire.Full) {
			t.Errorf("lost: %v; a write that does not fit on %v: %v", isLost, replica.id, err)
		}
	}
}

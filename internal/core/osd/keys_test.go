package osd

import (
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// An OSD remembers an auth change only for as long as tickets issued before the change may still be valid.
func TestKeysForgetChanges(t *testing.T) {
	t.Parallel()
	c := New(Config{HasKey: true})
	old := whoWith(t, wire.Claims{Entity: "client.a", Version: 1, Until: 5 + wire.TicketLife})
	c.gate.learnKeys(&wire.AuthNews{Time: 5, Version: 2, Changed: []wire.AuthChanged{{Entity: "client.a", Version: 2}}})
	for now := uint32(5); now < 3*wire.TicketLife; now++ {
		c.gate.learnKeys(&wire.AuthNews{Time: now, Version: 2})
		if c.gate.keys.check(old) == nil {
			t.Fatalf("at %d a ticket from before the change is valid", now)
		}
	}
	if len(c.gate.keys.changed) > 0 {
		t.Errorf("still known: %v", c.gate.keys.changed)
	}
}

// After a disaster recovery, the monitors' auth database may be older than the OSD's. The OSD then requests all auth
// changes again.
func TestKeysOfRecoveredMonitors(t *testing.T) {
	t.Parallel()
	c := New(Config{HasKey: true})
	c.gate.learnKeys(&wire.AuthNews{Time: 5, Version: 20, Changed: []wire.AuthChanged{{Entity: "client.a", Version: 20}}})
	c.gate.learnKeys(&wire.AuthNews{Time: 1, Version: 3})
	if c.gate.keys.version != 0 {
		t.Errorf("the next beacon reports version %d", c.gate.keys.version)
	}
	c.gate.learnKeys(&wire.AuthNews{Time: 1, Version: 3, Changed: []wire.AuthChanged{{Entity: "client.b", Version: 2}}})
	if err := c.gate.keys.check(whoWith(t, wire.Claims{Entity: "client.a", Version: 3, Until: 9})); err != nil {
		t.Error(err)
	}
	if c.gate.keys.check(whoWith(t, wire.Claims{Entity: "client.b", Version: 1, Until: 9})) == nil {
		t.Error("a ticket from before a change is valid")
	}
}

// The client usage in a beacon is counted once. If the beacon gets no reply, the usage is reported again.
func TestUsageSurvivesLostBeacons(t *testing.T) {
	t.Parallel()
	var u usage
	read := use{entity: "client.a", pool: 1}
	u.uses.add(read, 2)
	u.fill(new(wire.Beacon), 0)
	u.uses.add(read, 1)
	u.settle(false)
	for pool := range osdmap.PoolID(2 * maxTally) {
		u.uses.add(use{entity: "client.b", pool: pool}, 1)
	}
	var b wire.Beacon
	u.fill(&b, 0)
	u.settle(true)
	if len(b.Use) != maxReported || b.Use[0].Entity != "client.a" || b.Use[0].Reads != 3 {
		t.Errorf("%d uses, the first is %+v", len(b.Use), b.Use[0])
	}
	if len(u.uses.keys) != maxTally-maxReported {
		t.Errorf("%d are left", len(u.uses.keys))
	}
}

func TestUnprovenClientsAreReportedForAnHour(t *testing.T) {
	t.Parallel()
	var u usage
	for id := range int32(2 * maxUnproven) {
		u.noteUnproven(wire.Numbered(wire.Client, id), 0)
	}
	u.noteUnproven(wire.Numbered(wire.Client, 3), time.Minute)
	var b, later wire.Beacon
	u.fill(&b, time.Minute)
	u.fill(&later, time.Hour+time.Second)
	if len(b.Unproven) != maxUnproven || len(later.Unproven) != 1 || later.Unproven[0] != "client.3" {
		t.Errorf("%v, later %v", b.Unproven, later.Unproven)
	}
}

// BenchmarkAdmit measures the overhead of key and cap checks for a small write.
func BenchmarkAdmit(b *testing.B) {
	a := newAtlas(b, 3, 1)
	a.pool(1, "app", 3, 8)
	table, err := placement.NewTable(a.newest())
	if err != nil {
		b.Fatal(err)
	}
	c := New(Config{HasKey: true})
	c.cur = table
	c.gate.learnKeys(&wire.AuthNews{Time: 5, Version: 20, Daemons: true, Clients: true, Changed: []wire.AuthChanged{{Entity: "client.a", Version: 20}}})
	client, _ := wire.ParseEntity("client.app")
	m := core.Received{
		From: core.Peer{Entity: client, GID: 1}, Type: wire.TypeWrite,
		Body: &wire.Write{Target: wire.Target{PG: wire.PG{Pool: 1}, Namespace: "prod", Object: "user/1"}, Steps: make([]wire.Step, 3)},
		Who:  whoWith(b, wire.Claims{Entity: "client.app", Version: 20, Until: 70, OSD: "allow r pool=shared, allow rw pool=app namespace=prod"}),
	}
	b.ReportAllocs()
	for b.Loop() {
		if err := c.gate.checkSender(&m); err != nil {
			b.Fatal(err)
		}
		if what := c.gate.beyondCaps(&m); what != "" {
			b.Fatal(what)
		}
		c.gate.countUse(&m, 1)
	}
}

package pg

import (
	"fmt"
	"slices"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestPolicies checks which reservations recovery and scrub request, and after which grant each may start. The PG's
// other members are osd.1 and osd.2, and only osd.2 is missing an object.
func TestPolicies(t *testing.T) {
	for _, test := range []struct {
		name   string
		policy *policy
		want   []string
	}{
		{"recovery", forRecovery, []string{"this OSD", "may start", "osd.2", "may start"}},
		{"scrub", forScrub, []string{"this OSD", "osd.1", "osd.2", "may start"}},
	} {
		w := &world{t: t}
		w.do("cluster 3")
		pg := w.osds[0].pg
		pg.pri.group.peerOf(2).missing.set(store.Key{Name: "a"}, wire.PGMissing{})
		rs := newReservations(pg.pri.group, test.policy)
		var got []string
		for {
			pg.host.effects = nil
			if rs.request(); len(pg.host.effects) == 0 {
				break
			}
			if len(pg.host.effects) > 1 {
				t.Fatalf("%s: %d requests at once, expected one", test.name, len(pg.host.effects))
			}
			if send, remote := pg.host.effects[0].(core.Send); remote {
				id, _ := pg.host.osdOf(send.To.Peer)
				got = append(got, fmt.Sprint(id))
				rs.handleReply(id, wire.ReserveGrant)
			} else {
				got = append(got, "this OSD")
				rs.handleLocalGrant()
			}
			if rs.mayStart() {
				got = append(got, "may start")
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, expected %q", test.name, got, test.want)
		}
		if rs.release(); !rs.isIdle() || len(pg.host.effects) != len(slices.DeleteFunc(got, func(s string) bool { return s == "may start" })) {
			t.Errorf("%s: release has the effects %v, expected one for each reservation", test.name, pg.host.effects)
		}
	}
}

// TestUnfoundObjectsAreNotUrgent checks that a PG that can copy nothing takes no reservation from one that can.
func TestUnfoundObjectsAreNotUrgent(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3")
	rec := &w.osds[0].pg.pri.recovery
	need := wire.PGMissing{Need: wire.PGVersion{Epoch: 1, Seq: 1}}
	rec.own.missing.set(store.Key{Name: "a"}, need)
	rec.markUnfound(store.Key{Name: "a"}, lostObject{need: need.Need})
	if rec.proceed(); rec.reservations.priority > misplacedPriority {
		t.Errorf("priority %d with only an unfound object", rec.reservations.priority)
	}
	rec.own.missing.set(store.Key{Name: "b"}, need)
	if rec.proceed(); rec.reservations.priority <= misplacedPriority {
		t.Errorf("priority %d with an object to recover", rec.reservations.priority)
	}
}

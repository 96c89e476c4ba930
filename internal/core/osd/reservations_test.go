package osd

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
)

// Each case asks for two reservations with the given priorities, one PG after the other, and then releases whatever is
// granted. A PG whose reservation is revoked does not ask again.
func TestReservationOrder(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name       string
		priorities []uint8
		want       string // +N: granted to PG N; -N: revoked
	}{
		{"arrival order", []uint8{1, 1, 1, 1}, "+0 +1 +2 +3"},
		{"priority, then arrival", []uint8{9, 9, 1, 5, 7, 5}, "+0 +1 +4 +3 +5 +2"},
		{"the least urgent gives way", []uint8{1, 5, 9, 9, 9}, "+0 +1 -0 +2 -1 +3 +4"},
		{"the newest gives way", []uint8{1, 1, 5}, "+0 +1 -1 +2"},
	} {
		var events []string
		r := reservations{env: &env{}, notify: func(id osdmap.PGID, ev any) {
			sign := map[any]string{pg.ReservationGranted{}: "+", pg.ReservationRevoked{}: "-"}[ev]
			events = append(events, fmt.Sprint(sign, id.Seed))
		}}
		r.set.MaxBackfills = 2
		for seed, p := range c.priorities {
			r.ask(pg.RequestReservation{PG: osdmap.PGID{Seed: uint32(seed)}, Priority: p})
		}
		for q := r.queue(reservationKind{}); len(q.held) > 0; {
			r.free(reservationKind{}, q.held[0].PG)
		}
		if got := strings.Join(events, " "); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// A PG that has become less urgent while it holds a reservation gives way to one that is waiting.
func TestReservationFollowsPriority(t *testing.T) {
	t.Parallel()
	r := reservations{env: &env{}, notify: func(osdmap.PGID, any) {}}
	r.set.MaxBackfills = 1
	a, b := osdmap.PGID{Seed: 1}, osdmap.PGID{Seed: 2}
	r.ask(pg.RequestReservation{PG: a, Priority: 9})
	r.ask(pg.RequestReservation{PG: b, Priority: 5})
	r.ask(pg.RequestReservation{PG: a, Priority: 1})
	if held := r.queue(reservationKind{}).held; len(held) != 1 || held[0].PG != b {
		t.Errorf("held by %v", held)
	}
}

package osd

import (
	"slices"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
)

// Degraded PGs get their reservations before PGs that only move data, and each group is served in arrival order.
func TestDegradedPGsAreReservedFirst(t *testing.T) {
	t.Parallel()
	var granted []uint32
	r := reservations{env: &env{}, onGrant: func(id osdmap.PGID, _ pg.ReservationGranted) { granted = append(granted, id.Seed) }}
	r.set.MaxBackfills = 1
	for seed, urgent := range []bool{false, false, true, false, true} {
		r.ask(reservationKind{}, osdmap.PGID{Seed: uint32(seed)}, urgent)
	}
	for i := 0; i < len(granted); i++ {
		r.free(reservationKind{}, osdmap.PGID{Seed: granted[i]})
	}
	if want := []uint32{0, 2, 4, 1, 3}; !slices.Equal(granted, want) {
		t.Errorf("granted in the order %v, want %v", granted, want)
	}
}

package messenger

import (
	"testing"

	"zeph/pkg/wire"
)

func TestReservations(t *testing.T) {
	t.Parallel()
	of := func(data, spare int) reservation {
		return reservation{wire.HeaderSize + wire.ReplyAllowance + data + spare, spare}
	}
	page, get, chunk, largest := of(0, mib+64*kib), of(smallData, 80*kib), of(4*mib, 0), of(16*mib, 0)
	for _, tt := range []struct {
		name      string
		overdraft int
		waiting   reservation
		n         int
		next      reservation
		want      bool
	}{
		{"a get beside 64 listings", wire.ReplyOverdraft, page, 64, get, true},
		{"the largest read beside 64 listings", wire.ReplyOverdraft, page, 64, largest, true},
		{"the largest read beside 64 gets", wire.ReplyOverdraft, get, 64, largest, true},
		{"a get beside 64 gets", wire.ReplyOverdraft, get, 64, get, true},
		{"a get beside the largest read", wire.ReplyOverdraft, largest, 1, get, true},
		{"the overdraft ends", wire.ReplyOverdraft, page, 90, page, false},
		{"small data gets no overdraft", wire.ReplyOverdraft, get, 124, get, false},
		{"large data gets no overdraft", wire.ReplyOverdraft, chunk, 4, chunk, false},
		{"no overdraft for listings", 0, page, 15, page, false},
		{"one limit for all sizes", 0, largest, 1, get, false},
	} {
		r := reservations{limit: wire.MaxDataFrame, overdraft: tt.overdraft}
		for i := range tt.n {
			if !r.covers(tt.waiting) {
				t.Fatalf("%s: no room for call %d", tt.name, i+1)
			}
			r.add(tt.waiting)
		}
		if got := r.covers(tt.next); got != tt.want {
			t.Errorf("%s: room for the next call: %v", tt.name, got)
		}
		for range tt.n {
			r.remove(tt.waiting)
		}
		if r.total != 0 || r.small != 0 || r.large != 0 {
			t.Errorf("%s: left over: %+v", tt.name, r)
		}
	}
}

// A daemon's queue must hold what its clients overdraw.
func TestOverdraftFitsTheOutbox(t *testing.T) {
	t.Parallel()
	if outbox := DefaultLimits().Class[wire.Data].Outbox; outbox < wire.ReplyOverdraft {
		t.Errorf("an outbox of %d bytes", outbox)
	}
}

package messenger

import "zeph/pkg/wire"

// reservations keeps the replies that a session is waiting for within the peer's send queue, so that a requester is not
// disconnected for reading slowly.
//
// A call keeps its reservation even while it waits at the peer, as it does in a PG that is not active. With an
// overdraft, such calls leave room for others. The spare parts of all calls then count only against the limit plus the
// overdraft, and small calls have a limit of their own.
type reservations struct {
	limit     int // reply bytes that the peer will queue for this side; 0 (unknown) allows one call at a time
	overdraft int // see ClassLimits.Overdraft

	total        int // bytes reserved by the calls that were sent
	small, large int // of these, the bytes of small and of large calls, without their spare parts
}

// reservation is what one call reserves for its reply, in bytes.
type reservation struct {
	cost  int
	spare int // part of cost; see Message.Spare
}

func (c reservation) likely() int { return c.cost - c.spare }

// share returns the counter that a reservation is added to, besides the total.
func (r *reservations) share(c reservation) *int {
	if c.likely() <= wire.HeaderSize+wire.ReplyAllowance+smallData {
		return &r.small
	}
	return &r.large
}

// smallData is the most data that a small call expects, in bytes. It covers the first request of a client's get.
const smallData = 128 * kib

// covers reports whether the peer has room for another reply. To let oversized replies through, a limit is ignored if
// nothing counts against it.
func (r *reservations) covers(c reservation) bool {
	if c.cost == 0 || r.total == 0 {
		return true
	}
	used := *r.share(c)
	fitsShare := used == 0 || used+c.likely() <= r.limit
	return r.limit > 0 && fitsShare && r.total+c.cost <= r.limit+r.overdraft
}

func (r *reservations) add(c reservation) {
	r.total += c.cost
	*r.share(c) += c.likely()
}

func (r *reservations) remove(c reservation) {
	r.total -= c.cost
	*r.share(c) -= c.likely()
}

package pg

import (
	"time"

	"zeph/pkg/osdmap"
)

// Scale tells the PGs how sparing they must be with messages. The zero value suits a small cluster, where messages are
// cheap and a prompt resend shortens a failover.
type Scale struct {
	IsLarge  bool          // see core.IsLarge
	Lateness time.Duration // how much longer replies may take because the OSD is short of CPU (15.15)
}

// TestLink is the effect that asks the OSD to ping another one, because peering is waiting for it (15.17).
type TestLink struct{ OSD osdmap.OSDID }

// request records how often a peering request has been sent without a reply.
type request struct {
	sent     time.Duration // when it was last sent
	attempts int
}

// unsent is a request that is due immediately.
var unsent = request{sent: never}

// maxDoublings limits the backoff, and so the time that peering needs to notice a healed link.
const maxDoublings = 3

// attempt reports whether a peering request to an OSD is due (2.3), and records that the caller will send it.
//
// In a large cluster, each resend doubles the pause. All PGs peer at once when a pool is created, so a missing reply
// usually means that the peer has not got to the request yet, and resends would only lengthen its queue.
func (h *host) attempt(r *request, to osdmap.OSDID) bool {
	isResend := r.attempts > 0 && h.cfg.Scale.IsLarge
	var backoff time.Duration
	if isResend {
		backoff = h.settings.Repeat<<min(r.attempts-1, maxDoublings) - h.settings.Repeat + h.cfg.Scale.Lateness
	}
	if !h.shouldRepeat(r.sent + backoff) {
		return false
	}
	if isResend && r.attempts >= maxDoublings { // no sooner, because the test costs a handshake
		h.emit(TestLink{to})
	}
	*r = request{h.now.Mono, r.attempts + 1}
	return true
}

// testLinksForClients has the links to all peers tested while clients wait for peering.
func (p *primary) testLinksForClients() {
	if p.cfg.Scale.IsLarge && !p.peering.isActive() && p.queue.isWaiting() {
		for _, q := range p.group.peers {
			p.host.emit(TestLink{q.id})
		}
	}
}

// shouldRepeat reports whether a request last sent at the given time is due to be resent (2.3).
func (h *host) shouldRepeat(sent time.Duration) bool {
	return h.now.Mono >= sent+h.settings.Repeat || (h.now.Mono > sent && h.buggify(2))
}

// never is the send time of a request that has not been sent yet. It is far in the past, so the request is due
// immediately.
const never = -time.Hour

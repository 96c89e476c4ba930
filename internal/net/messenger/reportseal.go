package messenger

import (
	"sync"
	"time"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// reportState numbers and encrypts the reports that accompany one control session. It belongs to the session rather
// than to a PUSH connection, so that reconnecting neither reuses a nonce nor allows a replay (protocol 26.2).
type reportState struct {
	mu      sync.Mutex
	counter uint64             // of the last report that was sent or accepted
	sealer  *auth.ReportSealer // created for the first sealed report
}

// appendReport appends the frame of a report to b, and fills in the report's header. It returns false if the report,
// including its authentication tags, is too large. The session must be open, and dialled by this side.
func (s *Session) appendReport(b []byte, w *outgoing) ([]byte, bool) {
	r, h := &s.reports, &w.header
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counter++
	h.Request, h.Flags = 0, 0
	s.sender.fillHeader(h, r.counter, time.Now(), len(w.body), len(w.bulk))
	size := wire.HeaderSize + int(h.Payload) + int(h.Tags())
	if size > wire.MaxHintFrame {
		return b, false
	}
	b = h.Append(appendFrameHeader(b, 0, size))
	if s.channel == nil {
		return append(append(b, w.body...), w.bulk...), true
	}
	if r.sealer == nil {
		r.sealer = s.channel.Out.Reports()
	}
	return r.sealer.Seal(b, r.counter, h.Append(nil), w.body, w.bulk), true
}

// acceptReport checks that a frame is a new report from the session's peer, and returns it as plaintext. If the peer
// has authenticated, the report must be sealed, because an eavesdropper can copy the session id. The session must be
// open, and dialled by the peer.
func (s *Session) acceptReport(h *wire.Header, frame []byte) ([]byte, bool) {
	mode := wire.None
	if s.channel != nil {
		mode = wire.Sealed
	}
	r := &s.reports
	r.mu.Lock()
	defer r.mu.Unlock()
	if !s.isSender(h) || h.Mode != mode || h.Request != 0 || h.Flags != 0 || h.Counter <= r.counter {
		return nil, false
	}
	if mode == wire.Sealed {
		if r.sealer == nil {
			r.sealer = s.channel.In.Reports()
		}
		var err error
		if frame, err = r.sealer.Open(h, frame); err != nil {
			return nil, false
		}
	}
	// Update the counter only after verifying the tag; otherwise a forged counter could block all later reports.
	r.counter = h.Counter
	return frame, true
}

// isSender reports whether the header names the session's peer as its sender.
func (s *Session) isSender(h *wire.Header) bool {
	return h.Entity == s.peer.Entity && h.GID == s.peer.GID && h.Kind == s.peer.Entity.Kind()
}

package messenger

import (
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// longConn is a connection whose peer has acknowledged all but the newest bytes.
type longConn struct {
	scriptedConn
	inFlight int
}

func (c *longConn) Unacknowledged() (bytes int, lost bool) { return c.inFlight, false }

// A peer's speed is what it acknowledges, however much the socket's buffer takes.
func TestSendsFastWithLargeBuffers(t *testing.T) {
	const batches = 6
	for name, tt := range map[string]struct {
		inFlight        int
		perMiB          time.Duration
		isFast, isKnown bool
	}{
		"near":                  {100 * kib, time.Millisecond, true, true},
		"distant":               {3 * mib, 30 * time.Millisecond, true, true},
		"slow":                  {3 * mib, 2 * time.Second, false, true},
		"only the buffer fills": {batches * mib, time.Millisecond, false, false},
	} {
		bubble.Test(t, func(t *testing.T) {
			m, err := New(Config{Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close(t.Context())
			s := m.newLink(fuzzPeer, wire.Data).Session()
			s.conn = &longConn{inFlight: tt.inFlight}
			for range batches {
				s.writer.startTiming(mib)
				time.Sleep(tt.perMiB)
				s.writer.written += mib
				s.writer.noteSpeed(true)
			}
			if isFast, isKnown := s.SendsFast(); isFast != tt.isFast || isKnown != tt.isKnown {
				t.Errorf("%s: fast %v, known %v", name, isFast, isKnown)
			}
		})
	}
}

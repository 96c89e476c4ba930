package wire

import (
	"math"
	"time"

	"zeph/pkg/osdmap"
)

// Micros is a duration in microseconds.
type Micros uint32

// MicrosOf converts a duration, clamping it to the range of Micros.
func MicrosOf(d time.Duration) Micros {
	return Micros(min(max(0, d.Microseconds()), math.MaxUint32))
}

// Duration returns the value as a time.Duration.
func (us Micros) Duration() time.Duration { return time.Duration(us) * time.Microsecond }

// Times is the latency breakdown of a traced request, in microseconds, as measured by the OSD that serves it. The
// stages are sequential, except that a primary waits for its disk and its replicas concurrently.
type Times struct {
	Total Micros `cbor:"1,keyasint"`          // from the request's arrival to the reply
	Inbox Micros `cbor:"2,keyasint,omitzero"` // queued in the OSD's inbox
	// Time spent in the PG waiting for earlier operations, a lease, recovery or free space.
	Wait Micros `cbor:"3,keyasint,omitzero"`
	// time to read the object or, for a write, the object's current state
	Read   Micros      `cbor:"4,keyasint,omitzero"`
	Commit Micros      `cbor:"5,keyasint,omitzero"`  // time to make the write durable
	Copies []CopyTimes `cbor:"6,keyasint,omitempty"` // timings of the sub-writes to the other acting OSDs; writes only
}

// CopyTimes is the latency breakdown of a sub-write. The primary measures Sent and Took, and the replica measures the
// rest.
type CopyTimes struct {
	OSD  osdmap.OSDID `cbor:"1,keyasint"`
	Sent Micros       `cbor:"2,keyasint"` // from the arrival of the client's request until the primary sent the sub-write
	Took Micros       `cbor:"3,keyasint"` // from sending the sub-write until the replica's reply arrived
	// total time on the replica
	Total  Micros `cbor:"4,keyasint,omitzero"`
	Inbox  Micros `cbor:"5,keyasint,omitzero"`
	Wait   Micros `cbor:"6,keyasint,omitzero"`
	Commit Micros `cbor:"7,keyasint,omitzero"`
	Read   Micros `cbor:"8,keyasint,omitzero"`
}

// times appends the timings of a traced request, or nothing if t is nil.
func (m *mapAppender) times(k byte, t *Times) {
	if t == nil {
		return
	}
	m.key(k)
	one := appendMap(m.b)
	one.uint(1, uint64(t.Total))
	one.unlessZero(2, uint64(t.Inbox))
	one.unlessZero(3, uint64(t.Wait))
	one.unlessZero(4, uint64(t.Read))
	one.unlessZero(5, uint64(t.Commit))
	if len(t.Copies) > 0 {
		one.key(6)
		one.b = appendHead(one.b, majorArray, uint64(len(t.Copies)))
		for i := range t.Copies {
			one.b = t.Copies[i].append(one.b)
		}
	}
	m.b = one.b
}

func (c *CopyTimes) append(b []byte) []byte {
	m := appendMap(b)
	m.int(1, int64(c.OSD))
	m.uint(2, uint64(c.Sent))
	m.uint(3, uint64(c.Took))
	m.unlessZero(4, uint64(c.Total))
	m.unlessZero(5, uint64(c.Inbox))
	m.unlessZero(6, uint64(c.Wait))
	m.unlessZero(7, uint64(c.Commit))
	m.unlessZero(8, uint64(c.Read))
	return m.b
}

func (s *scanner) times() *Times {
	t := new(Times)
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			t.Total = scanUint[Micros](s)
		case 2:
			t.Inbox = scanUint[Micros](s)
		case 3:
			t.Wait = scanUint[Micros](s)
		case 4:
			t.Read = scanUint[Micros](s)
		case 5:
			t.Commit = scanUint[Micros](s)
		case 6:
			t.Copies = make([]CopyTimes, s.array())
			for i := range t.Copies {
				t.Copies[i] = s.copyTimes()
			}
		default:
			s.decline()
		}
	}
	return t
}

func (s *scanner) copyTimes() (c CopyTimes) {
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			c.OSD = osdmap.OSDID(s.int())
		case 2:
			c.Sent = scanUint[Micros](s)
		case 3:
			c.Took = scanUint[Micros](s)
		case 4:
			c.Total = scanUint[Micros](s)
		case 5:
			c.Inbox = scanUint[Micros](s)
		case 6:
			c.Wait = scanUint[Micros](s)
		case 7:
			c.Commit = scanUint[Micros](s)
		case 8:
			c.Read = scanUint[Micros](s)
		default:
			s.decline()
		}
	}
	return c
}

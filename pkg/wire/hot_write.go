package wire

import "zeph/pkg/osdmap"

import "time"

// Millis is a duration in milliseconds.
type Millis uint32

// Duration converts ms to a time.Duration.
func (ms Millis) Duration() time.Duration { return time.Duration(ms) * time.Millisecond }

// Write changes one object. Its bulk data holds the payloads of the steps, in order.
type Write struct {
	Target
	// Client's remaining timeout, in milliseconds; 0: the daemon's default.
	Timeout Millis `cbor:"5,keyasint,omitzero"`
	Steps   []Step `cbor:"6,keyasint,omitempty"` // changes and conditions
	// Lower bound on the version that this write can be assigned. It is fixed when the request is first sent, as the
	// greater of (the client's map epoch, 0) and the newest PG version that the client has seen.
	Floor  PGVersion `cbor:"7,keyasint"`
	Resend bool      `cbor:"8,keyasint,omitzero"` // the request was sent before and got no reply
}

// WriteReply is the reply to a Write. It is sent once all acting replicas have stored the change.
type WriteReply struct {
	// Version of this write or, after a failure, the object's current version.
	Version PGVersion `cbor:"1,keyasint"`
	Results []Result  `cbor:"2,keyasint,omitempty"` // one per step, up to the first that failed; empty: all succeeded
	Times   *Times    `cbor:"3,keyasint,omitempty"` // latency breakdown, if the request was traced
	// The object's new modification time, in milliseconds since 1970. It may be absent from the reply to a resend.
	Modified osdmap.UnixMilli `cbor:"4,keyasint,omitzero"`
	// Id of the cluster's newest snapshot; 0: none. The client's later writes must carry at least this epoch.
	Snap osdmap.Epoch `cbor:"5,keyasint,omitzero"`
}

// AppendCBOR appends the body's encoding to b.
func (w *Write) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	w.Target.append(&m)
	m.unlessZero(5, uint64(w.Timeout))
	m.steps(6, w.Steps)
	m.version(7, w.Floor)
	m.ifTrue(8, w.Resend)
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b, and it reuses the storage of Steps.
func (w *Write) ParseCBOR(b []byte) error { return ParseBody(b, w, false) }

func (w *Write) scan(b []byte) bool {
	*w = Write{Steps: w.Steps[:0]}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1, 2, 3, 4:
			w.Target.scan(&s, f.key)
		case 5:
			w.Timeout = scanUint[Millis](&s)
		case 6:
			w.Steps = s.steps(w.Steps)
		case 7:
			w.Floor = s.version()
		case 8:
			w.Resend = s.bool()
		default:
			s.decline()
		}
	}
	return s.done()
}

// AppendCBOR appends the body's encoding to b.
func (w *WriteReply) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.version(1, w.Version)
	m.results(2, w.Results)
	m.times(3, w.Times)
	m.intUnlessZero(4, int64(w.Modified))
	m.unlessZero(5, uint64(w.Snap))
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b, and it reuses the storage of Results.
func (w *WriteReply) ParseCBOR(b []byte) error { return ParseBody(b, w, false) }

func (w *WriteReply) scan(b []byte) bool {
	*w = WriteReply{Results: w.Results[:0]}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			w.Version = s.version()
		case 2:
			w.Results = s.results(w.Results)
		case 3:
			w.Times = s.times()
		case 4:
			w.Modified = osdmap.UnixMilli(s.int())
		case 5:
			w.Snap = scanUint[osdmap.Epoch](&s)
		default:
			s.decline()
		}
	}
	return s.done()
}

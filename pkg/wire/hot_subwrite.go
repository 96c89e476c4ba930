package wire

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// SubWrite replicates a write from the primary to a replica, which stores the change and its log entry in one
// transaction. The header carries the primary's gid, and the bulk data holds the payloads of the steps.
type SubWrite struct {
	Target
	Interval osdmap.Epoch `cbor:"5,keyasint"` // the first epoch of the interval
	Round    uint64       `cbor:"6,keyasint"` // peering round within that interval
	To       GID          `cbor:"7,keyasint"` // incarnation of the replica that the message is for
	Version  PGVersion    `cbor:"8,keyasint"` // version of this write
	// PG version before this write; a replica with an older version has missed writes.
	Previous PGVersion `cbor:"9,keyasint"`
	// Object version before this write; zero: the object is new.
	Prior    PGVersion        `cbor:"10,keyasint,omitzero"`
	Asker    Asker            `cbor:"11,keyasint"` // identifies the client's request, to detect resends
	Modified osdmap.UnixMilli `cbor:"12,keyasint"` // when the primary ordered it, in milliseconds since 1970
	// mutations only; the primary already checked the conditions
	Steps     []Step    `cbor:"13,keyasint,omitempty"`
	EntryOnly bool      `cbor:"14,keyasint,omitzero"` // backfill has not reached the object: only log the write
	Code      Code      `cbor:"15,keyasint,omitzero"` // result for the client; 0: success
	Trim      PGVersion `cbor:"16,keyasint,omitzero"` // the log may be trimmed up to this version
	// All acting replicas have stored all writes up to this version.
	Complete  PGVersion `cbor:"17,keyasint,omitzero"`
	MayRefuse bool      `cbor:"18,keyasint,omitzero"` // the primary understands AckRefused
	// In an erasure-coded pool, the writes up to this version can no longer be undone.
	Settled PGVersion `cbor:"19,keyasint,omitzero"`
	// If set, the write changes the clone that preserves this version of the object.
	Clone PGVersion `cbor:"20,keyasint,omitzero"`
	Hash  uint32    `cbor:"21,keyasint,omitzero"` // the object's hash, in place of a locator key that is not known
	// With a restore step: the version of the last log entry of the clone that the step copies.
	Source PGVersion `cbor:"22,keyasint,omitzero"`
	// The write replaces a version that is corrupt everywhere. It starts by removing the object, so the replica applies
	// it whatever it has stored.
	Replaces bool `cbor:"23,keyasint,omitzero"`
}

// SubWriteReply acknowledges a SubWrite, or reports that earlier writes are missing.
type SubWriteReply struct {
	PG       PG           `cbor:"1,keyasint"`
	Interval osdmap.Epoch `cbor:"2,keyasint"` // as in the SubWrite
	Round    uint64       `cbor:"3,keyasint"` // as in the SubWrite
	To       GID          `cbor:"4,keyasint"` // the primary's incarnation
	Ack      Ack          `cbor:"5,keyasint"` // result of the SubWrite
	// AckApplied: version of the stored write; AckResend: version of the replica's last write.
	Version  PGVersion `cbor:"6,keyasint"`
	Complete PGVersion `cbor:"7,keyasint,omitzero"`  // the replica has stored all writes up to this version
	Used     uint64    `cbor:"8,keyasint,omitzero"`  // bytes in use on the replica's store
	Size     uint64    `cbor:"9,keyasint,omitzero"`  // size of the store in bytes
	Coming   uint64    `cbor:"10,keyasint,omitzero"` // bytes of writes in flight to the store, not included in Used
	// Replica's clock when it sampled the store usage, in microseconds; newer samples supersede older ones.
	At uint64 `cbor:"11,keyasint,omitzero"`
	// With AckApplied: only the log entry was stored, because the replica is missing the object's prior version.
	Lacks bool   `cbor:"12,keyasint,omitzero"`
	Times *Times `cbor:"13,keyasint,omitempty"` // latency breakdown, if the request was traced

	Spare uint64 `cbor:"14,keyasint,omitzero"` // bytes of disk space left for copying omaps to clones; 0: no limit
	Busy  bool   `cbor:"15,keyasint,omitzero"` // the replica's OSD is serving clients; set only for writes to clones

	LogShare uint64 `cbor:"23,keyasint,omitzero"` // as in PGInfo; sent only now and then
}

// Ack is the result of a SubWrite.
type Ack uint8

// The acks.
const (
	AckApplied Ack = 1 // the replica has stored the write
	AckResend  Ack = 2 // earlier writes are missing: resend all writes after Version
	AckRefused Ack = 3 // the replica has a newer object (Version) than the write expects: the primary lost a write
)

// String returns the ack's name.
func (a Ack) String() string {
	switch a {
	case AckApplied:
		return "applied"
	case AckResend:
		return "resend"
	case AckRefused:
		return "refused"
	}
	return fmt.Sprintf("ack %d", uint8(a))
}

// AppendCBOR appends the body's encoding to b.
func (w *SubWrite) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	w.Target.append(&m)
	m.uint(5, uint64(w.Interval))
	m.uint(6, w.Round)
	m.uint(7, uint64(w.To))
	m.version(8, w.Version)
	m.version(9, w.Previous)
	m.versionUnlessZero(10, w.Prior)
	m.asker(11, w.Asker)
	m.int(12, int64(w.Modified))
	m.steps(13, w.Steps)
	m.ifTrue(14, w.EntryOnly)
	m.unlessZero(15, uint64(w.Code))
	m.versionUnlessZero(16, w.Trim)
	m.versionUnlessZero(17, w.Complete)
	m.ifTrue(18, w.MayRefuse)
	m.versionUnlessZero(19, w.Settled)
	m.versionUnlessZero(20, w.Clone)
	m.unlessZero(21, uint64(w.Hash))
	m.versionUnlessZero(22, w.Source)
	m.ifTrue(23, w.Replaces)
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b, and it reuses the storage of Steps.
func (w *SubWrite) ParseCBOR(b []byte) error { return ParseBody(b, w, false) }

func (w *SubWrite) scan(b []byte) bool {
	*w = SubWrite{Steps: w.Steps[:0]}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		w.scanField(&s, f.key)
	}
	return s.done()
}

func (w *SubWrite) scanField(s *scanner, key uint64) {
	switch key {
	case 1, 2, 3, 4:
		w.Target.scan(s, key)
	case 5:
		w.Interval = scanUint[osdmap.Epoch](s)
	case 6:
		w.Round = scanUint[uint64](s)
	case 7:
		w.To = scanUint[GID](s)
	case 8:
		w.Version = s.version()
	case 9:
		w.Previous = s.version()
	case 10:
		w.Prior = s.version()
	case 11:
		w.Asker = s.asker()
	case 12:
		w.Modified = osdmap.UnixMilli(s.int())
	case 13:
		w.Steps = s.steps(w.Steps)
	case 14:
		w.EntryOnly = s.bool()
	case 15:
		w.Code = scanUint[Code](s)
	case 16:
		w.Trim = s.version()
	case 17:
		w.Complete = s.version()
	case 18:
		w.MayRefuse = s.bool()
	case 19:
		w.Settled = s.version()
	case 20:
		w.Clone = s.version()
	case 21:
		w.Hash = scanUint[uint32](s)
	case 22:
		w.Source = s.version()
	case 23:
		w.Replaces = s.bool()
	default:
		s.decline()
	}
}

// AppendCBOR appends the body's encoding to b.
func (r *SubWriteReply) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.pg(1, r.PG)
	m.uint(2, uint64(r.Interval))
	m.uint(3, r.Round)
	m.uint(4, uint64(r.To))
	m.uint(5, uint64(r.Ack))
	m.version(6, r.Version)
	m.versionUnlessZero(7, r.Complete)
	m.unlessZero(8, r.Used)
	m.unlessZero(9, r.Size)
	m.unlessZero(10, r.Coming)
	m.unlessZero(11, r.At)
	m.ifTrue(12, r.Lacks)
	m.times(13, r.Times)
	m.unlessZero(14, r.Spare)
	m.ifTrue(15, r.Busy)
	m.unlessZero(23, r.LogShare)
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b.
func (r *SubWriteReply) ParseCBOR(b []byte) error { return ParseBody(b, r, false) }

func (r *SubWriteReply) scan(b []byte) bool {
	*r = SubWriteReply{}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			r.PG = s.pg()
		case 2:
			r.Interval = scanUint[osdmap.Epoch](&s)
		case 3:
			r.Round = scanUint[uint64](&s)
		case 4:
			r.To = scanUint[GID](&s)
		case 5:
			r.Ack = scanUint[Ack](&s)
		case 6:
			r.Version = s.version()
		case 7:
			r.Complete = s.version()
		case 8:
			r.Used = scanUint[uint64](&s)
		case 9:
			r.Size = scanUint[uint64](&s)
		case 10:
			r.Coming = scanUint[uint64](&s)
		case 11:
			r.At = scanUint[uint64](&s)
		case 12:
			r.Lacks = s.bool()
		case 13:
			r.Times = s.times()
		case 14:
			r.Spare = scanUint[uint64](&s)
		case 15:
			r.Busy = s.bool()
		case 23:
			r.LogShare = scanUint[uint64](&s)
		default:
			s.decline()
		}
	}
	return s.done()
}

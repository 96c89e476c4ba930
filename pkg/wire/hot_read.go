package wire

import "zeph/pkg/osdmap"

// SumAttr is the attribute in which clients store the checksum of an object's data. It is empty or absent if the
// checksum is unknown.
const SumAttr = "zeph.xxh64"

// Read reads one object. Its bulk data holds the values that its conditional steps compare against, in order.
type Read struct {
	Target
	Timeout Millis `cbor:"5,keyasint,omitzero"`  // client's remaining timeout, in milliseconds; 0: the daemon's default
	Steps   []Step `cbor:"6,keyasint,omitempty"` // reads and conditions
	// The client can verify the whole object against its zeph.xxh64 attribute, and accepts an unverified reply.
	Verifies bool         `cbor:"7,keyasint,omitzero"`
	Snap     osdmap.Epoch `cbor:"8,keyasint,omitzero"` // id of the snapshot to read from; 0: the current object
	// Like verifies, but the client can also fetch the data shards of an erasure-coded object from their OSDs.
	Direct bool `cbor:"9,keyasint,omitzero"`
	// If not 0, any OSD may reply from its copy of this shard. The steps are a version condition and a read.
	Shard uint8 `cbor:"10,keyasint,omitzero"`
}

// ReadReply is the reply to a Read. Its bulk data holds the results of the steps, in order.
type ReadReply struct {
	Version  PGVersion        `cbor:"1,keyasint,omitzero"`  // version of the object's last write
	Size     uint64           `cbor:"2,keyasint,omitzero"`  // object size, in bytes
	Modified osdmap.UnixMilli `cbor:"3,keyasint,omitzero"`  // when the primary ordered its last write, in milliseconds since 1970
	Results  []Result         `cbor:"4,keyasint,omitempty"` // one per step, up to the first that failed
	Times    *Times           `cbor:"5,keyasint,omitempty"` // latency breakdown, if the request was traced
	// The OSD has not verified the last step's data. If the checksum differs, read again without the verifies flag.
	Unverified bool `cbor:"6,keyasint,omitzero"`
	// Id of the cluster's newest snapshot; 0: none. The client's later writes must carry at least this epoch.
	Snap osdmap.Epoch `cbor:"7,keyasint,omitzero"`
	// The last step's data is omitted: fetch it from these OSDs, which have the data shards, starting with shard 1.
	Holders []osdmap.OSDID `cbor:"8,keyasint,omitempty"`
	// The results are intact, but another part of the object is known to be corrupt beyond repair.
	Corrupt bool `cbor:"9,keyasint,omitzero"`
}

// AppendCBOR appends the body's encoding to b.
func (r *Read) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	r.Target.append(&m)
	m.unlessZero(5, uint64(r.Timeout))
	m.steps(6, r.Steps)
	m.ifTrue(7, r.Verifies)
	m.unlessZero(8, uint64(r.Snap))
	m.ifTrue(9, r.Direct)
	m.unlessZero(10, uint64(r.Shard))
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b, and it reuses the storage of Steps.
func (r *Read) ParseCBOR(b []byte) error { return ParseBody(b, r, false) }

func (r *Read) scan(b []byte) bool {
	*r = Read{Steps: r.Steps[:0]}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1, 2, 3, 4:
			r.Target.scan(&s, f.key)
		case 5:
			r.Timeout = scanUint[Millis](&s)
		case 6:
			r.Steps = s.steps(r.Steps)
		case 7:
			r.Verifies = s.bool()
		case 8:
			r.Snap = scanUint[osdmap.Epoch](&s)
		case 9:
			r.Direct = s.bool()
		case 10:
			r.Shard = scanUint[uint8](&s)
		default:
			s.decline()
		}
	}
	return s.done()
}

// AppendCBOR appends the body's encoding to b.
func (r *ReadReply) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.versionUnlessZero(1, r.Version)
	m.unlessZero(2, r.Size)
	m.intUnlessZero(3, int64(r.Modified))
	m.results(4, r.Results)
	m.times(5, r.Times)
	m.ifTrue(6, r.Unverified)
	m.unlessZero(7, uint64(r.Snap))
	if len(r.Holders) > 0 {
		m.key(8)
		m.b = appendHead(m.b, majorArray, uint64(len(r.Holders)))
		for _, id := range r.Holders {
			m.b = appendInt(m.b, int64(id))
		}
	}
	m.ifTrue(9, r.Corrupt)
	return m.b
}

// ParseCBOR decodes a body, ignoring unknown keys. It does not retain b, and it reuses the storage of Results.
func (r *ReadReply) ParseCBOR(b []byte) error { return ParseBody(b, r, false) }

func (r *ReadReply) scan(b []byte) bool {
	*r = ReadReply{Results: r.Results[:0]}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			r.Version = s.version()
		case 2:
			r.Size = scanUint[uint64](&s)
		case 3:
			r.Modified = osdmap.UnixMilli(s.int())
		case 4:
			r.Results = s.results(r.Results)
		case 5:
			r.Times = s.times()
		case 6:
			r.Unverified = s.bool()
		case 7:
			r.Snap = scanUint[osdmap.Epoch](&s)
		case 8:
			r.Holders = make([]osdmap.OSDID, s.array())
			for i := range r.Holders {
				id := s.int()
				if r.Holders[i] = osdmap.OSDID(id); int64(r.Holders[i]) != id {
					s.decline()
				}
			}
		case 9:
			r.Corrupt = s.bool()
		default:
			s.decline()
		}
	}
	return s.done()
}

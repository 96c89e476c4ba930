package wire

import "zeph/pkg/osdmap"

// AppendCBOR appends the entry's encoding to b. It must be fast, because every replica logs every write.
func (e *PGEntry) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.version(1, e.Version)
	m.object(2, &e.Object)
	m.versionUnlessZero(3, e.Prior)
	m.ifTrue(4, e.Delete)
	m.asker(5, e.Asker)
	m.unlessZero(6, uint64(e.Code))
	m.intUnlessZero(7, int64(e.Modified))
	m.versionUnlessZero(8, e.Settled)
	return m.b
}

// ParseCBOR decodes an entry, ignoring unknown keys. It does not retain b.
func (e *PGEntry) ParseCBOR(b []byte) error { return ParseBody(b, e, false) }

func (e *PGEntry) scan(b []byte) bool {
	*e = PGEntry{}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			e.Version = s.version()
		case 2:
			e.Object = s.object()
		case 3:
			e.Prior = s.version()
		case 4:
			e.Delete = s.bool()
		case 5:
			e.Asker = s.asker()
		case 6:
			e.Code = scanUint[Code](&s)
		case 7:
			e.Modified = osdmap.UnixMilli(s.int())
		case 8:
			e.Settled = s.version()
		default:
			s.decline()
		}
	}
	return s.done()
}

// AppendCBOR appends the result's encoding to b. It must be fast, because every replica stores a result for every log
// entry that it trims.
func (d *PGDup) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.asker(1, d.Asker)
	m.version(2, d.Version)
	m.unlessZero(3, uint64(d.Code))
	m.intUnlessZero(4, int64(d.Modified))
	m.unlessZero(5, uint64(d.Hash))
	return m.b
}

func (d *PGDup) scan(b []byte) bool {
	*d = PGDup{}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			d.Asker = s.asker()
		case 2:
			d.Version = s.version()
		case 3:
			d.Code = scanUint[Code](&s)
		case 4:
			d.Modified = osdmap.UnixMilli(s.int())
		case 5:
			d.Hash = scanUint[uint32](&s)
		default:
			s.decline()
		}
	}
	return s.done()
}

func (m *mapAppender) object(k byte, o *PGObject) {
	m.key(k)
	one := appendMap(m.b)
	one.uint(1, uint64(o.Hash))
	one.unlessEmpty(2, o.Namespace)
	one.text(3, o.Name)
	one.versionUnlessZero(4, o.Clone)
	m.b = one.b
}

func (s *scanner) object() (o PGObject) {
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			o.Hash = scanUint[uint32](s)
		case 2:
			o.Namespace = s.string()
		case 3:
			o.Name = s.string()
		case 4:
			o.Clone = s.version()
		default:
			s.decline()
		}
	}
	return o
}

package wire

import (
	"bytes"
	"unicode/utf8"
)

// AppendCBOR appends the encoding of the pairs to b. It must be fast, because nearly every get lists its object's
// attributes.
func (p *Pairs) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	if len(p.Pairs) > 0 {
		m.key(1)
		m.b = appendHead(m.b, majorArray, uint64(len(p.Pairs)))
	}
	for _, pair := range p.Pairs {
		one := appendMap(m.b)
		one.text(1, pair.Name)
		if len(pair.Value) > 0 {
			one.key(2)
			one.b = append(appendHead(one.b, majorBytes, uint64(len(pair.Value))), pair.Value...)
		}
		m.b = one.b
	}
	m.ifTrue(2, p.More)
	return m.b
}

func (p *Pairs) scan(b []byte) bool {
	*p = Pairs{}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			p.Pairs = make([]Pair, s.array())
			for i := range p.Pairs {
				p.Pairs[i] = s.pair()
			}
		case 2:
			p.More = s.bool()
		default:
			s.decline()
		}
	}
	return s.done()
}

// pair decodes a pair. Its name and value get their own copies, so that keeping one pair does not retain a whole page
// of a listing.
func (s *scanner) pair() (p Pair) {
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			if p.Name = string(s.content(majorText)); !utf8.ValidString(p.Name) {
				s.decline()
			}
		case 2:
			p.Value = bytes.Clone(s.content(majorBytes))
		default:
			s.decline()
		}
	}
	return p
}

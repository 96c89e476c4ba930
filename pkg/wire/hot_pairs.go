package wire

import (
	"bytes"
	"unicode/utf8"
)

// AppendCBOR appends the encoding of the pairs to b. It must be fast, because nearly every get lists its object's
// attributes.
func (p *Pairs) AppendCBOR(b []byte) []byte {
	m := appendMap(b)
	m.pairs(1, p.Pairs)
	m.ifTrue(2, p.More)
	return m.b
}

// pairs appends a list of pairs, unless it is empty.
func (m *mapAppender) pairs(k byte, pairs []Pair) {
	if len(pairs) > 0 {
		m.key(k)
		m.b = appendHead(m.b, majorArray, uint64(len(pairs)))
	}
	for _, pair := range pairs {
		one := appendMap(m.b)
		one.text(1, pair.Name)
		if len(pair.Value) > 0 {
			one.key(2)
			one.b = append(appendHead(one.b, majorBytes, uint64(len(pair.Value))), pair.Value...)
		}
		m.b = one.b
	}
}

func (p *Pairs) scan(b []byte) bool {
	*p = Pairs{}
	s := scanner{b: b}
	for f := s.fields(); s.next(&f); {
		switch f.key {
		case 1:
			p.Pairs = s.pairs()
		case 2:
			p.More = s.bool()
		default:
			s.decline()
		}
	}
	return s.done()
}

func (s *scanner) pairs() []Pair {
	pairs := make([]Pair, s.array())
	for i := range pairs {
		pairs[i] = s.pair()
	}
	return pairs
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

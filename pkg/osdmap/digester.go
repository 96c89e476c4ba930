package osdmap

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"hash"
	"slices"

	"zeph/pkg/crush"
)

// Digester computes the digests of a series of maps. It keeps the encoding of the last map, encodes only the OSDs and
// the CRUSH map that the next map does not share with it, and resumes hashing at the first difference.
//
// The zero value is ready to use. A Digester is not safe for concurrent use, but a copy of it is independent, because
// it replaces what it keeps instead of editing it.
type Digester struct {
	groups       []osdGroup
	crush        *crush.Map
	encodedCrush []byte

	parts  [][]byte      // the last map's encoding
	hashes []hash.Cloner // the state of the hash after each part
}

// groupSize is the number of consecutive OSD ids that are encoded again when one of them changes.
const groupSize = 16

// osdGroup is the encoding of some consecutive OSDs.
type osdGroup struct {
	osds    []*OSD // nil where an id is unused
	exist   int    // number of OSDs that are not nil
	encoded []byte

	// An OSD refers to its address names by their index in mapWire.AddrNames, so its encoding depends on earlier OSDs.
	namesBefore, namesAfter []string
}

// What a Digester needs to know of CBOR (RFC 8949, section 3) to insert the OSDs into a map that was encoded without
// them.
const (
	cborArray     = 0x80      // turns the first byte of a number into the first byte of an array of that length
	cborLongerMap = 0xa0 + 23 // starts a map whose header would outgrow its one byte with another field
	osdsKey       = 9         // of mapWire.OSDs
)

// Digest returns m.Digest().
func (d *Digester) Digest(m *Map) uint64 {
	if m.epoch == 0 || len(m.osds) <= groupSize { // too small for anything to be reused
		return m.Digest()
	}
	parts, err := d.encode(m)
	if err != nil {
		return m.Digest()
	}
	sum, err := d.sum(parts)
	if err != nil {
		return m.Digest()
	}
	return digestOf(sum)
}

// encode returns the bytes that m.Digest hashes, in parts.
func (d *Digester) encode(m *Map) ([][]byte, error) {
	if err := errors.Join(d.encodeOSDs(m), d.encodeCrush(m)); err != nil {
		return nil, err
	}
	exist, size := 0, 0
	parts := make([][]byte, 1, len(d.groups)+2) // the first part is set below
	for _, g := range d.groups {
		exist += g.exist
		size += len(g.encoded)
		parts = append(parts, g.encoded)
	}

	w := m.packHead()
	w.Epoch, w.Modified = 0, 0
	w.AddrNames = d.groups[len(d.groups)-1].namesAfter
	head, headErr := encMode.Marshal(&w)
	m.packTail(&w)
	w.Crush = d.encodedCrush
	body, bodyErr := encMode.Marshal(&w)
	array, arrayErr := encMode.Marshal(exist)
	if err := errors.Join(headErr, bodyErr, arrayErr); err != nil {
		return nil, err
	}
	array[0] |= cborArray
	oneMoreField := body[0] + 1
	parts[0] = slices.Concat([]byte(mapMagic), []byte{version, oneMoreField}, head[1:], []byte{osdsKey}, array)
	tail := body[len(head):]

	if exist == 0 || body[0] >= cborLongerMap || len(parts[0])+size+len(tail) > MaxEncodedBytes {
		return nil, errors.ErrUnsupported
	}
	return append(parts, tail), nil
}

// encodeCrush makes d.encodedCrush current.
func (d *Digester) encodeCrush(m *Map) error {
	if m.crush == d.crush {
		return nil
	}
	encoded, err := encodeCrush(m.crush)
	if err == nil {
		d.crush, d.encodedCrush = m.crush, encoded
	}
	return err
}

// encodeOSDs makes d.groups current. An OSD is never edited, so the same pointer means the same state.
func (d *Digester) encodeOSDs(m *Map) error {
	var w mapWire
	lists := make(map[string]uint32) // as in Map.Encode
	groups := make([]osdGroup, 0, len(m.osds)/groupSize+1)
	for osds := range slices.Chunk(m.osds, groupSize) {
		i := len(groups)
		if i < len(d.groups) && slices.Equal(d.groups[i].osds, osds) && slices.Equal(d.groups[i].namesBefore, w.AddrNames) {
			for _, names := range d.groups[i].namesAfter[len(w.AddrNames):] {
				lists[names] = uint32(len(w.AddrNames))
				w.AddrNames = append(w.AddrNames, names)
			}
			groups = append(groups, d.groups[i])
			continue
		}
		g, err := w.encodeGroup(OSDID(i*groupSize), osds, lists)
		if err != nil {
			return err
		}
		groups = append(groups, g)
	}
	d.groups = groups
	return nil
}

// encodeGroup encodes the OSDs whose ids start at first, and adds their address names to w.
func (w *mapWire) encodeGroup(first OSDID, osds []*OSD, lists map[string]uint32) (osdGroup, error) {
	g := osdGroup{osds: slices.Clone(osds), namesBefore: w.AddrNames} // a subslice would keep the whole list in memory
	for i, o := range osds {
		if o == nil {
			continue
		}
		encoded, err := encMode.Marshal(w.packOSD(first+OSDID(i), o, lists))
		if err != nil {
			return osdGroup{}, err
		}
		g.encoded = append(g.encoded, encoded...)
		g.exist++
	}
	g.namesAfter = w.AddrNames
	return g, nil
}

// sum returns the SHA-256 of the parts, and keeps them for the next call.
func (d *Digester) sum(parts [][]byte) ([]byte, error) {
	h, ok := sha256.New().(hash.Cloner)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	same := 0
	for same < min(len(parts), len(d.parts)) && bytes.Equal(parts[same], d.parts[same]) {
		h = d.hashes[same]
		same++
	}
	hashes := append(make([]hash.Cloner, 0, len(parts)), d.hashes[:same]...)
	for _, part := range parts[same:] {
		var err error
		if h, err = h.Clone(); err != nil {
			return nil, err
		}
		h.Write(part)
		hashes = append(hashes, h)
	}
	d.parts, d.hashes = parts, hashes
	return h.Sum(nil), nil
}

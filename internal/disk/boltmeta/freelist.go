package boltmeta

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
)

var errLost = errors.New("the tree and the freelist do not match: the tree contains a stale copy of a node")

// freelistIsCorrupt reports whether the stored freelist is corrupt, by comparing it with the pages that the tree walk
// found to be unused. The freelist is a special node whose header is followed by the ids of all free pages in ascending
// order. If the number of ids does not fit in the header's count field, it is stored just before the ids. The list does
// not include its own pages.
//
// If the stored list differs from the expected one, the corruption may be in either the list or the tree, because a
// flipped bit in a child pointer can make it point to a stale copy of a node that looks valid. The freelist is
// therefore considered corrupt only if it differs from the expected one in a single bit or is not a freelist at all.
// For any other difference, freelistIsCorrupt returns an error.
func (t *tree) freelistIsCorrupt(id uint64) (bool, error) {
	if id == noFreelist {
		return false, nil
	}
	if id < 2 || id >= t.pages {
		return false, errors.New("the freelist is outside the file")
	}
	var unused []uint64
	for page := uint64(2); page < t.pages; page++ {
		if !t.isUsed(page) {
			unused = append(unused, page)
		}
	}
	stored := t.data[int(id)*t.size:]
	further := binary.NativeEndian.Uint32(stored[12:])
	if distance(stored, freelistBytes(id, further, unused)) == 0 {
		return false, nil
	}
	if !t.isFreelist(id, stored) {
		return true, nil
	}
	// Try the overflow count with each of its 32 bits flipped in turn; the last iteration tries it unchanged.
	for bit := range 33 {
		right := further ^ uint32(uint64(1)<<bit)
		if uint64(right) < t.pages-id && distance(stored, freelistBytes(id, right, unused)) == 1 {
			return true, nil
		}
	}
	return false, errLost
}

// freelistBytes returns the expected content of a freelist that starts at page id.
func freelistBytes(id uint64, further uint32, unused []uint64) []byte {
	free := slices.DeleteFunc(slices.Clone(unused), func(page uint64) bool { return page-id <= uint64(further) })
	b := binary.NativeEndian.AppendUint64(make([]byte, 0, unit+8*(len(free)+1)), id)
	b = binary.NativeEndian.AppendUint16(b, freelistType)
	b = binary.NativeEndian.AppendUint16(b, uint16(min(len(free), manyFree)))
	b = binary.NativeEndian.AppendUint32(b, further)
	if len(free) >= manyFree {
		b = binary.NativeEndian.AppendUint64(b, uint64(len(free)))
	}
	for _, page := range free {
		b = binary.NativeEndian.AppendUint64(b, page)
	}
	return b
}

const manyFree = 0xffff

// distance returns the Hamming distance in bits between want and the equally long prefix of stored. It stops counting
// at two.
func distance(stored, want []byte) (n int) {
	if len(want) > len(stored) {
		return 2
	}
	for i := 0; i < len(want) && n < 2; i++ {
		n += bits.OnesCount8(stored[i] ^ want[i])
	}
	return n
}

// isFreelistHead reports whether page id has a freelist header.
func isFreelistHead(id uint64, stored []byte) bool {
	return binary.NativeEndian.Uint64(stored) == id && binary.NativeEndian.Uint16(stored[8:]) == freelistType
}

// furtherOf returns the overflow page count from a node's header.
func furtherOf(header []byte) uint64 { return uint64(binary.NativeEndian.Uint32(header[12:])) }

// isFreelist reports whether a page contains a well-formed freelist, whether or not it is correct.
func (t *tree) isFreelist(id uint64, stored []byte) bool {
	ids, count := freePages(stored)
	if !isFreelistHead(id, stored) || count > uint64(len(ids)/8) {
		return false
	}
	last := uint64(1)
	for i := range count {
		page := binary.NativeEndian.Uint64(ids[8*i:])
		if page <= last || page >= t.pages {
			return false
		}
		last = page
	}
	return true
}

// pageSet is a bitmap of page ids.
type pageSet []uint64

func (s pageSet) has(id uint64) bool { return id/64 < uint64(len(s)) && s[id/64]>>(id%64)&1 == 1 }

// readFreelist returns the pages that are free in the Reader's commit. It returns none if the list cannot be read,
// because the rows do not depend on it.
func (r *Reader) readFreelist() pageSet {
	m, err := readMeta(r.file, int64(r.Commit()%2*r.size))
	if err != nil || m.commit() != uint64(r.Commit()) {
		return nil
	}
	list, err := r.readPages(m.freelist(), new([]byte))
	if err != nil || !(&tree{pages: r.pages}).isFreelist(m.freelist(), list) {
		return nil
	}
	return freeSet(list, r.pages)
}

// freeSet returns the pages in a well-formed freelist.
func freeSet(list []byte, pages uint64) pageSet {
	free := make(pageSet, (pages+63)/64)
	ids, count := freePages(list)
	for i := range count {
		id := binary.NativeEndian.Uint64(ids[8*i:])
		free[id/64] |= 1 << (id % 64)
	}
	return free
}

package boltmeta

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// A bbolt file is a tree of nodes. A node occupies one page, plus any consecutive overflow pages:
//
//	header    page id u64, type u16, count u16, number of overflow pages u32
//	elements  count of them; in a leaf: flags u32, offset of the row u32, length of the key u32, of the value u32;
//	          in a branch: offset of the key u32, its length u32, page id of the child u64
//	rows      keys and values, in the order of the elements, without gaps
//
// The top-level tree has one key-value pair (row) per bucket, and that row points to the bucket's own subtree. Every
// node therefore belongs either to the top-level tree ("above the buckets") or to one bucket. A bucket that fits in a
// quarter of a page is called small, or inline: its only node is stored in the value of its row.
//
// Bbolt checks only a node's page id and type, and trusts the other fields; given a wrong overflow count, for example,
// it would free pages that belong to other nodes. However, each field can be derived from the others, so a node can be
// validated on its own.
const (
	branchType   = 1
	leafType     = 2
	freelistType = 16
	// size in bytes of a node header, of an element, and of the bucket header that precedes an inline node
	unit       = 16
	bucketFlag = 1 // flag of an element whose value is a bucket
)

// node is a node that parseNode has validated. body is the whole node, with its header.
type node struct {
	body  []byte
	leaf  bool
	count int
}

// nodeOf reads the header of a node without validating it.
func nodeOf(body []byte) node {
	return node{body, binary.NativeEndian.Uint16(body[8:]) == leafType, int(binary.NativeEndian.Uint16(body[10:]))}
}

// parseNode parses the node at the start of body. It returns how many bytes the node uses.
func parseNode(body []byte) (n node, used int, err error) {
	if len(body) < unit {
		return n, 0, errors.New("the header is incomplete")
	}
	n, kind := nodeOf(body), binary.NativeEndian.Uint16(body[8:])
	used = unit * (1 + n.count)
	if (kind != leafType && kind != branchType) || used > len(body) {
		return n, 0, fmt.Errorf("type %#x with %d elements", kind, n.count)
	}
	for i := range n.count {
		at, key, value := n.row(i)
		if at != used || key == 0 || key+value > len(body)-used {
			return n, 0, fmt.Errorf("element %d: a row of %d and %d bytes at byte %d, expected it at byte %d of %d", i, key, value, at, used, len(body))
		}
		used += key + value
	}
	return n, used, nil
}

// row returns the offset of an element's row in the node, and the lengths of its key and value.
func (n node) row(i int) (at, key, value int) {
	e := n.element(i)
	if n.leaf {
		return n.offset(i) + int(binary.NativeEndian.Uint32(e[4:])), int(binary.NativeEndian.Uint32(e[8:])), int(binary.NativeEndian.Uint32(e[12:]))
	}
	return n.offset(i) + int(binary.NativeEndian.Uint32(e)), int(binary.NativeEndian.Uint32(e[4:])), 0
}

func (n node) offset(i int) int     { return unit * (1 + i) }
func (n node) element(i int) []byte { return n.body[n.offset(i):][:unit] }

func (n node) key(i int) []byte {
	at, key, _ := n.row(i)
	return n.body[at:][:key]
}

func (n node) value(i int) []byte {
	at, key, value := n.row(i)
	return n.body[at+key:][:value]
}

// flags returns the flags of an element in a leaf.
func (n node) flags(i int) uint32 { return binary.NativeEndian.Uint32(n.element(i)) }

// flags returns the flags that all elements of the leaf at position p must have.
func (p position) flags() uint32 {
	if p.bucket == nil {
		return bucketFlag
	}
	return 0
}

// child returns the page id of the node that an element points to: a child node for a branch element, or the bucket's
// root for a leaf element. It returns 0 for an inline bucket, which is stored in the element's value.
func (n node) child(i int) uint64 {
	if n.leaf {
		return binary.NativeEndian.Uint64(n.value(i))
	}
	return binary.NativeEndian.Uint64(n.element(i)[8:])
}

package crush

import (
	"encoding/binary"
	"fmt"

	"github.com/cespare/xxhash/v2"
)

// Hash is the hash function that a bucket uses for its draws. The zero value is the function that Ceph uses.
type Hash uint8

const (
	RJenkins1 Hash = 0 // Robert Jenkins' 96-bit mix; used in every Ceph map
	XXHash64  Hash = 1 // xxHash; a Zeph extension, so Ceph cannot read such a map
)

var hashNames = [...]string{RJenkins1: "rjenkins1", XXHash64: "xxhash64"}

func (h Hash) String() string {
	if h.valid() {
		return hashNames[h]
	}
	return fmt.Sprintf("hash%d", uint8(h))
}

func (h Hash) valid() bool { return int(h) < len(hashNames) }

// HashNamed looks up a hash function by name.
func HashNamed(name string) (Hash, bool) {
	for i, n := range hashNames {
		if n == name {
			return Hash(i), true
		}
	}
	return 0, false
}

// hash3 hashes the input, an item and the attempt number. Straw, straw2 and uniform buckets use it.
func (h Hash) hash3(a, b, c uint32) uint32 {
	if h == XXHash64 {
		return xxHash(a, b, c)
	}
	return rjenkins3(a, b, c)
}

// hash4 hashes the input, an item, the attempt number and the bucket id. List and tree buckets use it.
func (h Hash) hash4(a, b, c, d uint32) uint32 {
	if h == XXHash64 {
		return xxHash(a, b, c, d)
	}
	return rjenkins4(a, b, c, d)
}

// block holds the ids of a batch of items to hash, or the resulting hashes.
type block [16]uint32

// hash3s computes hash3 for up to 16 items with the same input and attempt number.
func (h Hash) hash3s(out *block, x uint32, items []ItemID, r uint32) {
	if h == RJenkins1 {
		var ids block
		for i, id := range items {
			ids[i] = uint32(id)
		}
		hashBlock(out, &ids, len(items), x, r)
		return
	}
	for i, id := range items {
		out[i] = h.hash3(x, uint32(id), r)
	}
}

func hashBlockGeneric(out, ids *block, n int, x, r uint32) {
	for i, id := range ids[:n] {
		out[i] = rjenkins3(x, id, r)
	}
}

// xxHash returns the low 32 bits of the xxHash64 of the words in little-endian order.
func xxHash(a, b, c uint32, more ...uint32) uint32 {
	buf := make([]byte, 12, 16)
	binary.LittleEndian.PutUint32(buf, a)
	binary.LittleEndian.PutUint32(buf[4:], b)
	binary.LittleEndian.PutUint32(buf[8:], c)
	for _, d := range more {
		buf = binary.LittleEndian.AppendUint32(buf, d)
	}
	return uint32(xxhash.Sum64(buf))
}

// rjenkinsSeed is the initial value of every rjenkins1 hash. x0 and y0 are constants that pad the input to the three
// words that the mix function takes.
const (
	rjenkinsSeed = 1315423911
	x0, y0       = 231232, 1232
)

// mixPart1, mixPart2 and mixPart3 together implement Jenkins' reversible 96-bit mix
// (burtleburtle.net/bob/hash/evahash.html). The mix is split in three so that the compiler can inline it, because the
// overhead of a function call would exceed the cost of the arithmetic.
func mixPart1(a, b, c uint32) (uint32, uint32, uint32) {
	a = (a - b - c) ^ c>>13
	b = (b - c - a) ^ a<<8
	c = (c - a - b) ^ b>>13
	return a, b, c
}

func mixPart2(a, b, c uint32) (uint32, uint32, uint32) {
	a = (a - b - c) ^ c>>12
	b = (b - c - a) ^ a<<16
	c = (c - a - b) ^ b>>5
	return a, b, c
}

func mixPart3(a, b, c uint32) (uint32, uint32, uint32) {
	a = (a - b - c) ^ c>>3
	b = (b - c - a) ^ a<<10
	c = (c - a - b) ^ b>>15
	return a, b, c
}

// Mix computes one full round of Jenkins' 96-bit mix. It is exported for other hash functions that are built on it.
func Mix(a, b, c uint32) (uint32, uint32, uint32) { return mixPart3(mixPart2(mixPart1(a, b, c))) }

// Hash2 returns the rjenkins1 hash of two words. Like Ceph, Zeph also uses it for the seeds of placement groups, for
// reweights and for primary affinities, regardless of the buckets' hash function.
func Hash2(a, b uint32) uint32 {
	h, x, y := rjenkinsSeed^a^b, uint32(x0), uint32(y0)
	a, b, h = mixPart3(mixPart2(mixPart1(a, b, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(x, a, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(b, y, h)))
	return h
}

func rjenkins3(a, b, c uint32) uint32 {
	h, x, y := rjenkinsSeed^a^b^c, uint32(x0), uint32(y0)
	a, b, h = mixPart3(mixPart2(mixPart1(a, b, h)))
	c, x, h = mixPart3(mixPart2(mixPart1(c, x, h)))
	y, _, h = mixPart3(mixPart2(mixPart1(y, a, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(b, x, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(y, c, h)))
	return h
}

func rjenkins4(a, b, c, d uint32) uint32 {
	h, x, y := rjenkinsSeed^a^b^c^d, uint32(x0), uint32(y0)
	a, b, h = mixPart3(mixPart2(mixPart1(a, b, h)))
	c, d, h = mixPart3(mixPart2(mixPart1(c, d, h)))
	_, x, h = mixPart3(mixPart2(mixPart1(a, x, h)))
	y, _, h = mixPart3(mixPart2(mixPart1(y, b, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(c, x, h)))
	_, _, h = mixPart3(mixPart2(mixPart1(y, d, h)))
	return h
}

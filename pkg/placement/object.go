package placement

import (
	"encoding/binary"
	"math/bits"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Object identifies an object within its pool.
type Object struct {
	Name      string
	Namespace string // empty for the default namespace
	Key       string // if set, hashed instead of Name, so that several objects can share a PG
}

// Hash returns a 32-bit hash of the object's key and namespace. A pool's PGs partition the hash space.
func (o Object) Hash(pool *osdmap.Pool) uint32 {
	key := o.Name
	if o.Key != "" {
		key = o.Key
	}
	if o.Namespace != "" {
		key = o.Namespace + "\x1f" + key
	}
	if pool.ObjectHash == osdmap.HashLinux {
		return hashLinux(key)
	}
	return hashRJenkins(key)
}

// PG returns the placement group that contains the object.
func (o Object) PG(pool *osdmap.Pool) osdmap.PGID {
	return osdmap.PGID{Pool: pool.ID, Seed: stableMod(o.Hash(pool), pool.PGNum)}
}

// stableMod returns x modulo n in a way that changes few results when n grows. Let m be the smallest power of two that
// is at least n. The result is x mod m if that is below n, and x mod m/2 otherwise.
//
// As a result, only one PG splits when n grows by one: PG n−p, where p is the largest power of two that is at most n.
func stableMod(x, n uint32) uint32 {
	if n == 0 {
		return 0
	}
	mask := uint32(1)<<bits.Len32(n-1) - 1
	if x&mask < n {
		return x & mask
	}
	return x & (mask >> 1)
}

// Seed returns the CRUSH input for a PG (Ceph's pps).
//
// With the hashpspool flag, the pool id is hashed into the seed. Without the flag, PG s of pool p has the same OSDs as
// PG s−1 of pool p+1, which leaves clusters with many pools badly balanced. A PG whose number is at least pgp_num
// shares its seed, and therefore its OSDs, with a PG whose number is below pgp_num.
func Seed(pool *osdmap.Pool, pg osdmap.PGID) uint32 {
	s := stableMod(pg.Seed, pool.PGPNum)
	if pool.Flags&osdmap.PoolHashPSPool != 0 {
		return crush.Hash2(s, uint32(pool.ID))
	}
	return s + uint32(pool.ID)
}

// hashRJenkins computes Jenkins' hash of 1996 (burtleburtle.net/bob/hash/evahash.html).
func hashRJenkins(s string) uint32 {
	const golden = 0x9e3779b9
	a, b, c := uint32(golden), uint32(golden), uint32(0)
	rest := []byte(s)
	for ; len(rest) >= 12; rest = rest[12:] {
		a += binary.LittleEndian.Uint32(rest)
		b += binary.LittleEndian.Uint32(rest[4:])
		c += binary.LittleEndian.Uint32(rest[8:])
		a, b, c = crush.Mix(a, b, c)
	}
	var last [12]byte
	copy(last[:], rest)
	a += binary.LittleEndian.Uint32(last[:])
	b += binary.LittleEndian.Uint32(last[4:])
	c += binary.LittleEndian.Uint32(last[8:])<<8 + uint32(len(s)) // the low byte is reserved for the length
	_, _, c = crush.Mix(a, b, c)
	return c
}

// hashLinux computes the hash that Linux's old dentry cache used for names.
func hashLinux(s string) uint32 {
	var h uint32
	for i := range len(s) {
		c := uint32(s[i])
		h = (h + c<<4 + c>>4) * 11
	}
	return h
}

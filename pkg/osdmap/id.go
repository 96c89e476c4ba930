package osdmap

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/crush"
)

// Epoch is the version number of a map. Epoch 0 is the empty map before the first Change.
type Epoch uint32

// OSDID identifies an OSD. The OSD's device in the CRUSH map has the same number.
type OSDID int32

// NoOSD marks an empty position in a mapping. It equals crush.None.
const NoOSD = OSDID(crush.None)

// String returns the OSD's entity name, such as osd.3.
func (id OSDID) String() string {
	if id == NoOSD {
		return "none"
	}
	return "osd." + strconv.Itoa(int(id))
}

// PoolID identifies a pool. Ids start at 1 and are never reused. (Dumps of clusters created before Ceph 10 may still
// have a pool 0.)
type PoolID int64

// PGID identifies a placement group by its pool and its number in the pool.
type PGID struct {
	Pool PoolID
	Seed uint32 // the PG's number within the pool; less than pg_num
}

// String returns the PG in Ceph's format: the pool in decimal and the seed in hexadecimal, such as 1.7f.
func (pg PGID) String() string { return string(pg.Append(nil)) }

// Append appends the result of String to dst.
func (pg PGID) Append(dst []byte) []byte {
	dst = append(strconv.AppendInt(dst, int64(pg.Pool), 10), '.')
	return strconv.AppendUint(dst, uint64(pg.Seed), 16)
}

// Compare orders PGs by pool, then seed.
func (pg PGID) Compare(other PGID) int {
	if pg.Pool != other.Pool {
		return cmp.Compare(pg.Pool, other.Pool)
	}
	return cmp.Compare(pg.Seed, other.Seed)
}

// ParsePGID parses the format that String returns.
func ParsePGID(s string) (PGID, error) {
	pool, seed, _ := strings.Cut(s, ".")
	p, poolErr := strconv.ParseUint(pool, 10, 63)
	n, seedErr := strconv.ParseUint(seed, 16, 32)
	if poolErr != nil || seedErr != nil {
		return PGID{}, fmt.Errorf("pg %q: expected POOL.SEED with a hexadecimal seed, such as 1.7f", s)
	}
	return PGID{PoolID(p), uint32(n)}, nil
}

// UnixMilli is a point in time, in milliseconds since 1970 in UTC.
type UnixMilli int64

package bucket

import (
	"encoding/base32"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"zeph/gateway/s3/internal/index"
)

// The kinds of entries in a bucket's index. All entries for an S3 key are in the same shard, so they can be updated
// atomically. A key that has no current version has no noncurrent versions either.
const (
	// kindBody is the data of an inline version; Sub is the version's ID. It sorts before the other kinds, so that a
	// scan that reads past the last entry of its kind never fetches object data.
	kindBody    = 'b'
	kindCurrent = 'c' // the current version of an object, which may be a delete marker; Sub is empty
	kindOlder   = 'o' // a noncurrent version; Sub is its sort position, newest first
	kindUpload  = 'u' // a multipart upload in progress; Sub is its ID, which sorts oldest first
	kindGarbage = 'g' // data scheduled for removal; Sub is the data's ID
)

const digitSet = "0123456789abcdefghijklmnopqrstuv"

// digits encodes numbers as strings that sort in numeric order.
var digits = base32.NewEncoding(digitSet).WithPadding(base32.NoPadding)

// stamp encodes a number as a 13-byte string.
func stamp(n uint64) string { return digits.EncodeToString(binary.BigEndian.AppendUint64(nil, n)) }

// randomText returns n random base32 digits.
func randomText(n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = digitSet[rand.N(len(digitSet))]
	}
	return string(b)
}

// newVersion returns the ID for a version created at the given time. Newer versions sort first.
func newVersion(at time.Time) string {
	return stamp(math.MaxUint64-uint64(at.UnixNano())) + randomText(5)
}

// newUploadID returns the ID for an upload started at the given time. Older uploads sort first.
func newUploadID(at time.Time) string { return stamp(uint64(at.UnixNano())) + randomText(5) }

// validID reports whether an ID is a well-formed version or upload ID.
func validID(id string) bool {
	return id != "" && len(id) <= index.MaxSub && strings.Trim(id, digitSet) == ""
}

// place returns the position at which a version sorts among the noncurrent versions of its key, which is also the Sub
// field of its index entry. The position is the version's ID, except for the null version, which has no ID.
func (o *Object) place() string {
	if o.Version != "" {
		return o.Version
	}
	return stamp(math.MaxUint64-uint64(o.Modified.UnixNano())) + "null"
}

// parseObject parses a kindCurrent or kindOlder row into an object version.
func parseObject(r index.Row) (Object, error) {
	o := Object{}
	if err := json.Unmarshal(r.Value, &o); err != nil {
		return Object{}, fmt.Errorf("parse the index row of %q: %w", r.Key, err)
	}
	o.Key, o.Latest = r.Key, r.Kind == kindCurrent
	return o, nil
}

// parseUpload parses a kindUpload row.
func parseUpload(r index.Row) (Upload, error) {
	o, err := parseObject(r)
	return Upload{ID: r.Sub, Begun: o.Modified, Object: o}, err
}

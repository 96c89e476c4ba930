package disk

import (
	"encoding/binary"
	"errors"

	"github.com/cespare/xxhash/v2"
)

// The first byte of every value is its format version. Values with an unknown version are rejected.
const (
	rowVersion    = 1 // used by every row type not listed below
	chunkedRecord = 1 // format 1: an object whose data is in chunks
	blocksRecord  = 2 // an object whose data is in the block file
	shardRecord   = 3 // a blocksRecord with a shard number and the size of the omap
	uncountedPG   = 1 // format 1: a PG without a sum of its object hashes
	countedPG     = 2
	clonesPG      = 3 // a countedPG that also counts clones
	newestVersion = 3
)

const sealBytes = 1 + 8

var errChecksum = errors.New("its hash does not match")

// sealed returns a value in its stored form: version, payload, hash. The hash also covers the bucket and the key, which
// detects a row stored under the wrong key.
func sealed(bucket, key, payload []byte) []byte { return sealedAs(rowVersion, bucket, key, payload) }

func sealedAs(version byte, bucket, key, payload []byte) []byte {
	return sealInto(make([]byte, 0, len(payload)+sealBytes), version, bucket, key, payload)
}

// sealInto is like sealedAs, but overwrites the given buffer.
func sealInto(buffer []byte, version byte, bucket, key, payload []byte) []byte {
	b := append(append(buffer[:0], version), payload...)
	return binary.LittleEndian.AppendUint64(b, rowHash(bucket, key, b))
}

// breakSeal inverts the hash of a stored value, so that it fails verification.
func breakSeal(value []byte) { binary.LittleEndian.PutUint64(value[len(value)-8:], ^sealOf(value)) }

// unsealed returns the payload of a stored value. It shares the value's memory.
func unsealed(bucket, key, value []byte) ([]byte, error) { return payloadOf(bucket, key, value, false) }

// payloadOf is like unsealed, but does not hash a value again if its seal has been verified.
func payloadOf(bucket, key, value []byte, verified bool) ([]byte, error) {
	if !verified && !sealMatches(bucket, key, value) {
		return nil, errChecksum
	}
	if value[0] != rowVersion {
		return nil, errVersion
	}
	return value[1 : len(value)-8], nil
}

// sealMatches reports whether a value is intact, and was written with the given key.
func sealMatches(bucket, key, value []byte) bool {
	return len(value) >= sealBytes && sealOf(value) == rowHash(bucket, key, value[:len(value)-8])
}

var errVersion = errors.New("unknown version")

// unsealedAs is like unsealed, but also returns the version.
func unsealedAs(bucket, key, value []byte) (version byte, payload []byte, err error) {
	if !sealMatches(bucket, key, value) {
		return 0, nil, errChecksum
	}
	if value[0] == 0 || value[0] > newestVersion {
		return 0, nil, errVersion
	}
	return value[0], value[1 : len(value)-8], nil
}

// sealOf returns the hash at the end of a value.
func sealOf(value []byte) uint64 {
	if len(value) < 8 {
		return 0
	}
	return binary.LittleEndian.Uint64(value[len(value)-8:])
}

func rowHash(bucket, key, value []byte) uint64 {
	var d xxhash.Digest
	d.Reset()
	var length [4]byte
	binary.LittleEndian.PutUint32(length[:], uint32(len(key)))
	_, _ = d.Write(bucket)
	_, _ = d.Write(length[:])
	_, _ = d.Write(key)
	_, _ = d.Write(value)
	return d.Sum64()
}

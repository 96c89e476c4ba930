package osdmap

import (
	"bytes"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"zeph/pkg/crush"
)

// An encoded value consists of a four-byte magic string that identifies the type, a version byte, and a CBOR body (RFC
// 8949 core deterministic encoding with integer keys; a missing field is zero). Each value has exactly one valid
// encoding, and decoding rejects all others, so maps can be compared by comparing their bytes.
const (
	mapMagic    = "ZMAP"
	changeMagic = "ZCHG"
	version     = 1

	// MaxEncodedBytes is the maximum size of an encoded map or change.
	MaxEncodedBytes = 64 << 20
)

var (
	encMode = must(cbor.EncOptions{Sort: cbor.SortCoreDeterministic, NilContainers: cbor.NilContainerAsEmpty}.EncMode())
	decMode = must(cbor.DecOptions{
		DupMapKey:        cbor.DupMapKeyEnforcedAPF,
		IndefLength:      cbor.IndefLengthForbidden,
		TagsMd:           cbor.TagsForbidden,
		MaxNestedLevels:  8,
		MaxArrayElements: MaxPGs, // no list in a valid map exceeds MaxPGs
		MaxMapPairs:      MaxOSDs,
	}.DecMode())
)

func must[T any](mode T, err error) T {
	if err != nil {
		panic(err)
	}
	return mode
}

// encode returns the encoding of a value.
func encode(magic string, v any) ([]byte, error) {
	body, err := encMode.Marshal(v)
	if err == nil && len(body) > MaxEncodedBytes-len(magic)-1 {
		err = fmt.Errorf("%d bytes, at most %d are allowed", len(body), MaxEncodedBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("osdmap: encode: %w", err)
	}
	return append(append([]byte(magic), version), body...), nil
}

// decode decodes b into v.
func decode(magic string, b []byte, v any) error {
	if len(b) > MaxEncodedBytes || len(b) <= len(magic) || string(b[:len(magic)]) != magic {
		return fmt.Errorf("%w: %d bytes: expected a start with %s, and at most %d bytes", ErrMalformed, len(b), magic, MaxEncodedBytes)
	}
	if got := b[len(magic)]; got != version {
		return fmt.Errorf("%w: %d, expected %d", ErrVersion, got, version)
	}
	if err := decMode.Unmarshal(b[len(magic)+1:], v); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

// checkCanonical checks that b is the encoding that Encode returns for the decoded value.
func checkCanonical(b []byte, encode func() ([]byte, error)) error {
	again, err := encode()
	if err == nil && !bytes.Equal(again, b) {
		err = fmt.Errorf("is not in deterministic form, or has fields that version %d does not know", version)
	}
	return err
}

func encodeCrush(m *crush.Map) ([]byte, error) {
	if m == nil {
		return nil, nil
	}
	return m.MarshalBinary()
}

func decodeCrush(b []byte) (*crush.Map, error) {
	if len(b) == 0 {
		return nil, nil
	}
	m := new(crush.Map)
	if err := m.UnmarshalBinary(b); err != nil {
		return nil, err
	}
	return m, nil
}

package wire

import (
	"errors"
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

var (
	encMode = must(cbor.EncOptions{Sort: cbor.SortCoreDeterministic, NilContainers: cbor.NilContainerAsEmpty}.EncMode())
	lenient = must(decOptions.DecMode())
	strict  = must(func() cbor.DecOptions {
		o := decOptions
		o.ExtraReturnErrors = cbor.ExtraDecErrorUnknownField
		return o
	}().DecMode())
	bundled = must(cbor.DecOptions{MaxArrayElements: MaxBundled}.DecMode())
)

var decOptions = cbor.DecOptions{
	DupMapKey:        cbor.DupMapKeyEnforcedAPF,
	IndefLength:      cbor.IndefLengthForbidden,
	TagsMd:           cbor.TagsForbidden,
	MaxNestedLevels:  maxDepth,
	MaxArrayElements: maxElements,
	MaxMapPairs:      maxElements,
}

func must[T any](mode T, err error) T {
	if err != nil {
		panic(err)
	}
	return mode
}

// hot is implemented by the most frequently sent message bodies, so that they can be encoded and decoded without
// reflection; see scan.go.
type hot interface {
	AppendCBOR(b []byte) []byte
	scan(b []byte) bool
}

// AppendBody appends the CBOR encoding of body to b. body must be a pointer to one of this package's structs.
func AppendBody(b []byte, body any) []byte {
	if h, ok := body.(hot); ok {
		return h.AppendCBOR(b)
	}
	return appendByLibrary(b, body)
}

func appendByLibrary(b []byte, body any) []byte {
	enc, err := encMode.Marshal(body)
	if err != nil {
		panic("wire: " + err.Error()) // an unencodable body is a bug in this package
	}
	return append(b, enc...)
}

// ParseBody decodes b into the struct that body points to. Omitted fields are set to zero, and the struct does not
// retain b. If mustUnderstand is set, unknown keys are rejected. Any error is an *Error.
func ParseBody(b []byte, body any, mustUnderstand bool) error {
	if h, ok := body.(hot); ok && h.scan(b) {
		return nil
	}
	return parseByLibrary(b, body, mustUnderstand)
}

func parseByLibrary(b []byte, body any, mustUnderstand bool) error {
	if len(b) > 0 && b[0]>>5 != majorMap>>5 { // reject non-maps here, because the CBOR library silently accepts null
		return Malformed.Errorf("the body is not a CBOR map")
	}
	if _, ok := body.(*PGBundle); ok {
		if err := checkBundled(b); err != nil {
			return Malformed.Errorf("body of PGBundle: %v", err)
		}
	}
	v := reflect.ValueOf(body).Elem()
	v.SetZero()
	mode := lenient
	if mustUnderstand {
		mode = strict
	}
	err := mode.Unmarshal(b, body)
	if unknown := (*cbor.UnknownFieldError)(nil); errors.As(err, &unknown) {
		return UnknownField.Errorf("body of %s: %v", v.Type().Name(), err)
	}
	if err != nil {
		return Malformed.Errorf("body of %s: %v", v.Type().Name(), err)
	}
	return nil
}

// checkBundled enforces MaxBundled before a PGBundle is decoded, because its nested arrays could otherwise take 40
// times the size of the message.
func checkBundled(b []byte) error {
	var raw struct {
		Objects cbor.RawMessage `cbor:"6,keyasint"`
	}
	if err := lenient.Unmarshal(b, &raw); err != nil || raw.Objects == nil {
		return err
	}
	return bundled.Wellformed(raw.Objects)
}

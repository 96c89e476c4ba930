package wire

import (
	"reflect"
	"strconv"
	"strings"
)

// One byte of CBOR, an empty map in an array, can decode to a struct of hundreds of bytes. A receiver therefore
// measures a body before it decodes it.

// MaxDecoded returns the most memory, in bytes, that the decoded body of a message in the class may take.
func (c Class) MaxDecoded() int {
	if c == Data || c == Bulk {
		return 64 << 20
	}
	return 16 << 20
}

// DecodedSize returns an upper bound on the memory, in bytes, that the body b of a message of this type with flags f
// takes once ParseBody has decoded it. It allocates nothing, and accepts any input.
func (t Type) DecodedSize(f Flags, b []byte) int {
	var of *shape
	switch {
	case f&Failed != 0:
		of = errorShape
	case t.Known():
		of = bodyShapes[t][min(1, f&Reply)]
	}
	s := scanner{b: b}
	return len(b) + int(min(s.measure(of, 0), 1<<30)) // len(b) covers all strings
}

// shape is what DecodedSize needs to know about a Go type. A nil shape stands for a value that is skipped.
type shape struct {
	boxed    uint64   // bytes allocated for a value behind a pointer
	elem     *shape   // the elements of a slice or array
	elemSize uint64   // bytes allocated for each element of a slice
	fields   []*shape // the fields of a struct, by key
}

var (
	errorShape = shapeOf(reflect.TypeFor[*Error]())
	bodyShapes = func() [][2]*shape { // by type: the request, then the reply
		all := make([][2]*shape, len(types))
		for t := range types {
			for i, f := range []Flags{0, Reply} {
				if body := Type(t).NewBody(f); body != nil {
					all[t][i] = shapeOf(reflect.TypeOf(body))
				}
			}
		}
		return all
	}()
)

func shapeOf(t reflect.Type) *shape {
	s := new(shape)
	switch t.Kind() {
	case reflect.Pointer:
		s = shapeOf(t.Elem())
		s.boxed += uint64(t.Elem().Size())
	case reflect.Slice:
		s.elem, s.elemSize = shapeOf(t.Elem()), uint64(t.Elem().Size())
	case reflect.Array:
		s.elem = shapeOf(t.Elem())
	case reflect.Struct:
		for _, f := range reflect.VisibleFields(t) {
			name, _, _ := strings.Cut(f.Tag.Get("cbor"), ",")
			if key, err := strconv.Atoi(name); err == nil {
				s.fields = append(s.fields, make([]*shape, max(0, key+1-len(s.fields)))...)
				s.fields[key] = shapeOf(f.Type)
			}
		}
	case reflect.Map, reflect.Interface:
		panic("wire: cannot bound the decoded size of " + t.String())
	}
	return s
}

// unknownKeySize is the memory, in bytes, that the CBOR library needs per unknown key to detect duplicates.
const unknownKeySize = 128

// measure consumes one item and returns the bytes that decoding it into a value of the given shape allocates, apart
// from strings. It stops at input that no decoder accepts.
func (s *scanner) measure(of *shape, depth int) (size uint64) {
	if of != nil {
		size = of.boxed
	}
	major := s.peek()
	if major == 6<<5 || depth > maxDepth { // a tag, or the end of the input
		return size + s.decline()
	}
	switch major {
	case majorBytes, majorText:
		s.content(major)
	case majorArray:
		n := s.array()
		var elem *shape
		if of != nil {
			elem, size = of.elem, size+uint64(n)*of.elemSize
		}
		for ; n > 0 && !s.declined; n-- {
			size += s.measure(elem, depth+1)
		}
	case majorMap:
		for n := s.head(major); n > 0 && !s.declined; n-- {
			field := s.field(of, depth)
			if field == nil && of != nil {
				size += unknownKeySize
			}
			size += s.measure(field, depth+1)
		}
	default:
		s.head(major)
	}
	return size
}

// field consumes a map key and returns the shape of the struct field that it selects, if any.
func (s *scanner) field(of *shape, depth int) *shape {
	var key uint64
	switch s.peek() {
	case majorUint:
		key = s.head(majorUint)
	case majorText: // the library may match the text "1" to the key 1
		if text := s.content(majorText); len(text) <= 3 {
			for _, digit := range text {
				key = 10*key + uint64(digit-'0')
			}
		}
	default:
		s.measure(nil, depth+1)
	}
	if of == nil || key >= uint64(len(of.fields)) {
		return nil
	}
	return of.fields[key]
}

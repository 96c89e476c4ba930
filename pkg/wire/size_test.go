package wire

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
)

// heapOf returns the bytes that the slices, pointers and strings within a value refer to.
func heapOf(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.String:
		n = v.Len()
	case reflect.Pointer:
		if !v.IsNil() {
			n = int(v.Type().Elem().Size()) + heapOf(v.Elem())
		}
	case reflect.Slice:
		n = v.Len() * int(v.Type().Elem().Size())
		for i := range v.Len() {
			n += heapOf(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			n += heapOf(v.Field(i))
		}
	}
	return n
}

// emptyMaps returns an array of n empty maps, the input that expands most.
func emptyMaps(n int) []byte {
	return append(appendHead(nil, majorArray, uint64(n)), bytes.Repeat([]byte{majorMap}, n)...)
}

// FuzzDecodedSize checks that no body decodes to more than DecodedSize predicts.
func FuzzDecodedSize(f *testing.F) {
	for _, t := range Types() {
		for key := range byte(24) {
			f.Add(uint16(t), key%2 == 0, slices.Concat([]byte{majorMap | 1, key/2 + 1}, emptyMaps(30)))
		}
	}
	f.Add(uint16(TypeWrite), false, slices.Concat([]byte{majorMap | 1, majorText | 1, '6'}, emptyMaps(30)))
	f.Add(uint16(TypeWrite), false, slices.Concat([]byte{majorMap | 2, 23, 0xf9, 0, 0, 6}, emptyMaps(30)))
	f.Add(uint16(TypePGScrubbed), false, slices.Concat([]byte{majorMap | 1, 6, majorArray | 1, majorMap | 1, 8}, emptyMaps(30)))
	f.Fuzz(func(t *testing.T, typ uint16, reply bool, b []byte) {
		var flags Flags
		if reply {
			flags = Reply
		}
		size, body := Type(typ).DecodedSize(flags, b), Type(typ).NewBody(flags)
		if body == nil || ParseBody(b, body, false) != nil {
			return
		}
		if got := heapOf(reflect.ValueOf(body)); got > size {
			t.Errorf("%v decodes to %d bytes, but at most %d were predicted", Type(typ), got, size)
		}
	})
}

// TestLargestBodiesFit checks that MaxDecoded admits the largest activation that any release sends.
func TestLargestBodiesFit(t *testing.T) {
	b := AppendBody(nil, &PGActivate{Entries: make([]PGEntry, maxElements), Dups: make([]PGDup, maxElements)})
	if size := TypePGActivate.DecodedSize(0, b) - len(b) + MaxDataFrame; size > Data.MaxDecoded() {
		t.Errorf("an activation may take %d bytes, but only %d are allowed", size, Data.MaxDecoded())
	}
}

func TestDecodedSizeAllocatesNothing(t *testing.T) {
	b := AppendBody(nil, &Write{Target: Target{Object: "a"}, Steps: make([]Step, 100)})
	if n := testing.AllocsPerRun(10, func() { TypeWrite.DecodedSize(0, b) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

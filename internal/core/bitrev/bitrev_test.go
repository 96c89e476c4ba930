package bitrev

import "testing"

func TestUint32(t *testing.T) {
	for i := range 32 {
		bit, want := uint32(1)<<i, uint32(1)<<(31-i)
		if Uint32(bit) != want || Uint32(^bit) != ^want {
			t.Errorf("bit %d: got %08x and %08x", i, Uint32(bit), Uint32(^bit))
		}
		// Go 1.26 gets this comparison wrong on arm64 if it is written with the standard library's function.
		if isLast := Uint32(^uint32(0)<<i) == ^uint32(0); isLast != (i == 0) {
			t.Errorf("all bits from bit %d: the comparison with a constant is %v", i, isLast)
		}
	}
}

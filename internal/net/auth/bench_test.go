package auth

import (
	"fmt"
	"testing"

	"zeph/pkg/wire"
)

// BenchmarkSeal measures the cost of encrypting (sealing) a frame and decrypting it again.
func BenchmarkSeal(b *testing.B) {
	for _, size := range []int{0, 4 << 10, 4 << 20} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			b.SetBytes(int64(size))
			b.ReportAllocs()
			out, in := newSealer([32]byte{}), newSealer([32]byte{})
			header, body, bulk := make([]byte, wire.HeaderSize), make([]byte, 60, 60+wire.TagSize), make([]byte, size)
			memory := make([]byte, size+wire.TagSize)
			for n := uint64(2); b.Loop(); n++ {
				sealed := out.SealBody(n, header, body)
				if _, err := in.OpenBody(n, header, sealed); err != nil {
					b.Fatal(err)
				}
				if size > 0 {
					if _, err := in.OpenBulk(n, out.SealBulk(n, memory[:0], bulk)); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}

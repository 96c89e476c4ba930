package erasure

import (
	"testing"

	"zeph/pkg/wire"
)

// TestEncodedSize checks that an encoded write needs memory only for its shards and k+m copies of its omap values.
func TestEncodedSize(t *testing.T) {
	const size, omap = 4 << 20, 1000
	for _, c := range []Code{{2, 1}, {4, 2}, {2, 30}, {28, 4}} {
		for _, offset := range []uint64{0, block - 1, c.stripe() - 1, size - 1} {
			for _, n := range []uint64{2, block, c.stripe() + block + 2, 1 << 20} {
				steps := []wire.Step{
					{Op: wire.StepWrite, Offset: offset, Length: n}, {Op: wire.StepSetOmap, Length: omap},
				}
				total := 0
				for _, length := range c.measure(size, steps, make([]byte, n+omap)).lengths {
					total += length
				}
				if bound := int(n)*c.Shards()/c.K + c.M*2*block + omap*c.Shards(); total > bound {
					t.Errorf("%+v: %d bytes at offset %d take %d, the bound is %d", c, n, offset, total, bound)
				}
			}
		}
	}
}

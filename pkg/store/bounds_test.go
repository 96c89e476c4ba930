package store

import (
	"testing"

	"zeph/pkg/osdmap"
)

// TestEmptyRangePanics passes the ranges that release 0.7 computed on arm64: an empty one, and an inverted one.
func TestEmptyRangePanics(t *testing.T) {
	for _, pgNum := range []uint32{1, 8} {
		span := SpanOf(osdmap.PGID{Pool: 1, Seed: pgNum - 1}, pgNum)
		from, _ := span.Bounds()
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("the last of %d PGs may end where its pool starts", pgNum)
				}
			}()
			span.checkBounds(from, Key{Pool: 1})
		}()
	}
}

package erasure

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/reedsolomon"

	"zeph/pkg/wire"
)

// apply executes steps on an unencoded byte slice, as a reference for the results on shards.
func apply(data []byte, steps []wire.Step, bulk []byte) []byte {
	resize := func(n uint64) {
		data = append(data[:min(n, uint64(len(data)))], make([]byte, n-min(n, uint64(len(data))))...)
	}
	for _, s := range steps {
		var payload []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			payload, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		switch size := uint64(len(data)); s.Op {
		case wire.StepWriteFull, wire.StepRemove:
			data = slices.Clone(payload)
		case wire.StepTruncate:
			resize(s.Offset)
		case wire.StepZero:
			clear(data[min(size, s.Offset):min(size, s.Offset+s.Length)])
		case wire.StepWrite, wire.StepXor:
			if len(payload) > 0 {
				resize(max(size, s.Offset+s.Length))
			}
			for i, b := range payload {
				if at := &data[s.Offset+uint64(i)]; s.Op == wire.StepXor {
					*at ^= b
				} else {
					*at = b
				}
			}
		}
	}
	return data
}

func randomBytes(r *rand.Rand, n uint64) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(r.Uint32())
	}
	return data
}

func dirtyBuffer(n int) []byte { return bytes.Repeat([]byte{0xdb}, n) }

// shardsOf returns the shards of an object, each padded to the object's size.
func shardsOf(c Code, object []byte) (shards [][]byte) {
	steps := []wire.Step{{Op: wire.StepWriteFull, Length: uint64(len(object))}}
	for _, w := range c.Encode(0, steps, object, nil, dirtyBuffer) {
		shards = append(shards, apply(nil, w.Steps, w.Bulk))
	}
	return shards
}

// objectFrom returns an Object with the given whole shards.
func objectFrom(c Code, shards [][]byte, indexes []int) *Object {
	o := &Object{Code: c, Size: uint64(len(shards[0]))}
	for _, i := range indexes {
		o.Pieces = append(o.Pieces, Piece{Shard: i + 1, Range: Range{0, c.Length(i+1, o.Size)}, Data: shards[i]})
	}
	return o
}

// The stored bytes must never change, and must be the same in WebAssembly (make wasm-test).
func TestGolden(t *testing.T) {
	hashes := map[Code]string{{2, 1}: "b1dbb28962e27a9b", {4, 2}: "4fb4c44f5f4edf63", {20, 12}: "247ceef099b856f5"}
	for c, want := range hashes {
		object := randomBytes(rand.New(rand.NewPCG(1, 2)), 100_001)
		if got := fmt.Sprintf("%.8x", sha256.Sum256(bytes.Join(shardsOf(c, object), nil))); got != want {
			t.Errorf("%v: the shards have the hash %s, want %s", c, got, want)
		}
	}
}

func TestParityMatchesLibraryEncoder(t *testing.T) {
	for _, c := range []Code{{2, 1}, {4, 2}, {20, 12}} {
		encoder, err := reedsolomon.New(c.K, c.M, reedsolomon.WithCauchyMatrix())
		if err != nil {
			t.Fatal(err)
		}
		if ok, err := encoder.Verify(shardsOf(c, randomBytes(rand.New(rand.NewPCG(3, 4)), 100_001))); !ok {
			t.Errorf("%v: the parity differs: %v", c, err)
		}
	}
}

// Applying random steps to shards gives the same result as applying them to the unencoded data, regardless of which k
// shards the object is then read from.
func TestStepsOnShardsEqualStepsOnBytes(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		c := Code{2 + r.IntN(4), 1 + r.IntN(3)}
		offset := func() uint64 { // often on or next to a block boundary
			return r.Uint64N(3*uint64(c.K))*block + []uint64{0, 0, 1, block - 1, r.Uint64N(block)}[r.IntN(5)]
		}
		var object []byte
		shards := make([][]byte, c.Shards())
		for range 10 {
			var steps []wire.Step
			var bulk []byte
			for range 1 + r.IntN(4) {
				s := wire.Step{Offset: offset(), Length: offset() >> (5 * r.IntN(2)), Op: []wire.StepOp{
					wire.StepWrite, wire.StepWrite, wire.StepWrite, wire.StepZero, wire.StepTruncate,
					wire.StepWriteFull, wire.StepRemove, wire.StepSetXattr,
				}[r.IntN(8)]}
				if steps = append(steps, s); s.Op.Uses()&wire.SendsBulk != 0 {
					bulk = append(bulk, randomBytes(r, s.Length)...)
				}
			}
			var replaced [][]byte
			for _, old := range c.Replaced(uint64(len(object)), steps, bulk) {
				replaced = append(replaced, object[old.From:old.To])
			}
			for i, w := range c.Encode(uint64(len(object)), steps, bulk, replaced, dirtyBuffer) {
				shards[i] = apply(shards[i], w.Steps, w.Bulk)
			}
			object = apply(object, steps, bulk)
			if !slices.EqualFunc(shards, shardsOf(c, object), bytes.Equal) {
				t.Fatalf("seed %d, %v: wrong shards after %+v", seed, c, steps)
			}

			o := objectFrom(c, shards, r.Perm(c.Shards())[:c.K])
			part := Range{offset(), offset() * 2}.Intersect(Range{0, o.Size})
			got := dirtyBuffer(int(part.Len()))
			if o.Read(got, part); part.Len() > 0 && !bytes.Equal(got, object[part.From:part.To]) {
				t.Fatalf("seed %d, %v: wrong bytes in %v", seed, c, part)
			}
			shard := 1 + r.IntN(c.Shards())
			got = dirtyBuffer(int(c.Length(shard, o.Size)))
			if o.ReadShard(got, shard, Range{0, uint64(len(got))}); !bytes.HasPrefix(shards[shard-1], got) {
				t.Fatalf("seed %d, %v: shard %d is rebuilt wrongly", seed, c, shard)
			}
		}
	}
}

func TestReplaced(t *testing.T) {
	const size = 10*block + 100
	for _, tt := range []struct {
		name  string
		steps []wire.Step
		want  []Range
	}{
		{"an append", []wire.Step{{Op: wire.StepWrite, Offset: size, Length: 5}}, nil},
		{"a whole stripe", []wire.Step{{Op: wire.StepWrite, Offset: 4 * block, Length: 4 * block}}, nil},
		{"all of the last stripe", []wire.Step{{Op: wire.StepWrite, Offset: 8 * block, Length: 3 * block}}, nil},
		{"after truncation", []wire.Step{{Op: wire.StepTruncate}, {Op: wire.StepWrite, Offset: 1, Length: 5}}, nil},
		{"one block", []wire.Step{{Op: wire.StepWrite, Offset: block, Length: block}}, []Range{{block, 2 * block}}},
		{"both ends", []wire.Step{{Op: wire.StepZero, Offset: 4*block - 1, Length: 4*block + 2}},
			[]Range{{4*block - 1, 4 * block}, {8 * block, 8*block + 1}}},
		{"a truncation", []wire.Step{{Op: wire.StepTruncate, Offset: 3 * block}}, []Range{{3 * block, 4 * block}}},
	} {
		if got := (Code{4, 2}).Replaced(size, tt.steps, make([]byte, size)); !slices.Equal(got, tt.want) {
			t.Errorf("%s needs %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestCorruptionCountsByStripe(t *testing.T) {
	c, object := Code{2, 1}, randomBytes(rand.New(rand.NewPCG(5, 6)), 6*block)
	o := objectFrom(c, shardsOf(c, object), []int{0, 1, 2})
	for i := range o.Pieces {
		o.Pieces[i].Corrupt = []Range{{uint64(i) * block, uint64(i+1) * block}}
		clear(o.Pieces[i].Data[i*block:][:block])
	}
	got := make([]byte, len(object))
	if o.Read(got, Range{0, o.Size}); !bytes.Equal(got, object) {
		t.Error("shards that are corrupt in different stripes give wrong bytes")
	}
	o.Pieces[1].Corrupt = o.Pieces[0].Corrupt
	if o.CanRead(1, Range{0, 1}) || !o.CanRead(1, Range{block, 3 * block}) {
		t.Error("exactly the stripe with two corrupt blocks should be unreadable")
	}
}

func TestCheckFolds(t *testing.T) {
	c := Code{4, 2}
	for _, tt := range []struct {
		flipped, absent, wrong int
		ok                     bool
	}{{0, 0, 0, true}, {0, 3, 0, true}, {2, 0, 2, false}, {6, 0, 6, false}, {2, 3, 0, false}} {
		folds := make([][]byte, c.Shards())
		for i, shard := range shardsOf(c, randomBytes(rand.New(rand.NewPCG(7, 8)), 50_000)) {
			if i+1 == tt.flipped { // flip the same bits in two blocks; a plain XOR of the blocks would miss this
				shard[7], shard[block+7] = ^shard[7], ^shard[block+7]
			}
			if i+1 != tt.absent {
				folds[i] = make([]byte, FoldSize)
				Fold(folds[i], 0, shard[:5000])
				Fold(folds[i], 5000, shard[5000:])
			}
		}
		if wrong, ok := c.CheckFolds(folds); wrong != tt.wrong || ok != tt.ok {
			t.Errorf("%+v: got shard %d, %v", tt, wrong, ok)
		}
	}
}

func BenchmarkEncode(b *testing.B) {
	object, space := make([]byte, 4<<20), make([]byte, 6<<20)
	steps := []wire.Step{{Op: wire.StepWriteFull, Length: 4 << 20}}
	b.SetBytes(int64(len(object)))
	for b.Loop() {
		left := space
		Code{4, 2}.Encode(0, steps, object, nil, func(n int) (buffer []byte) {
			buffer, left = left[:n], left[n:]
			return buffer
		})
	}
}

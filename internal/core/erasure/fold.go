package erasure

import (
	"bytes"
	"slices"
)

// A shard's fold is a weighted sum of its blocks. Because the code is linear, the folds of an object's shards form a
// valid stripe, so a scrub can check the parity by comparing one block from each OSD.

// FoldSize is the length of a fold in bytes.
const FoldSize = block

// Fold adds the part of a shard that starts at the given column to the shard's fold.
func Fold(fold []byte, column uint64, data []byte) {
	part := Range{column, column + uint64(len(data))}
	for b := range part.blocks() {
		// The weights differ so that blocks which have swapped places, or carry the same error, do not cancel out.
		multiplyAdd(byte(1+b.From/block%255), part.within(data, b), fold[b.From%block:])
	}
}

// CheckFolds verifies the parity of an object from the folds of its shards. folds[0] belongs to shard 1, and a nil
// entry means that the shard is unavailable. If the folds do not form a valid stripe, it returns false and the number
// of the corrupt shard. Identifying that shard requires k+1 other shards that agree; without them, the number is 0.
func (c Code) CheckFolds(folds [][]byte) (wrong int, ok bool) {
	var pieces []Piece
	for i, fold := range folds {
		if fold != nil {
			pieces = append(pieces, Piece{Shard: i + 1, Range: Range{0, FoldSize}, Data: fold})
		}
	}
	if c.isStripe(pieces) {
		return 0, true
	}
	for i, p := range pieces {
		if others := slices.Delete(slices.Clone(pieces), i, i+1); len(others) > c.K && c.isStripe(others) {
			return p.Shard, false
		}
	}
	return 0, false
}

// isStripe reports whether the pieces form a valid stripe, by recomputing the remaining pieces from the first k.
func (c Code) isStripe(pieces []Piece) bool {
	n := min(c.K, len(pieces))
	first, want := Object{Code: c, Size: c.stripe(), Pieces: pieces[:n]}, make([]byte, FoldSize)
	for _, p := range pieces[n:] {
		first.ReadShard(want, p.Shard, p.Range)
		if !bytes.Equal(want, p.Data) {
			return false
		}
	}
	return true
}

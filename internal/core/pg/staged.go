package pg

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A log merge or a split must be atomic, but its size depends on the PG's history, so it may not fit in one of the
// store's transactions. Such a change is cut into slices, which are staged as key-value pairs before the first one is
// applied (5.18):
//
//	stage slices 2…n ─▶ apply slice 1, and commit ─▶ apply slice 2, and unstage it ─▶ … ─▶ slice n
//
// A crash keeps a prefix of these transactions. Before the commit, the next incarnation discards the staged slices.
// After it, the next incarnation applies the remaining ones before it loads the PG.

const (
	// stagedPrefix is the key prefix of the staged slices. It is followed by the numbers of the slice and of its chunk.
	stagedPrefix = "staged/"
	// stagedCountKey exists once the change is committed. Its value is the number of slices left to apply.
	stagedCountKey = stagedPrefix + "count"

	// slicesPerLimit makes a slice a fraction of the largest transaction, so that the other PGs' writes do not wait
	// long behind it.
	slicesPerLimit = 8
	sliceBytes     = store.MaxTxnBytes / slicesPerLimit
)

// stagedSlice is the stored form of a slice.
type stagedSlice struct {
	Ops []store.Op `cbor:"1,keyasint"`
}

// historyRows counts the parts of a transaction whose number can grow with the PG's history.
func historyRows(t *store.Txn) (n int) {
	for i := range t.Ops {
		switch op := &t.Ops[i]; op.Kind {
		case store.OpSetRows, store.OpAppendLog:
			n += len(op.Rows) + len(op.Entries)
		case store.OpRemove, store.OpDeleteRows:
			n++
		}
	}
	return n
}

// isDivisible reports whether a transaction may be staged, because it only changes the PG's metadata and removes
// objects. A client's write is never staged: the primary rejects it if it is too large.
func isDivisible(t *store.Txn) bool {
	return !slices.ContainsFunc(t.Ops, func(op store.Op) bool {
		writesObject := op.Kind.OnObject() && op.Kind != store.OpRemove
		return writesObject || op.Kind == store.OpKeep || op.Kind == store.OpRemovePG
	})
}

// cutIntoSlices divides operations into slices of at most the given number of rows, and about sliceBytes.
func cutIntoSlices(ops []store.Op, maxRows int) (cut [][]store.Op) {
	rows, bytes := maxRows, 0
	// take accounts for one more row, and reports whether it starts a new slice.
	take := func(size int) (starts bool) {
		if starts = rows >= maxRows || bytes >= sliceBytes; starts {
			cut, rows, bytes = append(cut, nil), 0, 0
		}
		rows, bytes = rows+1, bytes+size
		return starts
	}
	for _, op := range ops {
		if len(op.Rows)+len(op.Entries) == 0 {
			take(len(op.Data) + len(op.Key.Namespace) + len(op.Key.Name))
			cut[len(cut)-1] = append(cut[len(cut)-1], op)
		}
		// part returns the operation that receives the next row or log entry.
		part := func(i, size int) *store.Op {
			if take(size) || i == 0 {
				cut[len(cut)-1] = append(cut[len(cut)-1], store.Op{Kind: op.Kind, PG: op.PG})
			}
			last := cut[len(cut)-1]
			return &last[len(last)-1]
		}
		for i, row := range op.Rows {
			p := part(i, len(row.Key)+len(row.Value))
			p.Rows = op.Rows[i-len(p.Rows) : i+1]
		}
		for i, e := range op.Entries {
			p := part(i, len(e.Entry))
			p.Entries = op.Entries[i-len(p.Entries) : i+1]
		}
	}
	return cut
}

// stage returns a sequence of transactions that has the same effect as t, and is atomic too.
func stage(id osdmap.PGID, t *store.Txn, maxRows int) (txns []*store.Txn) {
	maxRows = max(1, maxRows/slicesPerLimit)
	cut := cutIntoSlices(t.Ops, maxRows)
	for i := 1; i < len(cut); i++ {
		var rows []store.Row
		for chunk := range slices.Chunk(wire.AppendBody(nil, &stagedSlice{cut[i]}), store.MaxRowValue) {
			rows = append(rows, store.Row{Key: fmt.Sprintf("%s%04x", sliceKey(len(cut)-i), len(rows)), Value: chunk})
		}
		staging := new(store.Txn)
		staging.SetRows(id, rows...)
		txns = append(txns, staging)
	}
	return append(txns, applySlices(id, cut)...)
}

// sliceKey returns the key prefix of a slice's chunks. Slices are numbered backward: the last one is number 1.
func sliceKey(number int) string { return fmt.Sprintf("%s%08x/", stagedPrefix, number) }

// applySlices returns the transactions that apply the last slices of a change.
func applySlices(id osdmap.PGID, cut [][]store.Op) (txns []*store.Txn) {
	for i, ops := range cut {
		t, left := &store.Txn{Ops: ops}, len(cut)-i-1
		if left == 0 {
			t.DeleteRows(id, stagedPrefix, afterPrefix(stagedPrefix))
		} else {
			t.DeleteRows(id, sliceKey(left+1), afterPrefix(sliceKey(left+1)))
			t.SetRows(id, store.Row{Key: stagedCountKey, Value: strconv.AppendInt(nil, int64(left), 10)})
		}
		txns = append(txns, t)
	}
	return txns
}

// readStaged returns the transactions that complete or discard an interrupted change, or nil if there is none.
func readStaged(r store.Reader, id osdmap.PGID) ([]*store.Txn, error) {
	encoded, count := map[string][]byte{}, ""
	err := eachRow(r, id, stagedPrefix, func(row store.Row) error {
		if row.Key == stagedCountKey {
			count = string(row.Value)
			return nil
		}
		key := row.Key[:strings.LastIndexByte(row.Key, '/')+1]
		encoded[key] = append(encoded[key], row.Value...)
		return nil
	})
	nothingStaged := count == "" && len(encoded) == 0
	switch {
	case err != nil || nothingStaged:
		return nil, err
	case count == "": // nothing was committed, so one empty slice discards what was staged
		return applySlices(id, [][]store.Op{nil}), nil
	case count != strconv.Itoa(len(encoded)):
		return nil, errors.New("a slice is missing")
	}
	cut := make([][]store.Op, len(encoded))
	for i := range cut {
		var s stagedSlice
		if err := wire.ParseBody(encoded[sliceKey(len(cut)-i)], &s, true); err != nil {
			return nil, err
		}
		cut[i] = s.Ops
	}
	return applySlices(id, cut), nil
}

package pg

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Image holds a PG's stored metadata, which is everything except its objects.
type Image struct {
	PG      osdmap.PGID
	Span    store.Span // the PG's hash range, as reported by the store; valid even if Err is set
	Info    wire.PGInfo
	Log     []wire.PGEntry
	Missing []wire.PGMissing
	Dups    []wire.PGDup
	Stats   store.PGStats
	Unsure  bool  // the replica may have lost objects; see findUnsure
	Err     error // set if the PG is unreadable; the other fields may then be incomplete

	// Unfinished is set, along with Err, if a crash interrupted a change that is stored in slices (5.18). The caller
	// must submit these transactions in order, and then read the images of all PGs again.
	Unfinished []*store.Txn

	temps []leftoverTemp
	// mislisted is set if the replica has the traces of a release that listed it as empty: it is missing objects that
	// its log names, or has more than its store has counted.
	mislisted bool
}

// ReadImage reads a PG from the store. It is called within a core.Read.
func ReadImage(r store.Reader, id osdmap.PGID) *Image {
	// default to the narrowest hash range, in case the store reports none
	img := &Image{PG: id, Span: store.Span{PG: id, Bits: 32}}
	if err := img.read(r); err != nil {
		img.Err = fmt.Errorf("pg %v: %w", id, err)
	}
	return img
}

func (img *Image) read(r store.Reader) error {
	state, err := r.PG(img.PG)
	if state.Span.PG == img.PG {
		img.Span = state.Span
	}
	if err != nil {
		return err
	}
	if img.Unfinished, err = readStaged(r, img.PG); err != nil {
		return fmt.Errorf("staged change: %w", err)
	} else if img.Unfinished != nil {
		return errors.New("a staged change is unfinished")
	}
	img.Stats, img.Unsure = state.Stats, state.LostWrites
	if err := wire.ParseBody(state.Info, &img.Info, false); err != nil {
		return fmt.Errorf("info: %w", err)
	}
	if store.SpanOf(img.PG, img.Info.PGNum) != state.Span {
		return fmt.Errorf("info: pg_num %d does not give a span of %d bits", img.Info.PGNum, state.Span.Bits)
	}
	if img.Log, err = readLog(r, img.PG, store.Version{}); err != nil {
		return err
	}
	if has, want := uint64(len(img.Log)), state.Stats.LogEntries; has != want {
		return fmt.Errorf("log: entry count is %d, expected %d", has, want)
	}
	err = eachRow(r, img.PG, missingPrefix, func(row store.Row) error {
		var m wire.PGMissing
		err := wire.ParseBody(row.Value, &m, false)
		img.Missing = append(img.Missing, m)
		return err
	})
	if err != nil {
		return fmt.Errorf("missing objects: %w", err)
	}
	err = eachRow(r, img.PG, resultPrefix, func(row store.Row) error {
		var d wire.PGDup
		err := wire.ParseBody(row.Value, &d, false)
		img.Dups = append(img.Dups, d)
		return err
	})
	if err != nil {
		return fmt.Errorf("results: %w", err)
	}
	img.temps = readTemps(r, img.Span)
	return img.findUnsure(r)
}

// readLog returns the log entries that are newer than the given version.
func readLog(r store.Reader, id osdmap.PGID, after store.Version) ([]wire.PGEntry, error) {
	var log []wire.PGEntry
	for more := true; more; {
		var page []store.LogEntry
		var err error
		if page, more, err = r.LogAfter(id, after, 0); err != nil {
			return nil, fmt.Errorf("log: %w", err)
		}
		for _, e := range page {
			var entry wire.PGEntry
			if err := wire.ParseBody(e.Entry, &entry, false); err != nil {
				return nil, fmt.Errorf("log entry %v: %w", e.Version, err)
			}
			ownNames(&entry.Object)
			log = append(log, entry)
			after = e.Version
		}
	}
	return slices.Clone(log), nil // without the spare capacity
}

// ownNames copies an object's decoded names, which would keep their whole encoding in memory.
func ownNames(o *wire.PGObject) {
	o.Namespace, o.Name = strings.Clone(o.Namespace), strings.Clone(o.Name)
}

// eachRow calls visit for each key-value entry with the given prefix, which must end in a slash.
func eachRow(r store.Reader, id osdmap.PGID, prefix string, visit func(row store.Row) error) error {
	for from, more := prefix, true; more; {
		var rows []store.Row
		var err error
		if rows, more, err = r.Rows(id, from, afterPrefix(prefix), 0); err != nil {
			return err
		}
		for _, row := range rows {
			if err := visit(row); err != nil {
				return fmt.Errorf("key %q: %w", row.Key, err)
			}
			from = store.AfterRow(row.Key)
		}
	}
	return nil
}

// afterPrefix returns the first key that sorts after every key with the given prefix, which must end in a slash.
func afterPrefix(prefix string) string { return prefix[:len(prefix)-1] + "0" }

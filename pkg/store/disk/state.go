package disk

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/pkg/store/disk/internal/journal"
)

// The state file records two facts that cannot be determined from the journal itself: whether the journal was closed
// cleanly, and where it ends. The file is overwritten in place, so updates need no free space. It has three pages:
//
//	0, 1  two copies of a state, each within one sector, which a disk writes completely or not at all
//	2     the number of the newest durable batch, written after every batch and never synced
//
// Page 2 survives a process crash. After a power failure its batch number may be stale, but is still a lower bound.
const (
	stateName   = "state"
	stateCopies = 2
	durableAt   = stateCopies * blockio.Align
	stateBytes  = durableAt + blockio.Align
)

// state is the content of the state file. It is saved when the store opens and closes, and after the first batch in
// each journal segment.
type state struct {
	Generation   uint64 // incremented on each save
	UncleanStops uint64
	Covered      uint64 // newest checkpointed batch when the store was opened
	Durable      uint64 // number of the newest batch
	Closed       bool
	Torn         bool                // the journal ends with a torn batch, already counted in UncleanStops
	Count        uint8               // number of entries in Segments
	Segments     [22]journal.Segment // the newest segments in use, oldest first; as many as fit into a sector
}

// stateFile is the open state file.
type stateFile struct {
	name     string
	id       []byte // journal id; covered by every hash, so that another store's file is ignored
	recorder blockio.Recorder
	file     *blockio.File // nil until the first save
	saved    bool          // the file holds a valid state
	scratch  []byte        // reused by advance
	state                  // the state stored in the file
}

// readState reads the file. If it is missing or has no valid state, saved is false.
func readState(dir string, journalID uint64, r blockio.Recorder) (*stateFile, error) {
	f := &stateFile{name: filepath.Join(dir, stateName), id: binary.LittleEndian.AppendUint64(nil, journalID), recorder: r}
	if err := blockio.DropCache(f.name); errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	file, err := os.Open(f.name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for page := range int64(stateCopies) {
		var st state
		if f.read(file, page*blockio.Align, &st) && int(st.Count) <= len(st.Segments) && st.Generation > f.Generation {
			f.state, f.saved = st, true
		}
	}
	var newest uint64
	if f.read(file, durableAt, &newest) && newest > f.Durable {
		f.Durable, f.Closed = newest, false
	}
	return f, nil
}

// read decodes the value at an offset, and reports whether it is readable and intact.
func (f *stateFile) read(file io.ReaderAt, off int64, into any) bool {
	value := make([]byte, binary.Size(into)+sealBytes)
	if _, err := file.ReadAt(value, off); err != nil {
		return false
	}
	payload, err := unsealed(bucketSelf, f.id, value)
	if err == nil {
		_, err = binary.Decode(payload, binary.LittleEndian, into)
	}
	return err == nil
}

func (f *stateFile) encode(value any) []byte {
	payload, _ := binary.Append(nil, binary.LittleEndian, value) // fails only for types without a fixed size
	return sealed(bucketSelf, f.id, payload)
}

// save makes a state durable, and creates the file if necessary. Use isRejected to tell whether it failed because the
// disk is full.
func (f *stateFile) save(st state) (err error) {
	st.Generation = f.Generation + 1
	f.state = st // update even if the save fails, because one of the two copies may have been written
	if f.file == nil {
		if f.file, err = blockio.Open(f.name, f.recorder); err != nil {
			return err
		}
	}
	pages := make([]byte, stateBytes)
	for page := range stateCopies {
		copy(pages[page*blockio.Align:], f.encode(&st))
	}
	copy(pages[durableAt:], f.encode(st.Durable))
	if _, err := f.file.WriteAt(pages, 0); err != nil {
		return err
	}
	if err := f.file.Sync(); err != nil {
		return err
	}
	if !f.saved {
		if err := durable.SyncDir(filepath.Dir(f.name)); err != nil {
			return err
		}
	}
	f.saved = true
	return nil
}

// isRejected reports whether creating or writing the state file failed because the disk is full. It is false for a
// failed sync.
func isRejected(err error) bool {
	var op *fs.PathError
	return errors.As(err, &op) && op.Op != "sync" && diskspace.IsFull(err)
}

// advance records the number of the newest durable batch. It does not sync the state file.
func (f *stateFile) advance(batch uint64) error {
	if f.file == nil {
		return nil
	}
	var payload [8]byte
	binary.LittleEndian.PutUint64(payload[:], batch)
	f.scratch = sealInto(f.scratch, rowVersion, bucketSelf, f.id, payload[:])
	_, err := f.file.WriteAt(f.scratch, durableAt)
	return err
}

func (f *stateFile) close() error {
	if f == nil || f.file == nil {
		return nil
	}
	return f.file.Close()
}

package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// Store formats. A store is upgraded to shardFormat or cloneFormat only when it first uses the corresponding feature,
// so that older releases can open it until then. Each format is a superset of the lower ones.
const (
	oldFormat   = 1 // upgraded when it is opened
	format      = 2 // the format of a new store
	shardFormat = 3 // adds shards and kept writes
	cloneFormat = 4 // adds clones
)

// formatFor returns the lowest format that can store the result of an operation.
func formatFor(op *store.Op) int {
	switch {
	case op.Key.IsClone():
		return cloneFormat
	case op.Shard != 0 || op.Kind == store.OpKeep:
		return shardFormat
	}
	return format
}

// superFile represents the file named "super" of an open store, which records the store's identity and format.
type superFile struct {
	dir    string
	id     Identity
	format int // 0 if unknown
}

// raise upgrades the store to at least the given format. The change is durable when raise returns, so it precedes any
// batch that an older release would misread. If the disk is too full even to overwrite the super file, the first return
// value (refused) wraps store.ErrFull.
func (f *superFile) raise(to int, cfg *Config) (refused, err error) {
	if to <= f.format {
		return nil, nil
	}
	name := filepath.Join(f.dir, superName)
	cfg.committing(name)
	if err = writeSuper(f.dir, f.id, to); diskspace.IsFull(err) {
		err = overwriteSuper(name, f.id.textIn(to))
	}
	if diskspace.IsFull(err) {
		return fmt.Errorf("raise the store's format to %d: %w: %w", to, err, store.ErrFull), nil
	} else if err != nil {
		return nil, fmt.Errorf("raise the store's format to %d: %w", to, err)
	}
	cfg.committed(name)
	f.format = to
	return nil, nil
}

// overwriteSuper changes the super file in place, which needs no new block. This matters because a full store must
// accept deletions, and a deletion that uses Keep or Clone may have to raise the format. The write is atomic because
// the text keeps its length and lies within one sector.
func overwriteSuper(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}

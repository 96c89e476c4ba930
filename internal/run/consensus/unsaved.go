package consensus

import (
	"bytes"

	"github.com/hashicorp/raft"
)

// unsavedSnapshot is a snapshot that prepare creates at startup and keeps in memory because the disk is full. This is
// safe because the log still has all of the snapshot's entries, and raft only removes entries after it has saved
// another snapshot.
type unsavedSnapshot struct {
	bytes.Buffer
	meta  raft.SnapshotMeta
	store *snapshots
}

// ID returns the name of the snapshot.
func (u *unsavedSnapshot) ID() string { return u.meta.ID }

// Cancel does nothing, because the store only learns of the snapshot in Close.
func (u *unsavedSnapshot) Cancel() error { return nil }

// Close makes the snapshot the newest one, until another one is saved.
func (u *unsavedSnapshot) Close() error {
	u.meta.Size = int64(u.Len())
	u.store.unsaved.Store(u)
	u.store.onCreated(u.meta.Index, u.meta.Term)
	return nil
}

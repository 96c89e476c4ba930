package consensus

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/disk/diskspace"
)

// maxReplay is the maximum number of entries that raft can replay at startup. Raft queues them in a channel that holds
// 128 batches, before it starts the goroutine that reads the channel. It would block forever if they did not all fit.
const maxReplay = 4096

// prepare makes a directory safe for raft to start from. It handles inconsistencies that a crash or corruption may have
// left and that raft does not check for. It also works around a raft bug by replaying committed entries into a
// snapshot: with RestoreCommittedLogs, NewRaft (v1.8.0) ignores configuration entries during replay, so the member
// would not know its peers and would never start an election again.
func prepare(s *logStore, snaps *snapshots, machine core.Machine) error {
	newest, err := newestIntact(snaps)
	if err != nil {
		return err
	}
	s.setSnapshotEnd(newest.Index, newest.Term)
	b := s.currentBounds()
	if b.last > 0 && b.first > newest.Index+1 {
		return fmt.Errorf("%w: entries start at %d, but the newest intact snapshot ends at %d", ErrDamaged, b.first, newest.Index)
	}
	stale, err := staleEntries(s, b, newest)
	if err != nil {
		return err
	}
	if stale {
		return s.DeleteRange(b.first, b.last)
	}
	commit, err := s.GetCommitIndex()
	if err != nil || commit <= newest.Index {
		return err
	}
	return replay(s, snaps, machine, newest, commit)
}

// newestIntact returns the newest snapshot that is not corrupt, or the zero value if there has never been a snapshot.
func newestIntact(snaps *snapshots) (*raft.SnapshotMeta, error) {
	ids, err := snaps.ids()
	if err != nil || len(ids) == 0 {
		return new(raft.SnapshotMeta), err
	}
	for _, id := range ids {
		meta, state, err := snaps.Open(id)
		if err == nil {
			return meta, state.Close()
		}
		snaps.log.Warn("snapshot is corrupt", "err", err)
	}
	return nil, fmt.Errorf("%w: every snapshot is corrupt", ErrDamaged)
}

// staleEntries reports whether the log's entries have been superseded by a snapshot from another member. Such entries
// are left behind if the process exited after receiving the snapshot but before removing them.
func staleEntries(s *logStore, b bounds, newest *raft.SnapshotMeta) (bool, error) {
	if b.last == 0 || newest.Index == 0 {
		return false, nil
	}
	if b.last < newest.Index {
		return true, nil
	}
	if b.first > newest.Index {
		return false, nil
	}
	var e raft.Log
	err := s.GetLog(newest.Index, &e)
	return e.Term != newest.Term, err
}

// replay applies the committed entries after the newest snapshot and snapshots the result. It does nothing if raft can
// replay these entries itself.
func replay(s *logStore, snaps *snapshots, machine core.Machine, newest *raft.SnapshotMeta, commit uint64) error {
	configuration, index, found, err := lastConfiguration(s, newest, commit)
	raftCanReplay := err == nil && !found && commit-newest.Index <= maxReplay
	if err != nil || raftCanReplay {
		return err
	}
	f := newFSM(machine, func(core.Event) {})
	if newest.Index > 0 {
		if err := restoreFrom(snaps, newest.ID, f); err != nil {
			return err
		}
	}
	var e raft.Log
	for i := newest.Index + 1; i <= commit; i++ {
		if err := s.GetLog(i, &e); err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
		if e.Type == raft.LogCommand || e.Type == raft.LogConfiguration {
			f.Apply(&e)
		}
	}
	snapshot, err := f.Snapshot()
	if err != nil {
		return err
	}
	sink, err := snaps.Create(1, commit, e.Term, configuration, index, nil)
	if err == nil {
		err = snapshot.Persist(sink)
	}
	if !diskspace.IsFull(err) {
		return err
	}
	return snapshot.Persist(&unsavedSnapshot{store: snaps, meta: raft.SnapshotMeta{
		Version: 1, ID: snapshotID(e.Term, commit), Index: commit, Term: e.Term,
		Configuration: configuration, ConfigurationIndex: index,
	}})
}

// lastConfiguration returns the last committed configuration and its index. found is true if the configuration comes
// from a log entry rather than from the snapshot.
func lastConfiguration(s *logStore, newest *raft.SnapshotMeta, commit uint64) (c raft.Configuration, index uint64, found bool, err error) {
	c, index = newest.Configuration, newest.ConfigurationIndex
	var e raft.Log
	for i := newest.Index + 1; i <= commit; i++ {
		if err := s.GetLog(i, &e); err != nil {
			return c, index, found, fmt.Errorf("entry %d: %w", i, err)
		}
		if e.Type != raft.LogConfiguration {
			continue
		}
		if c, err = decodeConfiguration(e.Data); err != nil {
			return c, index, found, fmt.Errorf("%w: entry %d: %w", ErrDamaged, i, err)
		}
		index, found = i, true
	}
	return c, index, found, nil
}

func restoreFrom(snaps *snapshots, id string, f *fsm) error {
	_, state, err := snaps.Open(id)
	if err != nil {
		return err
	}
	defer state.Close()
	return f.Restore(io.NopCloser(state))
}

package consensus

import (
	"encoding/binary"
	"strings"

	"github.com/hashicorp/raft"

	"zeph/internal/core/raftrecord"
)

// The keys under which raft stores its term and vote. It stores the term of a vote before the candidate.
const (
	keyCurrentTerm = "CurrentTerm"
	keyVoteTerm    = "LastVoteTerm"
	keyVotedFor    = "LastVoteCand"
)

// loadedEntries is how many entries are read into the record at startup. Most of them are usually barriers.
const loadedEntries = 1024

// recordedStore is a log store that tells the recorder about each write once it is durable.
type recordedStore struct {
	*logStore
	r *recorder
}

// load starts the record from what is on disk. It must be called before raft starts.
func (s recordedStore) load() {
	b := s.currentBounds()
	for index := max(b.first, b.last-min(b.last, loadedEntries)+1); index <= b.last; index++ {
		var e raft.Log
		if s.GetLog(index, &e) == nil {
			s.r.mu.Lock()
			s.r.keep(&e)
			s.r.mu.Unlock()
		}
	}
	term, _ := s.GetUint64([]byte(keyCurrentTerm)) // raft reports a malformed value when it starts
	votedFor, voteTerm := s.vote()
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	state := &s.r.state
	state.Role, state.Term, state.Commit = raftrecord.Follower, term, min(b.commit, b.last)
	state.VotedFor, state.VoteTerm = votedFor, voteTerm
}

// vote returns the stored vote. Raft stores the candidate as encodePeer has encoded it.
func (s recordedStore) vote() (name string, term uint64) {
	peer, _ := s.Get([]byte(keyVotedFor))
	id, _, _ := strings.Cut(string(peer), "\n")
	term, _ = s.GetUint64([]byte(keyVoteTerm))
	return nameOf(id), term
}

// StoreLog writes an entry.
func (s recordedStore) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

// StoreLogs writes entries.
func (s recordedStore) StoreLogs(entries []*raft.Log) error {
	if err := s.logStore.StoreLogs(entries); err != nil || len(entries) == 0 {
		return err
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.r.noteCommit(0)
	for _, e := range entries {
		s.r.keep(e)
	}
	e := raftrecord.Event{Kind: raftrecord.Stores, Peer: s.r.state.Leader}
	if s.r.state.Role == raftrecord.Leader {
		e = raftrecord.Event{Kind: raftrecord.Proposes}
	}
	s.r.addToEntries(entries[0].Index, s.r.state.Last, e)
	return nil
}

// DeleteRange removes entries from either end of the log.
func (s recordedStore) DeleteRange(lowest, highest uint64) error {
	if err := s.logStore.DeleteRange(lowest, highest); err != nil {
		return err
	}
	last := s.currentBounds().last
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.r.forget(lowest, highest)
	s.r.state.Last = last
	return nil
}

// SetUint64 stores a number under a key.
func (s recordedStore) SetUint64(key []byte, n uint64) error {
	if string(key) == keyVoteTerm { // raft stores the candidate next, and only then acts on the vote
		s.stage(key, binary.BigEndian.AppendUint64(nil, n))
		return nil
	}
	if err := s.logStore.SetUint64(key, n); err != nil || string(key) != keyCurrentTerm {
		return err
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.r.state.Term = n
	return nil
}

// Set stores a value under a key.
func (s recordedStore) Set(key, value []byte) error {
	if err := s.logStore.Set(key, value); err != nil || string(key) != keyVotedFor {
		return err
	}
	name, term := s.vote()
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.r.state.VotedFor, s.r.state.VoteTerm = name, term
	// A vote is recorded here rather than with the response, so that it precedes the refusals that it causes.
	e := raftrecord.Event{Kind: raftrecord.Grants, Term: term, Peer: name}
	if name == s.r.name {
		e = raftrecord.Event{Kind: raftrecord.VotesForSelf, Term: term}
	}
	s.r.add(e)
	return nil
}

// recordedFSM is a state machine that tells the recorder which entries it has applied.
type recordedFSM struct {
	*fsm
	r *recorder
}

// ApplyBatch applies entries. Raft prefers it to Apply.
func (f recordedFSM) ApplyBatch(entries []*raft.Log) []any {
	results := f.fsm.ApplyBatch(entries)
	if len(entries) == 0 {
		return results
	}
	first, last := entries[0].Index, entries[len(entries)-1].Index
	f.r.mu.Lock()
	defer f.r.mu.Unlock()
	f.r.noteCommit(last)
	f.r.addToEntries(first, last, raftrecord.Event{Kind: raftrecord.Applies})
	return results
}

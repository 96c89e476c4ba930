package consensus

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/run/lastlines"
)

// fsm applies the entries that raft has committed, and publishes each new state with its index.
//
// A snapshot's data consists of the index (u64) of its last command or configuration, the configuration (bytes), and
// the machine's own encoding of the state.
type fsm struct {
	machine core.Machine
	publish func(core.Event)
	changed func() // called after entries are applied; nil until the member has started
	logID   atomic.Uint64

	mu        sync.Mutex
	published bool // true once the first state has been published to the core
	index     uint64
	state     core.State
	members   raft.Configuration // the last committed configuration
}

var _ raft.BatchingFSM = (*fsm)(nil)

// result is the outcome of applying a command.
type result struct {
	index uint64
	value any
}

func newFSM(m core.Machine, publish func(core.Event)) *fsm {
	return &fsm{machine: m, publish: publish, state: m.New()}
}

// begin publishes the initial state, unless a snapshot's state has already been published.
func (f *fsm) begin() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.publishFirst()
}

func (f *fsm) publishFirst() {
	if !f.published {
		f.published = true
		f.publish(core.Applied{From: f.index + 1, To: f.index, State: f.state})
	}
}

// Apply applies one entry.
func (f *fsm) Apply(e *raft.Log) any { return f.ApplyBatch([]*raft.Log{e})[0] }

// ApplyBatch applies commands and configurations, in order.
func (f *fsm) ApplyBatch(entries []*raft.Log) []any {
	defer lastlines.OnPanic()
	if f.changed != nil {
		defer f.changed()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.publishFirst()
	from := f.index + 1
	results := make([]any, len(entries))
	changed := false
	for i, e := range entries {
		switch e.Type {
		case raft.LogCommand:
			var value any
			f.state, value = f.machine.Apply(f.state, e.Index, e.Data)
			results[i] = result{e.Index, value}
		case raft.LogConfiguration:
			f.members, changed = raft.DecodeConfiguration(e.Data), true
		}
		f.index = e.Index
	}
	f.noteLogID()
	f.publish(core.Applied{From: from, To: f.index, State: f.state})
	if changed {
		f.publish(core.Members{Members: membersOf(f.members)})
	}
	return results
}

// lastApplied returns the index of the last command or configuration that was applied.
func (f *fsm) lastApplied() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.index
}

// Snapshot returns the current state. States are immutable, so nothing is copied.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return &fsmSnapshot{f.machine, f.index, f.members, f.state}, nil
}

type fsmSnapshot struct {
	machine core.Machine
	index   uint64
	members raft.Configuration
	state   core.State
}

// Persist writes the state to sink.
func (s *fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	b, err := s.machine.Encode(s.state)
	if err == nil {
		head := binary.BigEndian.AppendUint64(nil, s.index)
		_, err = sink.Write(appendBytes(head, raft.EncodeConfiguration(s.members)))
	}
	if err == nil {
		_, err = sink.Write(b)
	}
	if err != nil {
		_ = sink.Cancel()
		return fmt.Errorf("snapshot at %d: %w", s.index, err)
	}
	return sink.Close()
}

// Release does nothing, because the snapshot holds no resources.
func (s *fsmSnapshot) Release() {}

// Restore replaces the state with the contents of a snapshot.
func (f *fsm) Restore(from io.ReadCloser) error {
	b, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	r := &reader{b: b}
	index, configuration := r.number(), r.bytes(maxConfig)
	if r.err != nil {
		return r.err
	}
	var members raft.Configuration
	if index > 0 {
		if members, err = decodeConfiguration(configuration); err != nil {
			return err
		}
	}
	state, err := f.machine.Decode(r.b)
	if err != nil {
		return fmt.Errorf("state at %d: %w", index, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.published, f.index, f.members, f.state = true, index, members, state
	f.noteLogID()
	f.publish(core.Applied{From: index + 1, To: index, State: state})
	if len(members.Servers) > 0 {
		f.publish(core.Members{Members: membersOf(members)})
	}
	return nil
}

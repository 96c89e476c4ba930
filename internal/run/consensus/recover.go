package consensus

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/text/units"
)

// Recovery describes what Recover found and did.
type Recovery struct {
	Member      string        // id of the directory's member
	Snapshot    uint64        // last entry of the newest intact snapshot; 0 if there was none
	First, Last uint64        // first and last entries in the log
	Known       uint64        // index of the last entry known to be committed; later entries may be uncommitted
	Index       uint64        // index of the last entry included in the recovered state
	Was, Is     []core.Member // membership before and after the recovery
}

// Recover rewrites the membership of the log in a directory, whose member must not be running. Use it when so many
// members are permanently lost that a majority can never form again. Every entry in the directory is treated as
// committed, even if it never was, and entries held only by the lost members are gone. Run Recover only on the most
// up-to-date directory, and make that directory's member the only voter. Then add the other members back with new
// stores.
//
// If edit is not nil, it is called before anything is written. It receives the partly filled Recovery and the state
// after the log's last entry, and returns the state that the recovered log should start from.
func Recover(dir, name, store string, machine core.Machine, members []core.Member, edit func(*Recovery, core.State) (core.State, error)) (*Recovery, error) {
	id := MemberID(name, store)
	if err := checkFirst(id, members); err != nil || len(members) == 0 {
		return nil, errors.Join(fmt.Errorf("recover %s with %s", id, units.CountText(len(members), "member")), err)
	}
	cfg := Config{Dir: dir, Name: name, Store: store, Machine: machine}
	cfg.setDefaults()
	n := &Node{cfg: cfg, failed: make(chan error, 1)}
	if err := n.open(); err != nil {
		return nil, err
	}
	done := make(chan error, 1)
	r := new(Recovery)
	go func() { done <- n.recover(r, members, edit) }() // in a goroutine, because a failed write blocks forever
	select {
	case err := <-n.failed:
		return nil, fmt.Errorf("%w: %w", ErrDisk, err)
	case err := <-done:
		if err = errors.Join(err, n.Close()); err != nil {
			return nil, fmt.Errorf("recover %s in %s: %w", id, filepath.Clean(dir), err)
		}
		return r, nil
	}
}

func (n *Node) recover(r *Recovery, members []core.Member, edit func(*Recovery, core.State) (core.State, error)) error {
	newest, err := newestIntact(n.snaps)
	if err != nil {
		return err
	}
	b := n.store.currentBounds()
	*r = Recovery{Member: n.cfg.id(), Snapshot: newest.Index, First: b.first, Last: b.last, Is: members}
	r.Known, _ = n.store.GetCommitIndex()
	r.Known = max(r.Known, newest.Index)
	was, _, _, err := lastConfiguration(n.store, newest, b.last)
	if err != nil {
		return err
	}
	r.Was = membersOf(was)
	f := &recoveredFSM{fsm: newFSM(n.cfg.Machine, func(core.Event) {}), to: configurationOf(members)}
	if edit != nil {
		f.edit = func(s core.State) (core.State, error) { return edit(r, s) }
	}
	t := newTransport(n.cfg.id(), "", nil, n.cfg.Dir, timeouts{})
	if err := raft.RecoverCluster(n.cfg.raft(newWriteTimer()), f, n.store, n.store, n.snaps, t, f.to); err != nil {
		return err
	}
	newest, err = newestIntact(n.snaps)
	r.Index = newest.Index
	return err
}

// recoveredFSM is a state machine whose snapshots contain the new membership and the state that edit returns.
type recoveredFSM struct {
	*fsm
	to   raft.Configuration
	edit func(core.State) (core.State, error) // if nil, the state is unchanged
}

// Snapshot returns the state with the new members.
func (f *recoveredFSM) Snapshot() (raft.FSMSnapshot, error) {
	taken, err := f.fsm.Snapshot()
	if err != nil {
		return nil, err
	}
	s := taken.(*fsmSnapshot)
	s.members = f.to
	if f.edit != nil {
		s.state, err = f.edit(s.state)
	}
	return s, err
}

// Report writes a description of the recovery for the operator.
func (r *Recovery) Report(w io.Writer) error {
	_, err := fmt.Fprintf(w, "member %s: state up to entry %d\n", r.Member, r.Index)
	if r.Index > max(r.Known, 1) { // every initial member starts with entry 1, so it is always committed
		_, err2 := fmt.Fprintf(w, "entries %d to %d may not have been committed before; they are now\n", r.Known+1, r.Index)
		err = errors.Join(err, err2)
	}
	for _, list := range []struct {
		what    string
		members []core.Member
	}{{"was", r.Was}, {"is", r.Is}} {
		for _, m := range list.members {
			_, err2 := fmt.Fprintf(w, "%s a member: %s at %s, voter %v\n", list.what, m.ID, m.Addr, m.Voter)
			err = errors.Join(err, err2)
		}
	}
	return err
}

package mon

import (
	"errors"
	"strings"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

func (w *world) lead(name string, opts options) {
	if name != "none" { // after "lead none", messages are still sent to the previous leader
		w.leader = name
	}
	w.term++
	if opts["agree"] != "later" {
		w.commitLate()
	}
	knows := w.order
	if v, ok := opts["knows"]; ok {
		knows = strings.Split(v, ",")
	}
	for _, other := range knows {
		leading := core.Leading{Term: w.term, Me: other == name}
		if name != "none" {
			leading.Leader = entityOf(name)
		}
		w.queueEvent(w.mons[other], leading)
	}
}

// commit commits an entry, and applies it on all monitors.
func (w *world) commit(command []byte) (index int, result any) {
	w.log = append(w.log, command)
	for _, name := range w.order {
		n := w.mons[name]
		before := n.state.(*State)
		var r any
		n.state, r = Machine().Apply(n.state, uint64(len(w.log)), command)
		n.applied = len(w.log)
		if name == w.order[0] {
			result = r
			w.showEntry(before, n.state.(*State), r.(Result))
		}
		if n.lags {
			continue
		}
		w.queueEvent(n, core.Applied{From: uint64(n.applied), To: uint64(n.applied), State: n.state})
	}
	return len(w.log), result
}

func (w *world) proposed(n *node, token core.Token, command []byte) {
	switch {
	case w.leader != n.name:
		w.queueEvent(n, core.Proposed{Token: token, Outcome: core.Refused, Err: errors.New("not the leader")})
	case w.hold:
		w.held = append(w.held, heldProposal{n, token, command})
	default:
		index, result := w.commit(command)
		w.queueEvent(n, core.Proposed{Token: token, Outcome: core.Committed, Index: uint64(index), Result: result})
	}
}

// releaseHeld completes the held proposals.
func (w *world) releaseHeld(how string) {
	held := w.held
	for _, commit := range w.removals {
		commit()
	}
	w.held, w.removals, w.hold = nil, nil, false
	for _, h := range held {
		switch how {
		case "commit":
			w.proposed(h.node, h.token, h.command)
			continue
		case "late":
			w.late = append(w.late, h.command)
		}
		w.queueEvent(h.node, core.Proposed{Token: h.token, Outcome: core.Unknown, Err: errors.New("leadership lost")})
	}
}

func (w *world) commitLate() {
	for _, command := range w.late {
		w.commit(command)
	}
	w.late = nil
}

// recover replaces each monitor's state with the result of a disaster recovery, which the monitors then restart with.
func (w *world) recover() error {
	st, err := Recover(w.mons[w.leader].state, &Recovery{Mon: Mon{Name: w.leader}, Time: w.time().Wall})
	if err != nil {
		return err
	}
	for _, name := range w.order {
		n := w.mons[name]
		members := n.core.members
		n.core, n.state = New(n.core.cfg), st
		w.queueEvent(n, core.Members{Members: members})
		w.queueEvent(n, core.Applied{From: uint64(n.applied), To: uint64(n.applied), State: st})
	}
	return nil
}

// peerMap returns the creation time and digest of a peer's map, as the option "made" selects them.
func (w *world) peerMap(e osdmap.Epoch, opts options) (made osdmap.UnixMilli, digest uint64) {
	ours := w.mons[w.leader].state.(*State).identityAt(e)
	switch opts["made"] {
	case "same":
		return ours.Made, ours.Digest
	case "collides":
		return ours.Made, 1
	case "other":
		return 1, 0
	}
	return 0, 0
}

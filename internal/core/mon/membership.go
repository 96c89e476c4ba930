package mon

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/guard"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// membership handles the commands that add and remove monitors or transfer leadership. The replicated log performs
// these operations itself, outside of drafts, so the commands wait here rather than in the intent queue.
type membership struct {
	c    *Core
	lead *leader // commits the updated monitor list to the replicated state

	changes  map[wire.Asker][]asker // callers waiting for a membership change, by request
	removals []monRemoval           // monitor removals waiting to be retried
	leaving  string                 // id of the member whose removal was started last; empty if that failed or was undone
}

// end fails the pending removals when the leader's term ends.
func (ms *membership) end() {
	for _, r := range ms.removals {
		ms.c.fail(r.asker, ms.c.noLeader())
	}
	ms.removals = nil
}

// add adds a monitor to the replicated log's membership, and then to the monitor list in the state.
func (ms *membership) add(a asker, args args) {
	mon, err := args.newMon(ms.c.members)
	if err != nil {
		ms.reject(a, args.cmd, err)
		return
	}
	member := core.Member{Name: mon.Name, ID: MemberID(mon.Name, mon.Store), Addr: mon.Control, Voter: true}
	ms.change(a, args.cmd, core.AddMember, member, monEdit{Mon: mon},
		fmt.Sprintf("mon.%s (store %v, at %s) is now a member", mon.Name, mon.Store, mon.Control))
}

// newMon builds a monitor record from the command's arguments.
func (a args) newMon(members []core.Member) (Mon, error) {
	var mon Mon
	var err error
	if mon.Name, err = a.required("name"); err != nil {
		return mon, err
	}
	mon.Name = strings.TrimPrefix(mon.Name, "mon.")
	if _, err := wire.ParseEntity("mon." + mon.Name); err != nil {
		return mon, err
	}
	if mon.Control, err = a.required("control"); err != nil {
		return mon, err
	}
	store, err := a.required("store")
	if err != nil {
		return mon, fmt.Errorf("%w: a monitor is identified by its name and its store; zeph-mon mkfs prints the store", err)
	}
	if mon.Store, err = osdmap.ParseUUID(store); err != nil {
		return mon, err
	}
	mon.Bulk, mon.Hints = a.text("bulk"), a.text("hints")
	for _, addr := range []string{mon.Control, mon.Bulk, mon.Hints} {
		if err := checkAddr(addr); err != nil {
			return mon, err
		}
	}
	for _, m := range members {
		if m.Name == mon.Name && m.ID != MemberID(mon.Name, mon.Store) {
			return mon, wire.Exists.Errorf("mon.%s is already a member with a different store (%s); remove it first, because a monitor that lost its store has forgotten its votes", mon.Name, m.ID)
		}
	}
	return mon, nil
}

// checkAddr validates an address, which may be empty.
func checkAddr(addr string) error {
	scheme, host, ok := strings.Cut(addr, "://")
	if addr != "" && (!ok || host == "" || strings.Trim(scheme, "abcdefghijklmnopqrstuvwxyz") != "" || strings.ContainsAny(host, "\"' \t\n")) {
		return fmt.Errorf("address %q: expected one such as tcp://10.0.0.1:7401", addr)
	}
	return nil
}

// remove removes a monitor, unless the remaining monitors could not form a quorum.
func (ms *membership) remove(a asker, args args) {
	name, err := args.required("name")
	if err != nil {
		ms.reject(a, args.cmd, err)
		return
	}
	name = strings.TrimPrefix(name, "mon.")
	var member core.Member
	v, voters, heard, proven := ms.lead.view(), 0, 0, 0
	for _, m := range ms.c.members {
		if m.Name == name {
			member = m
		} else if m.Voter {
			voters++
			if v.MonResponds(m.Name) {
				heard++
			}
			if v.MonHeard(m.Name) {
				proven++
			}
		}
	}
	switch {
	case member.Name == "":
		if _, known := ms.c.st.mon(name); !known {
			ms.reject(a, args.cmd, notFound("mon.%s is not a member", name))
			return
		}
	case !args.isTrue("yes") && !args.isTrue("force"):
		err = fmt.Errorf("mon.%s would be permanently removed; to confirm, add --yes", name)
	case voters == 0:
		err = errors.New("it is the last monitor")
	case args.isTrue("force"):
	case slices.ContainsFunc(ms.c.members, func(m core.Member) bool { return m.ID == ms.leaving && m != member }):
		err = wire.Busy.Errorf("another monitor is being removed") // so the counts are about to change
	case guard.Quorum(heard, voters) != "":
		err = fmt.Errorf("%s; start the others first", guard.Quorum(heard, voters))
	case guard.Quorum(proven, voters) != "":
		err = wire.Busy.Errorf("mon.%s has just become the leader, and has not heard from a majority of the remaining monitors", v.Self.Name)
	}
	if err != nil {
		ms.reject(a, args.cmd, err)
		return
	}
	if ms.delayRemoval(a, args) {
		return
	}
	edit, text := monEdit{Mon: Mon{Name: name}, Remove: true}, fmt.Sprintf("mon.%s is no longer a member", name)
	if member.Name == "" {
		ms.record([]asker{a}, args.cmd, edit, text) // an earlier removal was interrupted halfway
		return
	}
	ms.change(a, args.cmd, core.RemoveMember, member, edit, text)
}

// change updates the replicated log's membership and then, in a second entry, the monitor list in the state. A retry
// that arrives between the two steps gets the same reply as the original request. If the change was interrupted, a
// retry skips the first step and completes the second.
func (ms *membership) change(a asker, cmd *wire.Command, action core.MemberAction, m core.Member, edit monEdit, text string) {
	// Do not take the first step if the second would have to wait.
	if err := new(command).whyPostponed(ms.lead.view(), args{cmd, &a}); err != nil {
		ms.c.fail(a, commandError(cmd, err))
		return
	}
	if action == core.RemoveMember {
		ms.leaving = m.ID
	}
	ms.changes[a.key] = []asker{a}
	finish := func(p core.Proposed) {
		askers := ms.changes[a.key]
		delete(ms.changes, a.key)
		if ms.leaving == m.ID && (action == core.AddMember || p.Outcome != core.Committed) {
			ms.leaving = ""
		}
		var failed *wire.Error
		switch {
		case p.Outcome != core.Committed:
			failed = outcomeError(cmd, p)
		case ms.c.lead != ms.lead:
			failed = wire.Lost.Errorf("%s: %s, but this monitor is no longer the leader; repeat the command", cmd.Name, text)
		default:
			ms.record(askers, cmd, edit, text)
			return
		}
		for _, a := range askers {
			ms.c.fail(a, failed)
		}
	}
	start := func() {
		ms.c.changeMembers(core.ChangeMembers{Action: action, Member: m, BulkAddr: edit.Mon.Bulk}, finish)
	}
	if action == core.RemoveMember && m.Name == ms.c.cfg.Name {
		ms.lead.afterAudit(start)
		return
	}
	start()
}

// record enqueues an update to a monitor's record, and replies once the update is committed.
func (ms *membership) record(askers []asker, cmd *wire.Command, edit monEdit, text string) {
	note := &command{change: func(_ *view, d *draft, _ args) (outcome, error) {
		d.mons = append(d.mons[:len(d.mons):len(d.mons)], edit)
		return outcome{text: text}, nil
	}}
	ms.lead.enqueue(&change{askers: askers, key: askers[0].key, command: note, cmd: cmd, halfDone: text}, urgent)
}

func outcomeError(cmd *wire.Command, p core.Proposed) *wire.Error {
	if p.Outcome == core.Unknown {
		return wire.Lost.Errorf("%s: %v; repeat the command to complete it", cmd.Name, p.Err)
	}
	return wire.Denied.Errorf("%s: nothing has changed: %v", cmd.Name, p.Err)
}

// successor picks the monitor to transfer leadership to: the one heard from most recently.
func successor(v *softstate.View) (next core.Member, ok bool) {
	last := time.Duration(-1)
	for _, m := range v.Members {
		if s := v.Mons[m.Name]; s != nil && m.Voter && m.Name != v.Self.Name && s.LastContact > last && v.MonResponds(m.Name) {
			next, ok, last = m, true, s.LastContact
		}
	}
	return next, ok
}

// monRemoval is a monitor removal that is waiting for all OSDs to get the latest monitor list.
type monRemoval struct {
	asker
	args  args
	until time.Duration // deadline
}

// removalWait is how long a monitor removal waits for all OSDs to get the latest monitor list. It is longer than the
// beacon interval and shorter than a client's timeout.
const removalWait = 2 * time.Second

// withOldMonmap returns the responsive OSDs that do not have the latest monitor list. Just after an election, this
// includes every OSD that has not yet sent the new leader a beacon.
func withOldMonmap(v *softstate.View) []osdmap.OSDID {
	var list []osdmap.OSDID
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if s.Up && s.Beacon.Mons < v.MonmapVersion && !v.Now.After(v.LastContact(s)+softstate.ContactLifetime) {
			list = append(list, id)
		}
	}
	return list
}

// delayRemoval defers a removal while any OSD has an outdated monitor list, and reports whether it did. If an OSD's
// list contained only removed monitors, it could no longer find the cluster.
func (ms *membership) delayRemoval(a asker, args args) bool {
	if args.isTrue("force") || len(withOldMonmap(ms.lead.view())) == 0 {
		return false
	}
	ms.removals = append(ms.removals, monRemoval{a, args, ms.c.now.Mono + removalWait})
	return true
}

// retryRemovals executes the removals that no longer have to wait.
func (ms *membership) retryRemovals() {
	list := ms.removals
	ms.removals = nil
	for _, r := range list {
		if ms.absorbResend(r.asker, r.args.cmd) {
			continue
		}
		switch unaware := withOldMonmap(ms.lead.view()); {
		case len(unaware) == 0:
			ms.remove(r.asker, r.args)
		case ms.c.now.After(r.until):
			ms.reject(r.asker, r.args.cmd, fmt.Errorf("%v does not know about all remaining monitors yet; "+
				"retry in a moment, or add --force and restart that OSD if necessary", unaware[0]))
		default:
			ms.removals = append(ms.removals, r)
		}
	}
}

package mon

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mon/query"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var monCommands = map[string]command{
	"mon ls":         {query: answerWith(query.MonList)},
	"mon dump":       {query: answerWith(query.MonList)},
	"mon backup":     {query: monBackup, answered: noteBackup},
	"mon ok-to-stop": {args: "name claim", query: monOkToStop, answered: claimStopTurn},
	"mon add":        {args: "name store control bulk hints", member: monAdd},
	"mon rm":         {args: "name yes force", member: monRemove},
	"mon transfer":   {args: "name", member: monTransfer},
}

// monAdd adds a monitor to the members of the replicated log, and then to the list in the state.
func monAdd(l *leader, a asker, args args) {
	mon, err := args.newMon(l)
	if err != nil {
		l.c.fail(a, commandError(args.cmd, err))
		return
	}
	member := core.Member{Name: mon.Name, ID: MemberID(mon.Name, mon.Store), Addr: mon.Control, Voter: true}
	l.changeMembers(a, args.cmd, core.AddMember, member, monEdit{Mon: mon},
		fmt.Sprintf("mon.%s, store %v, at %s, is a member", mon.Name, mon.Store, mon.Control))
}

// newMon returns the record of the monitor that the arguments describe.
func (a args) newMon(l *leader) (Mon, error) {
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
	for _, m := range l.c.members {
		if m.Name == mon.Name && m.ID != MemberID(mon.Name, mon.Store) {
			return mon, wire.Exists.Errorf("mon.%s is already a member, with another store (%s); remove it first, because a monitor that lost its store has forgotten its votes", mon.Name, m.ID)
		}
	}
	return mon, nil
}

// checkAddr refuses an invalid address. An empty one is allowed.
func checkAddr(addr string) error {
	scheme, host, ok := strings.Cut(addr, "://")
	if addr != "" && (!ok || host == "" || strings.Trim(scheme, "abcdefghijklmnopqrstuvwxyz") != "" || strings.ContainsAny(host, "\"' \t\n")) {
		return fmt.Errorf("address %q: expected one such as tcp://10.0.0.1:7401", addr)
	}
	return nil
}

// monRemove removes a monitor. It refuses to do so if the monitors that stay could not reach a majority.
func monRemove(l *leader, a asker, args args) {
	name, err := args.required("name")
	if err != nil {
		l.c.fail(a, commandError(args.cmd, err))
		return
	}
	name = strings.TrimPrefix(name, "mon.")
	var member core.Member
	voters, heard := 0, 0
	for _, m := range l.c.members {
		if m.Name == name {
			member = m
		} else if m.Voter {
			voters++
			if l.view().MonResponds(m.Name) {
				heard++
			}
		}
	}
	switch {
	case member.Name == "":
		if _, known := l.c.st.mon(name); !known {
			l.c.fail(a, wire.NotFound.Errorf("%s: mon.%s is not a member", args.cmd.Name, name))
			return
		}
	case !args.isTrue("yes") && !args.isTrue("force"):
		err = fmt.Errorf("mon.%s would be removed for good; to confirm, add --yes", name)
	case voters == 0:
		err = errors.New("it is the last monitor")
	case heard < voters/2+1 && !args.isTrue("force"):
		err = fmt.Errorf("only %d of the %d remaining monitors respond, and %d have to agree; start the others first", heard, voters, voters/2+1)
	}
	if err != nil {
		l.c.fail(a, commandError(args.cmd, err))
		return
	}
	if l.delayRemoval(a, args) {
		return
	}
	edit, text := monEdit{Mon: Mon{Name: name}, Remove: true}, fmt.Sprintf("mon.%s is not a member any more", name)
	if member.Name == "" {
		l.recordMember([]asker{a}, args.cmd, edit, text) // an earlier removal was interrupted halfway
		return
	}
	l.changeMembers(a, args.cmd, core.RemoveMember, member, edit, text)
}

// monTransfer transfers the leadership to another monitor.
func monTransfer(l *leader, a asker, args args) {
	name := strings.TrimPrefix(args.text("name"), "mon.")
	var member core.Member
	for _, m := range l.c.members {
		if m.Name == name {
			member = m
		}
	}
	switch {
	case name != "" && member.Name == "":
		l.c.fail(a, wire.NotFound.Errorf("%s: mon.%s is not a member", args.cmd.Name, name))
		return
	case name == l.c.cfg.Name:
		l.c.reply(a, &wire.CommandReply{Text: fmt.Sprintf("mon.%s leads already", name), Epoch: l.c.st.Epoch()}, nil)
		return
	}
	if name == "" {
		var ok bool
		if member, ok = l.successor(); !ok {
			l.c.fail(a, wire.Denied.Errorf("%s: no other monitor responds that could lead", args.cmd.Name))
			return
		}
	}
	l.c.changeMembers(core.TransferTo, member, func(p core.Proposed) {
		if p.Outcome != core.Committed {
			l.c.fail(a, outcomeError(args.cmd, p))
			return
		}
		l.c.awaitLeader(a, args.cmd, name)
	})
}

// changeMembers changes the members of the replicated log, and then, with another entry, the list in the state. If the same
// request arrives again meanwhile, both get the same answer. If it arrives later, the first step changes nothing, and the
// second one is completed.
func (l *leader) changeMembers(a asker, cmd *wire.Command, action core.MemberAction, m core.Member, edit monEdit, text string) {
	l.memberChanges[a.key] = []asker{a}
	l.c.changeMembers(action, m, func(p core.Proposed) {
		askers := l.memberChanges[a.key]
		delete(l.memberChanges, a.key)
		var failed *wire.Error
		switch {
		case p.Outcome != core.Committed:
			failed = outcomeError(cmd, p)
		case l.c.lead != l:
			failed = wire.Lost.Errorf("%s: %s, but this monitor no longer leads; repeat the command", cmd.Name, text)
		default:
			l.recordMember(askers, cmd, edit, text)
			return
		}
		for _, a := range askers {
			l.c.fail(a, failed)
		}
	})
}

// joinMemberChange adds an asker to a change of the members that is under way for the same request. It reports whether there is
// one.
func (l *leader) joinMemberChange(a asker) bool {
	askers, under := l.memberChanges[a.key]
	if under {
		l.memberChanges[a.key] = append(askers, a)
	}
	return under
}

// recordMember enqueues the change of a monitor's record in the state, and answers the askers when it is done.
func (l *leader) recordMember(askers []asker, cmd *wire.Command, edit monEdit, text string) {
	note := &command{change: func(_ *view, d *draft, _ args) (outcome, error) {
		d.mons = append(d.mons[:len(d.mons):len(d.mons)], edit)
		return outcome{text: text}, nil
	}}
	l.enqueue(&change{askers: askers, key: askers[0].key, command: note, cmd: cmd}, urgent)
}

func outcomeError(cmd *wire.Command, p core.Proposed) *wire.Error {
	if p.Outcome == core.Unknown {
		return wire.Lost.Errorf("%s: %v", cmd.Name, p.Err)
	}
	return wire.Denied.Errorf("%s: nothing has changed: %v", cmd.Name, p.Err)
}

// successor returns the monitor to which the leadership should be transferred: the one whose last message is the newest.
func (l *leader) successor() (next core.Member, ok bool) {
	v := l.view()
	last := time.Duration(-1)
	for _, m := range l.c.members {
		if s := v.Mons[m.Name]; s != nil && m.Voter && m.Name != v.Self.Name && s.LastContact > last && v.MonResponds(m.Name) {
			next, ok, last = m, true, s.LastContact
		}
	}
	return next, ok
}

// monOkToStop answers whether a monitor may stop now.
func monOkToStop(v *view, a args) (any, error) {
	name, err := a.required("name")
	if err != nil {
		return nil, err
	}
	name = strings.TrimPrefix(name, "mon.")
	if _, known := v.st.mon(name); !known {
		return nil, wire.NotFound.Errorf("mon.%s is not a member", name)
	}
	return query.MonOkToStop(v.View, name), nil
}

// claimStopTurn gives a monitor that may stop its turn to do so, if the command has the argument claim. So if several monitors are
// asked to stop at once, one does, and the next one follows when the first is back.
func claimStopTurn(l *leader, a args, answer any) {
	if r := answer.(*status.MonOkToStop); r.OK && a.isTrue("claim") {
		l.soft.StopTurn = soft.StopTurn{Name: r.Mon, At: l.c.now.Mono}
	}
}

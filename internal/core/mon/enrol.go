package mon

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// enrolment keeps this monitor's entry in the monitor list in sync with the addresses in its own cluster file.
//
// The leader cannot reach a monitor that has changed address or has a new data directory, so such a monitor must update
// its own entry. It does so by sending ordinary operator commands to any monitor that it can reach.
type enrolment struct {
	c *Core

	done        bool          // this monitor's entry is already correct, or must be left alone
	asking      bool          // a command is in flight
	notBefore   time.Duration // when the next command may be sent
	nextMon     int           // index of the monitor to ask; advances after a failure
	since       time.Duration // when the monitor started
	lastProblem string        // the last problem that was logged

	// changed is the set of monitors whose entries have changed since startup. For these monitors, the replicated
	// monitor list is newer than the cluster file.
	changed map[string]bool
}

// Enrolled is the effect that a joining monitor (Config.Joins) emits once it is a member. The monitor then does not
// need to join again on its next start.
type Enrolled struct{}

const (
	leaderWait = 3 * time.Second  // time to wait for an election before asking other monitors
	askPause   = 3 * time.Second  // delay after a rejected command
	joinWait   = 10 * time.Second // time allowed for an election and for the leader to detect a dead monitor
	moveWait   = 30 * time.Second // time for monitors that have moved to update their entries
)

// ownMember returns this monitor's membership record in the replicated log, or the zero Member if it is not a member.
func (e *enrolment) ownMember() core.Member {
	id := MemberID(e.c.cfg.Name, e.c.cfg.Store)
	if i := slices.IndexFunc(e.c.members, func(m core.Member) bool { return m.ID == id }); i >= 0 {
		return e.c.members[i]
	}
	return core.Member{}
}

// monmapMayBeOld reports whether the replicated monitor list may be older than the cluster file, because monitors have
// changed address and not yet updated their entries. A stale list must not be sent to peers, which would replace their
// working addresses with outdated ones.
func (e *enrolment) monmapMayBeOld() bool {
	if e.c.cfg.Store.IsZero() || e.c.now.After(e.since+moveWait) {
		return false
	}
	return slices.ContainsFunc(e.c.cfg.Mons, func(m Mon) bool {
		listed, ok := e.c.st.mon(m.Name)
		return ok && listed.Store == m.Store && listed != m && !e.changed[m.Name]
	})
}

// compareMons records which monitors' entries have changed. It ignores changes before a leader is known, because those
// were committed before startup.
func (e *enrolment) compareMons(old *State) {
	if e.c.leader.IsZero() || old.monsVersion == e.c.st.monsVersion {
		return
	}
	for _, m := range e.c.st.mons {
		if was, ok := old.mon(m.Name); ok && was != m {
			e.changed[m.Name] = true
		}
	}
}

// tick checks once a second whether this monitor's entry in the monitor list is correct.
func (e *enrolment) tick() {
	if e.c.cfg.Store.IsZero() || e.done || e.asking || e.c.now.Mono < e.notBefore {
		return
	}
	me := e.c.cfg.self()
	listed, _ := e.c.st.mon(me.Name)
	switch {
	case listed == me && !e.c.leader.IsZero() && e.ownMember().Voter:
		e.done = true
		if e.c.cfg.Joins {
			e.c.log(core.Info, "joined the cluster", "store", me.Store.String())
			e.c.emit(Enrolled{})
		}
	case e.c.lead != nil:
		e.notBefore = e.c.now.Mono + askPause
		a := asker{entity: e.c.entity, who: e.c.ownProof(), key: wire.Asker{GID: wire.GID(e.c.cfg.Seed | 1), Request: e.c.newToken().N}}
		e.c.lead.command(a, addCommand(me))
	case e.c.cfg.Joins || !e.c.leader.IsZero() || e.c.now.After(e.since+leaderWait):
		e.askAny(&wire.Command{Name: "mon ls"}, func(list []byte) { e.joinWithList(me, list) })
	}
}

func addCommand(m Mon) *wire.Command {
	cmd := &wire.Command{Name: "mon add"}
	for _, a := range [][2]string{{"name", m.Name}, {"store", m.Store.String()}, {"control", m.Control}, {"bulk", m.Bulk}, {"hints", m.Hints}} {
		cmd.Args = append(cmd.Args, wire.Setting{Name: a[0], Value: a[1]})
	}
	return cmd
}

// joinWithList takes the next step in joining the cluster, based on the current monitor list: it either removes the
// previous monitor with the same name or adds this one.
func (e *enrolment) joinWithList(me Mon, list []byte) {
	var mons status.MonList
	if err := json.Unmarshal(list, &mons); err != nil {
		e.warnOnce("the list of monitors cannot be read", err)
		return
	}
	store, none := me.Store.String(), Mon{}.Store.String()
	listed := status.Mon{Store: none} // default if this name is not listed, as after an interrupted removal or addition
	if i := slices.IndexFunc(mons.Mons, func(m status.Mon) bool { return m.Name == me.Name }); i >= 0 {
		listed = mons.Mons[i]
	}
	switch {
	case listed.Store == store:
		if !atAddrs(listed, me) || !listed.Voter {
			e.askAny(addCommand(me), nil)
		}
	case !e.c.cfg.Joins:
		e.done = true
		e.c.log(core.Warn, "this monitor is not a member of the cluster; add it with zeph mon add, or restart it with --mkfs and an empty directory", "store", store)
	case listed.Name == "" || (listed.Store == none && e.ownMember().ID != ""):
		e.askAny(addCommand(me), nil)
	default:
		e.replace(me, listed)
	}
}

// replace removes the previous monitor with this name, whose data directory has been lost.
func (e *enrolment) replace(me Mon, old status.Mon) {
	if old.Heard && (old.Seconds < 0 || !e.c.now.After(e.since+joinWait)) {
		return // the leader does not know yet whether the old monitor is running
	}
	if old.Heard {
		e.warnOnce("another monitor with this name is running in the cluster; stop it, or rename this one", errors.New("store "+old.Store+" is responding"))
		return
	}
	remove := &wire.Command{Name: "mon rm", Args: []wire.Setting{{Name: "name", Value: me.Name}, {Name: "yes", Value: "true"}}}
	e.askAny(remove, func([]byte) {
		e.c.log(core.Info, "this monitor's old store is no longer a member", "old", old.Store, "new", me.Store.String())
		e.askAny(addCommand(me), nil)
	})
}

func atAddrs(listed status.Mon, me Mon) bool {
	return listed.Addrs["control"] == me.Control && listed.Addrs["bulk"] == me.Bulk && listed.Addrs["hints"] == me.Hints
}

// askAny sends a command to one of the other monitors, which forwards it to the leader. After a failure the next
// command goes to another monitor. On success, askAny invokes the callback with the JSON reply.
func (e *enrolment) askAny(cmd *wire.Command, then func([]byte)) {
	others := slices.DeleteFunc(slices.Clone(e.c.mons()), func(m Mon) bool { return m.Name == e.c.cfg.Name })
	if len(others) == 0 {
		return
	}
	to := others[e.nextMon%len(others)]
	e.asking = true
	call := core.Call{Send: core.Send{To: destOf(&to), Class: wire.Control, Type: wire.TypeCommand, Body: cmd}, Expect: paged.PageBytes, Timeout: forwardTimeout}
	e.c.call(call, func(ev core.Answered) {
		e.asking = false
		if _, ok := ev.Body.(*wire.CommandReply); ok {
			if then != nil {
				then(ev.Bulk)
			}
			return
		}
		e.nextMon++
		var no *wire.Error
		switch {
		case errors.Is(ev.Err, wire.Lost):
			e.warnOnce("the request to add this monitor has not completed yet; repeating it", ev.Err)
		case errors.As(ev.Err, &no) && no.Code != wire.NoQuorum:
			e.notBefore = e.c.now.Mono + askPause
			e.warnOnce("the cluster rejected the request to add this monitor; retrying", ev.Err)
		case e.c.cfg.Joins && e.c.leader.IsZero() && e.c.now.After(e.since+joinWait):
			// This monitor cannot tell a cluster without a quorum from one that only it cannot reach.
			e.warnOnce("waiting to join, but no leader has replied; run zeph mon raft on another monitor's host, and if "+
				"that shows a leader, check the firewall and the MTU between that host and this one", ev.Err)
		}
	})
}

// warnOnce logs a problem, unless it is the same as the last one.
func (e *enrolment) warnOnce(problem string, err error) {
	if problem != e.lastProblem {
		e.lastProblem = problem
		e.c.log(core.Warn, problem, "err", err)
	}
}

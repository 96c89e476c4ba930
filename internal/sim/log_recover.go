package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/pkg/wire"
)

// replace gives the log other states, as if the members' directories had been replaced while all of them were down.
// Only the given nodes remain members. The others have empty directories, and wait to be added.
func (l *Log) replace(states []core.State, members ...*Node) {
	l.states = slices.Clip(states)
	for _, m := range l.members {
		m.applied, m.isOutside = l.last(), !slices.Contains(members, m.n)
		if m.isOutside {
			m.applied = 0
		}
		m.persisted = m.applied
	}
}

// voters returns the members that count towards a majority.
func (l *Log) voters() (n int) {
	for _, m := range l.members {
		if !m.isOutside {
			n++
		}
	}
	return n
}

// admit makes a node that waits outside a member, and sends it a snapshot. It reports whether the node with the given
// member id is now a member. As in Raft, adding a member again succeeds.
func (l *Log) admit(id string) bool {
	at := slices.IndexFunc(l.members, func(m *member) bool { return m.n.spec.Member == id })
	if at < 0 || !l.leader.hasMajority() {
		return false
	}
	m := l.members[at]
	if !m.isOutside {
		return true
	}
	m.isOutside = false
	if !l.leader.reaches(m) {
		m.isOutside = true
		return false
	}
	m.applied, m.persisted = l.last(), l.last()
	for _, o := range l.members {
		if !o.isOutside {
			o.n.Put(core.Members{Members: l.memberList()})
		}
	}
	m.n.Put(core.Applied{From: m.applied + 1, To: m.applied, State: l.State()})
	return true
}

// AbandonJoin shows the monitors a member without a vote, as if a new monitor had stopped while it copied the log.
func (l *Live) AbandonJoin(name string) {
	learner := core.Member{Name: name, ID: name + "/", Addr: "sim://mon." + name}
	for _, n := range l.run.c.mons {
		n.Put(core.Members{Members: append(n.member.l.memberList(), learner)})
	}
}

// ReportSlowDisk tells a monitor that its commits are slow, as its log would. The simulated log keeps its speed.
func (l *Live) ReportSlowDisk(name string, commit time.Duration) {
	for _, n := range l.run.c.mons {
		if n.name == "mon."+name {
			n.Put(mon.SlowDisk{Commit: commit})
		}
	}
}

// RestartWithElectionTimeout restarts a monitor, which then reports this timeout. The simulated log keeps its timing.
func (l *Live) RestartWithElectionTimeout(name string, timeout time.Duration) {
	c := l.run.c
	if c.timeouts == nil {
		c.timeouts = make(map[string]time.Duration)
	}
	c.timeouts[name] = timeout
	for _, n := range c.mons {
		if n.name == "mon."+name {
			n.Crash(false)
			n.Start()
		}
	}
}

// RevealStray shows the monitors a request in which one of them names another cluster, as if it had founded its own.
func (l *Live) RevealStray(name string) {
	request := core.Received{Type: wire.TypeGetMaps, Body: &wire.GetMaps{Created: l.run.c.state().Map().Created() + 1}}
	request.From.Entity = must(wire.ParseEntity("mon." + name))
	for _, n := range l.run.c.mons {
		n.Put(request)
	}
}

package softstate

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Mon is the leader's soft state about another monitor.
type Mon struct {
	LastContact time.Duration
	Epoch       osdmap.Epoch
	Skew        int64 // milliseconds by which its clock is ahead of the leader's
	Heartbeats  []wire.HeardMon
	Software    string // binary name and version

	Lacks      osdmap.Features // features that the leader supports and this monitor does not
	OldClients []wire.OldClient
	SlowCommit time.Duration // how long its disk takes for a commit; 0 unless that is slow

	ElectionTimeout time.Duration // 0 if it does not say

	clock        monClock
	contactSince time.Duration // when its reports started, or resumed after a silence
}

// StopTurn records the monitor that was most recently given permission to stop.
type StopTurn struct {
	Name string        // empty if none
	At   time.Duration // when permission was given
}

// Follow stores a follower's periodic report.
func (s *State) Follow(now core.Time, f *wire.Follow) {
	var clock monClock
	contactSince := now.Mono
	if old := s.Mons[f.Name]; old != nil {
		clock = old.clock
		if !now.After(old.LastContact + ContactLifetime) {
			contactSince = old.contactSince
		}
	}
	clock.note(now, f.Clock)
	s.Mons[f.Name] = &Mon{
		LastContact: now.Mono, Epoch: f.Epoch, Skew: int64(clock.at(now.Mono) - now.Wall), Heartbeats: f.Hears,
		Software: f.Software, OldClients: f.OldClients, clock: clock, contactSince: contactSince,
		SlowCommit:      time.Duration(f.SlowCommit) * time.Millisecond,
		ElectionTimeout: time.Duration(f.ElectionTimeout) * time.Millisecond,
	}
}

// MonSlowCommit returns how long the named monitor's disk takes for a commit, or 0 if it is not known to be slow.
func (v *View) MonSlowCommit(name string) time.Duration {
	commit := v.Self.SlowCommits[name]
	if m := v.Mons[name]; m != nil && v.MonHeard(name) {
		commit = max(commit, m.SlowCommit)
	}
	return commit
}

// MonElectionTimeout returns the election timeout of the named monitor, or 0 if it is not known.
func (v *View) MonElectionTimeout(name string) time.Duration {
	switch {
	case name == v.Self.Name:
		return v.Self.ElectionTimeout.Truncate(time.Millisecond) // as the others report theirs
	case v.MonHeard(name):
		return v.Mons[name].ElectionTimeout
	}
	return 0
}

// HasSlowMon reports whether any monitor's disk is known to be slow.
func (v *View) HasSlowMon() bool {
	return slices.ContainsFunc(v.Members, func(m core.Member) bool { return v.MonSlowCommit(m.Name) > 0 })
}

// IsLearner reports whether the named monitor is a member without a vote, as it is while it joins.
func (v *View) IsLearner(name string) bool {
	return slices.ContainsFunc(v.Members, func(m core.Member) bool { return m.Name == name && !m.Voter })
}

// MonResponds reports whether the named monitor is this one or has been heard from in the last few seconds. Just after
// an election, all monitors count as responding.
func (v *View) MonResponds(name string) bool {
	return v.MonHeard(name) || !v.Now.After(v.Since+ContactLifetime)
}

// MonHeard is like MonResponds, but assumes nothing after an election. Guards use it.
func (v *View) MonHeard(name string) bool {
	s := v.Mons[name]
	heardRecently := s != nil && !v.Now.After(s.LastContact+ContactLifetime)
	return name == v.Self.Name || (heardRecently && !slices.Contains(v.Self.Strays, name))
}

// MonHeardFor returns how long the leader has been in contact with the named monitor without a break, or 0 if it is not
// in contact now.
func (v *View) MonHeardFor(name string) time.Duration {
	switch {
	case name == v.Self.Name:
		return v.Now.Mono - v.Since
	case v.MonHeard(name):
		return v.Now.Mono - v.Mons[name].contactSince
	}
	return 0
}

// MonHeartbeats returns the ping results between monitors, both the leader's own and those that followers reported.
func (v *View) MonHeartbeats() []status.MonHeartbeat {
	list := []status.MonHeartbeat{}
	for _, m := range v.Monmap {
		reports, at := v.Self.Heartbeats, v.Now.Mono
		if m.Name != v.Self.Name {
			s := v.Mons[m.Name]
			if s == nil || !v.MonResponds(m.Name) {
				continue // monitor m has not reported recently
			}
			reports, at = s.Heartbeats, s.LastContact
		}
		for _, h := range reports {
			age := time.Duration(h.Age)*time.Millisecond + v.Now.Mono - at
			list = append(list, status.MonHeartbeat{Mon: m.Name, Peer: h.Name, Heard: age <= ContactLifetime, RoundTripUS: h.RTT, AgeMS: int64(age / time.Millisecond)})
		}
	}
	return list
}

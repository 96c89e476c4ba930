package chaos

import (
	"testing"
	"time"

	"zeph/internal/core/raftrecord"
	"zeph/internal/sim/measure"
)

func TestElectionMeter(t *testing.T) {
	const s = time.Second
	type reply struct {
		at   time.Duration
		term uint64
		role raftrecord.Role
	}
	const leader, follower = raftrecord.Leader, raftrecord.Follower
	for _, c := range []struct {
		name    string
		replies []reply
		waits   []span
		want    measure.Elections
	}{
		{"missed polls are no outage", []reply{{1 * s, 2, leader}, {11 * s, 2, leader}}, nil, measure.Elections{}},
		{"a failover after a split vote", []reply{{1 * s, 2, leader}, {2 * s, 3, follower}, {4 * s, 4, leader}, {11 * s, 4, leader}},
			[]span{{0, s}, {s, 5 * s}, {9 * s, 11 * s}}, measure.Elections{Leaderless: 3 * s, Count: 2, LongestWait: 4 * s}},
		{"the old leader wakes up", []reply{{1 * s, 2, leader}, {2 * s, 3, leader}, {5 * s, 2, leader}, {11 * s, 3, leader}},
			nil, measure.Elections{Leaderless: s, Count: 1}},
		{"the leader is killed before the first poll", []reply{{0, 2, follower}, {2 * s, 3, leader}, {11 * s, 3, leader}},
			nil, measure.Elections{Leaderless: 2 * s, Count: 1}},
		{"the quorum is lost", []reply{{3 * s, 2, leader}, {11 * s, 2, follower}}, []span{{4 * s, 11 * s}},
			measure.Elections{Leaderless: 7 * s, EndedLeaderless: true, LongestWait: 6 * s, EndedWaiting: true}},
	} {
		var e electionMeter
		for _, r := range c.replies {
			e.see(raftrecord.State{Term: r.term, Role: r.role}, r.at)
		}
		for _, wait := range c.waits {
			e.waited(wait)
		}
		if got := *e.result(10 * s); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

package chaos

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"zeph/internal/core/raftrecord"
	"zeph/internal/lab"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

const (
	// rolePause is the pause between two polls of a monitor's role, and between two timed commands.
	rolePause = 20 * time.Millisecond
	// roleTimeout is how long a monitor may take to tell its role. It is short, so that a restart is noticed soon.
	roleTimeout = time.Second
)

// touchesMons reports whether a step of a scenario acts on monitors. Other runs leave the CPUs to their load.
func touchesMons(s *scenario.Scenario) bool {
	return slices.ContainsFunc(s.Steps, func(step scenario.Step) bool {
		named := slices.Concat(step.Selectors(), step.From)
		return named.Has(scenario.OneMon) || named.Has(scenario.AllMons) || named.Has(scenario.Leader)
	})
}

// electionMeter follows the monitors' terms, and times commands. It is safe for concurrent use.
//
// A term has at most one leader, which leads without a break. So the term had a leader from the first to the last time
// that a monitor claimed the role, however many polls failed in between.
type electionMeter struct {
	mu         sync.Mutex
	first      uint64        // the first term that was seen
	newest     uint64        // the highest term that was seen
	ledTerm    uint64        // the latest term that was seen with its leader; 0 before the first one
	ledUntil   time.Duration // when that leader last claimed the role
	leaderless []span
	longest    span // the longest wait of a command
}

// span is a period of a run.
type span struct{ from, to time.Duration }

// until returns the length of the part of the span before end.
func (s span) until(end time.Duration) time.Duration { return max(0, min(s.to, end)-s.from) }

// follow measures until ctx is done. Its last poll comes after that, and shows whether the run ended with a leader.
func (e *electionMeter) follow(ctx context.Context, c *client.Client, now func() time.Duration) {
	var wg sync.WaitGroup
	for _, m := range c.Cluster().Mons {
		wg.Go(func() {
			for isLast := false; !isLast; _ = lab.Sleep(ctx, rolePause) {
				isLast = ctx.Err() != nil
				if state, err := askRole(context.WithoutCancel(ctx), c, m.Name); err == nil {
					e.see(state, now())
				}
			}
		})
	}
	for sent := now(); ctx.Err() == nil; {
		_, err := c.MonCommand(ctx, "mon ls", nil) // a query needs a barrier, as a change needs a commit
		if err == nil || ctx.Err() != nil {
			e.waited(span{sent, now()})
		}
		if lab.Sleep(ctx, rolePause) == nil && err == nil { // after an error, the same wait goes on
			sent = now()
		}
	}
	wg.Wait()
}

func askRole(ctx context.Context, c *client.Client, mon string) (state raftrecord.State, err error) {
	ctx, cancel := context.WithTimeout(ctx, roleTimeout)
	defer cancel()
	answer, err := c.QueryMon(ctx, mon, raftrecord.Command, nil)
	if err != nil {
		return state, err
	}
	return state, json.Unmarshal(answer.JSON, &state)
}

// see records what a monitor has said about itself.
func (e *electionMeter) see(s raftrecord.State, at time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.first == 0 {
		e.first = s.Term
	}
	e.newest = max(e.newest, s.Term)
	if s.Role != raftrecord.Leader || s.Term < e.newest || s.DiskHung { // a leader that was paused may not know yet
		return
	}
	if s.Term != e.ledTerm && s.Term != e.first { // a run starts with a leader
		e.leaderless = append(e.leaderless, span{e.ledUntil, at})
	}
	e.ledTerm, e.ledUntil = s.Term, at
}

func (e *electionMeter) waited(wait span) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if wait.to-wait.from > e.longest.to-e.longest.from {
		e.longest = wait
	}
}

// result returns the measurements of a run that ended at the given time.
func (e *electionMeter) result(end time.Duration) *measure.Elections {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := &measure.Elections{
		Count: int(e.newest - e.first), Leaderless: max(0, end-e.ledUntil), EndedLeaderless: e.ledUntil < end,
		LongestWait: e.longest.until(end), EndedWaiting: e.longest.to > end,
	}
	for _, s := range e.leaderless {
		r.Leaderless += s.until(end)
	}
	return r
}

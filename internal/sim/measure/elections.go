package measure

import (
	"strconv"
	"time"
)

// Elections describes how the monitors' Raft fared during a run.
type Elections struct {
	// Leaderless is the time during which no monitor was the leader. A leader that is partitioned counts until it steps
	// down.
	Leaderless time.Duration `json:"leaderless"`
	// Count is the number of terms that started. A pre-vote that fails starts none.
	Count int `json:"count"`
	// LongestWait is the longest time that a command waited for a quorum to serve it.
	LongestWait time.Duration `json:"longest_wait"`

	// Whether the run ended without a leader, or before its longest wait did. These times are then lower bounds.
	EndedLeaderless bool `json:"ended_leaderless,omitempty"`
	EndedWaiting    bool `json:"ended_waiting,omitempty"`
}

// The names of the columns of Elections.
const (
	LeaderlessColumn  = "leaderless_seconds"
	ElectionsColumn   = "elections"
	CommandWaitColumn = "longest_command_seconds"
)

// Columns returns the cells for results.csv, which are empty if e is nil.
func (e *Elections) Columns() []Column {
	if e == nil {
		return []Column{{Name: LeaderlessColumn}, {Name: ElectionsColumn}, {Name: CommandWaitColumn}}
	}
	return []Column{
		{LeaderlessColumn, decimal(e.Leaderless, time.Second), e.EndedLeaderless},
		{ElectionsColumn, strconv.Itoa(e.Count), false},
		{CommandWaitColumn, decimal(e.LongestWait, time.Second), e.EndedWaiting},
	}
}

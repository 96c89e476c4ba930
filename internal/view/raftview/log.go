package raftview

import (
	"cmp"
	"maps"
	"slices"

	"zeph/internal/core/raftrecord"
	"zeph/internal/text/units"
)

// Line is an entry, or a run of barriers, at the end of at least one monitor's log.
type Line struct {
	Index uint64               `json:"index"`
	Last  uint64               `json:"last_index"` // equals Index, except in a run of barriers
	Term  uint64               `json:"term"`
	Kind  raftrecord.EntryKind `json:"kind"`
	Text  string               `json:"text"`
	On    map[string]Progress  `json:"on"` // by monitor; one that does not have the entry or sent no record is absent
}

// Progress is how far an entry has come on one monitor.
type Progress string

// The values of Progress.
const (
	Stored    Progress = "stored"
	Committed Progress = "committed"
	Applied   Progress = "applied"
)

// mergeLogs lines up the ends of the monitors' logs, ordered by index and term. Entries with the same index and term
// are the same entry.
func mergeLogs(replies []reply) []Line {
	// A run of barriers is split wherever the monitors differ, so that each line has one Progress on each monitor.
	var starts []uint64
	for _, r := range replies {
		starts = append(starts, r.record.Applied+1, r.record.Commit+1)
		for _, e := range r.record.Log {
			starts = append(starts, e.Index, e.Last+1)
		}
	}
	slices.Sort(starts)
	starts = slices.Compact(starts)

	byKey := make(map[storyKey]Line)
	for _, r := range replies {
		for _, e := range r.record.Log {
			for i, _ := slices.BinarySearch(starts, e.Index); i+1 < len(starts) && starts[i] <= e.Last; i++ {
				key := storyKey{starts[i], e.Term}
				if _, seen := byKey[key]; !seen {
					byKey[key] = lineOf(&e, starts[i], starts[i+1]-1)
				}
				byKey[key].On[r.mon] = progressOf(&r.record.State, starts[i])
			}
		}
	}
	lines := []Line{}
	for _, key := range slices.SortedFunc(maps.Keys(byKey), storyKey.compare) {
		l := byKey[key]
		l.addOlder(replies)
		lines = append(lines, l)
	}
	return lines
}

// addOlder adds the monitors whose records start after the line. If such a monitor and one that has recorded the line
// have both committed its index, they have the same entry there.
func (l *Line) addOlder(replies []reply) {
	if !slices.ContainsFunc(slices.Collect(maps.Values(l.On)), func(p Progress) bool { return p != Stored }) {
		return
	}
	for _, r := range replies {
		isOlder := len(r.record.Log) == 0 || l.Last < r.record.Log[0].Index
		if isOlder && l.Last <= r.record.Commit {
			l.On[r.mon] = progressOf(&r.record.State, l.Last)
		}
	}
}

func lineOf(e *raftrecord.Entry, first, last uint64) Line {
	l := Line{Index: first, Last: last, Term: e.Term, Kind: e.Kind, Text: e.Text, On: make(map[string]Progress)}
	if e.Kind == raftrecord.Barrier {
		l.Text = units.CountText(int(last-first+1), "read barrier")
	}
	return l
}

func progressOf(s *raftrecord.State, index uint64) Progress {
	switch {
	case index <= s.Applied:
		return Applied
	case index <= s.Commit:
		return Committed
	}
	return Stored
}

func (k storyKey) compare(other storyKey) int {
	return cmp.Or(cmp.Compare(k.index, other.index), cmp.Compare(k.term, other.term))
}

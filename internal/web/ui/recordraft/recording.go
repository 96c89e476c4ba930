package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/raftrecord"
	"zeph/internal/view/raftview"
)

// changedOSD is the id of the OSD that the two changes mark out and in.
const changedOSD = "2"

// errUnusual rejects a run that is correct, but that the lesson's captions do not describe, such as a split vote.
var errUnusual = errors.New("the run does not suit the lesson")

// recording holds the Raft view at each point at which the running monitors had come to rest.
type recording struct {
	Before    *raftview.View `json:"before"`
	Committed *raftview.View `json:"committed"` // after a change
	Elected   *raftview.View `json:"elected"`   // after the leader was killed
	Missed    *raftview.View `json:"missed"`    // after a second change
	Returned  *raftview.View `json:"returned"`  // after the old leader was restarted
}

// trim removes how the lab was set up, except for its last entry. Each view keeps only the stories that have advanced
// since the previous one.
func (r *recording) trim(start *raftrecord.State) {
	for _, v := range []*raftview.View{r.Before, r.Committed, r.Elected, r.Missed, r.Returned} {
		term := leaderOf(v).Term
		v.Log = slices.DeleteFunc(v.Log, func(l raftview.Line) bool { return l.Last < start.Last })
		v.Elections = slices.DeleteFunc(v.Elections, func(s raftview.Story) bool { return s.Term <= start.Term })
		v.Changes = slices.DeleteFunc(v.Changes, func(s raftview.Story) bool {
			isOurs := s.Index > start.Last && strings.Contains(s.Title, "osd."+changedOSD)
			return !isOurs || s.Term != term
		})
	}
	r.Missed.Elections = []raftview.Story{}
}

// check returns errUnusual unless the run went as the lesson's captions say.
func (r *recording) check() error {
	counts := []int{len(r.Committed.Log) - len(r.Before.Log), len(r.Committed.Changes), len(r.Elected.Elections),
		len(r.Missed.Changes), len(r.Returned.Elections), len(r.Returned.Changes)}
	if slices.ContainsFunc(counts, func(n int) bool { return n != 1 }) {
		return fmt.Errorf("%w: it has other entries or elections", errUnusual)
	}
	change, election := r.Committed.Changes[0], r.Elected.Elections[0]
	for _, c := range []struct {
		story raftview.Story
		start string
	}{
		{change, "leader proposes, leader sends, other stores, leader acked, leader commits"},
		{election, "other times-out, other asks, leader refuses, leader times-out, leader asks, other grants, " +
			"leader starts-term, leader asks, other grants, leader wins"},
		{r.Missed.Changes[0], "leader proposes, leader sends, other stores, leader acked, leader commits"},
	} {
		if got := outline(c.story); !strings.HasPrefix(got, c.start) {
			return fmt.Errorf("%w: %s: %s", errUnusual, c.story.Title, got)
		}
	}
	timesOut := func(s raftview.Step) bool { return s.Mon == change.Leader && s.Kind == raftrecord.TimesOut }
	if slices.ContainsFunc(r.Returned.Elections[0].Steps, timesOut) {
		return fmt.Errorf("%w: the old leader timed out before it heard from the new one", errUnusual)
	}
	return nil
}

// outline lists who did what in a story, without the steps whose position varies from run to run.
func outline(story raftview.Story) string {
	var all []string
	for _, s := range story.Steps {
		switch {
		case s.Kind == raftrecord.Unanswered, s.Kind == raftrecord.VotesForSelf:
		case s.Mon == story.Leader:
			all = append(all, "leader "+string(s.Kind))
		default:
			all = append(all, "other "+string(s.Kind))
		}
	}
	return strings.Join(slices.Compact(all), ", ")
}

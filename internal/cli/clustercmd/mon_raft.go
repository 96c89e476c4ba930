package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/raftrecord"
	"zeph/internal/view/raftview"
)

// raftPatience is how long a monitor may take to send its record before it is shown as not replying.
const raftPatience = 2 * time.Second

func monRaftCommand(a *app.App) *cobra.Command {
	f := &raftFlags{}
	run := func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("term") && cmd.Flags().Changed("entry") {
			return cmdline.Usagef(cmd, "expected --term or --entry, not both")
		}
		ctx, cancel := a.WithTimeout(cmd.Context())
		c, err := a.Open(ctx, a)
		cancel()
		if err != nil {
			return err
		}
		defer c.Close()
		return a.PrintWatched(cmd, func(ctx context.Context) (render.Result, error) {
			v, err := raftview.Ask(ctx, c, min(raftPatience, a.Timeout))
			if err != nil {
				return nil, err
			}
			return f.choose(cmd, v)
		})
	}
	cmd := cmdline.Verb("raft", "Show each monitor's role, vote and log, and the recent elections", cmdline.ExactArgs(), run)
	cmd.Long = cmd.Short + `.

Each monitor is asked directly, so this works without a quorum. A monitor keeps its record of elections in memory and
loses it when it restarts. Steps are ordered by cause and effect rather than by clocks, so steps that do not depend on
each other may have happened in another order. With -o json, the output has every recorded entry and election.`
	cmd.Example = "  zeph mon raft --watch\n" +
		"  zeph mon raft --term 3      the election for term 3, step by step\n" +
		"  zeph mon raft --entry 42    one change, from its proposal to its commit"
	cmd.Flags().Uint64Var(&f.term, "term", 0, "show only the election for this `TERM`")
	cmd.Flags().Uint64Var(&f.entry, "entry", 0, "show only how the entry with this `INDEX` was replicated")
	cmd.Flags().UintVar(&f.last, "last", 8, "`number` of log lines to show as text")
	return app.AddWatch(cmd)
}

type raftFlags struct {
	term, entry uint64
	last        uint
}

// choose returns the part of the view that the flags select.
func (f *raftFlags) choose(cmd *cobra.Command, v *raftview.View) (render.Result, error) {
	var found raftStories
	var missing string
	switch {
	case cmd.Flags().Changed("term"):
		found.Stories = slices.DeleteFunc(v.Elections, func(s raftview.Story) bool { return s.Term != f.term })
		missing = fmt.Sprintf("an election for term %d", f.term)
	case cmd.Flags().Changed("entry"):
		found.Stories = slices.DeleteFunc(v.Changes, func(s raftview.Story) bool { return s.Index != f.entry })
		missing = fmt.Sprintf("a change at entry %d", f.entry)
	default:
		return &raftOverview{v, f.last}, nil
	}
	if len(found.Stories) == 0 {
		err := fmt.Errorf("no monitor that replied has a record of %s", missing)
		return nil, cmdline.WithAdvice(err, "to list the recent elections and entries: zeph mon raft")
	}
	return &found, nil
}

// raftStories is the output with --term or --entry. An index has several stories if the monitors' logs differ there.
type raftStories struct {
	Stories []raftview.Story `json:"stories"`
}

func (r *raftStories) WriteText(w *bufio.Writer) {
	for i := range r.Stories {
		writeStory(w, &r.Stories[i])
	}
}

func writeStory(w *bufio.Writer, s *raftview.Story) {
	fmt.Fprintln(w, render.OneLine(s.Title))
	for i, step := range s.Steps {
		fmt.Fprintf(w, "%4d  %s\n", i+1, render.OneLine(step.Text))
	}
}

// raftOverview is the output without flags: the monitors, the end of their logs, and the most recent election.
type raftOverview struct {
	*raftview.View
	logLines uint
}

func (r *raftOverview) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%s\n\n", render.OneLine(r.Summary))
	r.writeMons(w)
	r.writeLogs(w)
	if len(r.Elections) == 0 {
		return
	}
	fmt.Fprintln(w, "\nELECTIONS")
	newest := len(r.Elections) - 1
	for _, s := range r.Elections[:newest] {
		fmt.Fprintln(w, render.OneLine(s.Title))
	}
	writeStory(w, &r.Elections[newest])
}

func (r *raftOverview) writeMons(w *bufio.Writer) {
	t := render.Columns("MON<", "ROLE<", "TERM", "VOTE<", "LAST", "COMMITTED", "APPLIED", "NOTE<")
	for _, m := range r.Mons {
		s := m.State
		if s == nil {
			t.Row(render.OneLine(m.Name), string(m.Contact), "-", "-", "-", "-", "-", render.OneLine(m.Why))
			continue
		}
		vote, note := "-", ""
		if s.VotedFor != "" {
			vote = fmt.Sprintf("%s in term %d", s.VotedFor, s.VoteTerm)
		}
		switch {
		case s.DiskHung:
			note = "silent, because its disk is hung or full"
		case s.SlowCommitMS > 0:
			note = fmt.Sprintf("its disk is slow: %d ms or more for a commit", s.SlowCommitMS)
		case s.Leader != "" && s.Leader != m.Name:
			note = "follows mon." + s.Leader
		}
		t.Row(render.OneLine(m.Name), render.OneLine(string(s.Role)), fmt.Sprint(s.Term), render.OneLine(vote),
			fmt.Sprint(s.Last), fmt.Sprint(s.Commit), fmt.Sprint(s.Applied), render.OneLine(note))
	}
	t.Write(w)
}

// writeLogs prints the ends of all logs as one table, with a column for each monitor that has sent its log.
func (r *raftOverview) writeLogs(w *bufio.Writer) {
	lines := r.Log[len(r.Log)-int(min(r.logLines, uint(len(r.Log)))):]
	if len(lines) == 0 {
		return
	}
	t := render.Columns("ENTRY", "TERM")
	mons := slices.DeleteFunc(slices.Clone(r.Mons), func(m raftview.Monitor) bool { return m.State == nil })
	for _, m := range mons {
		t.Column("mon."+render.OneLine(m.Name), true)
	}
	t.Column("WHAT", true)
	for _, l := range lines {
		cells := []string{fmt.Sprint(l.Index), fmt.Sprint(l.Term)}
		if l.Kind == raftrecord.Barrier && l.Last > l.Index {
			cells[0] += fmt.Sprintf("-%d", l.Last)
		}
		for _, m := range mons {
			cells = append(cells, string(cmp.Or(l.On[m.Name], "-")))
		}
		t.Row(append(cells, render.OneLine(l.Text))...)
	}
	fmt.Fprintln(w)
	t.Write(w)
}

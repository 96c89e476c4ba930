package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func mapLogCommand(a *app.App) *cobra.Command {
	var last uint32
	cmd := cmdline.Verb("log", "List the most recent osdmap epochs with their time, author and changes", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			return readMapLog(ctx, c, osdmap.Epoch(last))
		})
	})
	cmd.Long = cmd.Short + ".\n\nWHAT comes from the cluster log. For an epoch without a log entry, such as a pg_temp change,\n" +
		"it shows the difference from the previous epoch."
	cmd.Example = "  zeph map log --last 100\n  zeph map diff 41 42\n  zeph osd dump 41"
	cmd.Flags().Uint32Var(&last, "last", 20, "`number` of most recent epochs to show")
	return app.AddWatch(cmd)
}

// mapLog holds the most recent epochs, in ascending order.
type mapLog struct {
	Epochs []mapEpoch   `json:"epochs"`
	Oldest osdmap.Epoch `json:"oldest_epoch,omitempty"` // set if older epochs were requested but have been trimmed
}

// mapEpoch describes what one osdmap epoch changed.
type mapEpoch struct {
	Epoch  osdmap.Epoch     `json:"epoch"`
	TimeMS osdmap.UnixMilli `json:"time_ms"`
	// The clients and daemons that caused this epoch's changes, according to the cluster log.
	Who     []string            `json:"who"`
	Log     []string            `json:"log"`     // lines of the cluster log
	Changes []osdmap.Difference `json:"changes"` // relative to the previous epoch
}

// readMapLog computes what changed in each of the most recent osdmap epochs. It uses the cluster log to find out who
// made each change and why.
func readMapLog(ctx context.Context, c app.Commander, last osdmap.Epoch) (render.Result, error) {
	newest, err := c.Map(ctx)
	if err != nil {
		return nil, err
	}
	first := newest.Epoch() - min(last, newest.Epoch())
	log := &mapLog{Epochs: []mapEpoch{}}
	if last == 0 {
		return log, nil
	}
	before := osdmap.New(newest.FSID(), newest.Created())
	for m, err := range c.Maps(ctx, max(first, 1), newest.Epoch()) {
		if err != nil {
			return nil, mapinput.AdviseOnEpochs(err)
		}
		if m.Epoch() == before.Epoch()+1 {
			log.Epochs = append(log.Epochs, mapEpoch{
				Epoch: m.Epoch(), TimeMS: m.Modified(), Who: []string{}, Log: []string{}, Changes: append([]osdmap.Difference{}, osdmap.Compare(before, m)...),
			})
		} else if m.Epoch() > first {
			log.Oldest = m.Epoch() + 1
		}
		before = m
	}
	return log, log.addLines(ctx, c)
}

// addLines attaches cluster log lines to their epochs. It fetches progressively more of the log until the first epoch
// is covered.
func (l *mapLog) addLines(ctx context.Context, c app.Commander) error {
	if len(l.Epochs) == 0 {
		return nil
	}
	first := l.Epochs[0].Epoch
	var lines status.LogLines
	for n := 100 + 2*len(l.Epochs); ; n *= 10 {
		raw, _, err := c.MonCommand(ctx, "log", app.Arguments{"last": fmt.Sprint(n)})
		if err != nil {
			return err
		}
		lines.Lines = nil
		if err := app.UnmarshalAnswer(raw, &lines); err != nil {
			return err
		}
		reaches := slices.ContainsFunc(lines.Lines, func(line status.LogLine) bool { return line.Epoch > 0 && line.Epoch < first })
		if len(lines.Lines) < n || reaches {
			break
		}
	}
	dates := make(map[osdmap.Epoch]osdmap.UnixMilli)
	for _, line := range lines.Lines {
		if line.Epoch < first || line.Epoch >= first+osdmap.Epoch(len(l.Epochs)) {
			continue
		}
		e := &l.Epochs[line.Epoch-first]
		if len(e.Log) == 0 {
			dates[e.Epoch] = line.TimeMS
		}
		e.Log = append(e.Log, line.Text)
		if !slices.Contains(e.Who, line.Who) {
			e.Who = append(e.Who, line.Who)
		}
	}
	l.redate(dates)
	return nil
}

// redate corrects the times of maps, which stay ahead after a clock was wrong, by the dates of their first log lines.
// An epoch without a line is taken to be as far ahead as the previous one.
func (l *mapLog) redate(dates map[osdmap.Epoch]osdmap.UnixMilli) {
	const leastLead = 1000 // milliseconds
	var lead osdmap.UnixMilli
	for _, e := range l.Epochs { // the first line also counts for the epochs before it
		if date, ok := dates[e.Epoch]; ok {
			lead = e.TimeMS - date
			break
		}
	}
	for i := range l.Epochs {
		e := &l.Epochs[i]
		if date, ok := dates[e.Epoch]; ok {
			lead = e.TimeMS - date
		}
		if lead > leastLead {
			e.TimeMS -= lead
		}
	}
}

func (l *mapLog) WriteText(w *bufio.Writer) {
	if l.Oldest > 0 {
		fmt.Fprintf(w, "the monitors have trimmed the changes before epoch %d\n", l.Oldest)
	}
	t := render.Columns("EPOCH", "TIME<", "WHO<", "WHAT<")
	for _, e := range l.Epochs {
		who, what := render.Plain(strings.Join(e.Who, ",")), render.FirstOf(2, e.Log)
		if who == "" {
			who = "-"
		}
		if what == "" {
			what = render.FirstOf(4, osdmap.Summarize(e.Changes))
		}
		if what == "" {
			what = "nothing"
		}
		t.Row(fmt.Sprint(e.Epoch), render.Moment(e.TimeMS), who, render.OneLine(what))
	}
	t.Write(w)
}

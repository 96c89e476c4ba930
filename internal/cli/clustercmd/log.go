package clustercmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/net/monpoll"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

func logCommand(a *app.App) *cobra.Command {
	var last uint
	var follow bool
	var only logFilter
	cmd := cmdline.Verb("log", "Print the cluster log: what happened, when and why", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if err := only.check(); err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		if follow {
			return followLog(a, cmd, last, only)
		}
		if only != (logFilter{}) {
			return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
				all, err := app.Ask[status.LogLines](ctx, c, "log", app.Arguments{"last": fmt.Sprint(math.MaxInt32)})
				if err != nil {
					return nil, err
				}
				all.Lines = slices.DeleteFunc(all.Lines, only.hides)
				all.Lines = all.Lines[len(all.Lines)-int(min(last, uint(len(all.Lines)))):]
				return filteredAnswer(all, showLog)
			})
		}
		return app.RunQuery(a, "log", func([]string) (app.Arguments, error) { return app.Arguments{"last": fmt.Sprint(last)}, nil }, showLog)(cmd, nil)
	})
	cmd.Flags().UintVar(&last, "last", 20, "`number` of most recent lines to show")
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new lines until interrupted")
	cmd.Flags().StringVar(&only.level, "level", "", "show only lines at or above this `LEVEL`: info, warn, error")
	cmd.Flags().StringVar(&only.channel, "channel", "", "show only lines from this `CHANNEL`: cluster, audit")
	return cmd
}

// logFilter selects lines of the log. The zero value selects all.
type logFilter struct{ level, channel string }

// logLevels are Ceph's levels, in ascending order. The monitors log at info, warn and error.
var logLevels = []string{"debug", "info", "sec", "warn", "error"}

func (f logFilter) check() error {
	if f.level != "" && !slices.Contains(logLevels, f.level) {
		return fmt.Errorf("level %q: expected info, warn or error", f.level)
	}
	if !slices.Contains([]string{"", "*", "cluster", "audit"}, f.channel) {
		return fmt.Errorf("channel %q: expected cluster or audit", f.channel)
	}
	return nil
}

func (f logFilter) hides(l status.LogLine) bool {
	belowLevel := slices.Index(logLevels, l.Level) < slices.Index(logLevels, f.level)
	otherChannel := f.channel != "" && f.channel != "*" && f.channel != l.Channel
	return belowLevel || otherChannel
}

// logPause is how often --follow polls for new lines.
const logPause = 500 * time.Millisecond

// followLog prints new lines as they appear. In JSON it prints one object per line.
func followLog(a *app.App, cmd *cobra.Command, last uint, only logFilter) error {
	ctx := cmd.Context()
	c, err := a.Dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return printLog(ctx, a, c, app.Arguments{"last": fmt.Sprint(last)}, only)
}

// printLog prints the requested log lines, and then new ones until ctx is done.
func printLog(ctx context.Context, a *app.App, c app.Commander, asked app.Arguments, only logFilter) error {
	for {
		lines, err := logLines(monpoll.Watching(ctx), a, c, asked)
		if ctx.Err() != nil {
			return nil // interrupted by the user
		}
		if errors.Is(err, client.ErrNewCluster) {
			return err
		}
		if err != nil {
			fmt.Fprintf(a.Stderr, "zeph: %v\n", err) // keep going: the cluster may elect a leader soon
		}
		for _, l := range lines {
			asked = app.Arguments{"after": fmt.Sprint(l.Seq)}
			if only.hides(l) {
				continue
			}
			if err := a.PrintLine(&logOne{l}); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(logPause):
		}
	}
}

func logLines(ctx context.Context, a *app.App, c app.Commander, asked app.Arguments) ([]status.LogLine, error) {
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	raw, _, err := c.MonCommand(ctx, "log", asked.Given())
	if err != nil {
		return nil, err
	}
	var lines status.LogLines
	err = app.UnmarshalAnswer(raw, &lines)
	return lines.Lines, err
}

// logOne is a single line of the log.
type logOne struct{ status.LogLine }

func (l *logOne) WriteText(w *bufio.Writer) { logText(w, &l.LogLine) }

func showLog(w *bufio.Writer, l *status.LogLines) {
	for i := range l.Lines {
		logText(w, &l.Lines[i])
	}
}

func logText(w *bufio.Writer, l *status.LogLine) {
	// The date and time form one field, as in Ceph's log, because scripts select the other fields by position.
	when := time.UnixMilli(int64(l.TimeMS)).Format("2006-01-02T15:04:05.000")
	fmt.Fprintf(w, "%s  %-5s  %-10s  %s", when, render.Plain(l.Level), render.Plain(l.Who), render.OneLine(l.Text))
	if l.Epoch > 0 {
		fmt.Fprintf(w, "  (epoch %d)", l.Epoch)
	}
	w.WriteString("\n")
}

// PrintNewLog prints lines as they are added to the cluster log, until ctx is done.
func PrintNewLog(ctx context.Context, a *app.App) error {
	c, err := a.Dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	old, err := logLines(ctx, a, c, app.Arguments{"last": "1"})
	if err != nil {
		return err
	}
	asked := app.Arguments{"last": "1"}
	if len(old) > 0 {
		asked = app.Arguments{"after": fmt.Sprint(old[0].Seq)}
	}
	return printLog(ctx, a, c, asked, logFilter{})
}

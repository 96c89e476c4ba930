//go:build !windows

package learncmd

import (
	"bufio"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/learn"
)

func learnReplayCommand(a *app.App) *cobra.Command {
	var seed uint64
	var list string
	cmd := &cobra.Command{
		Use:   "replay --seed N [DIR|FILE]",
		Short: "Repeat one run of your OSD or Raft node, and show every message",
		Long: `Repeat one run of your OSD from labs 8 to 10, or of your Raft node from labs 13 to 15, and show every
message, fault and line of debug output.

A seed stands for a numbered list of requests and faults, called steps. "zeph learn check" prints this
command with the few steps that a failure needs. Add debug output or a fix, and run it again.

The exit code is 0 if the run passes, 1 if it fails, and 2 if the answer is invalid.`,
		Example: "  zeph learn replay --seed 3\n  zeph learn replay --seed 3 --steps 12,14,31 lab9",
		Args:    argsUpTo(0, "DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmdline.Require(cmd, "seed"); err != nil {
				return err
			}
			var steps []int
			if cmd.Flags().Changed("steps") {
				steps = []int{}
			}
			for word := range strings.SplitSeq(list, ",") {
				if n, err := strconv.Atoi(strings.TrimSpace(word)); err == nil {
					steps = append(steps, n)
				} else if steps != nil && list != "none" {
					return cmdline.Usagef(cmd, "--steps %q: expected numbers such as 12,14,31, or none", list)
				}
			}
			answer, err := learn.Open(dirArg(args))
			if err != nil {
				return asInvalid(err)
			}
			stopsPrograms(a)
			run, err := answer.Replay(cmd.Context(), seed, steps)
			if err != nil {
				return asInvalid(err)
			}
			if err := a.Print(replayResult{run}); err != nil || run.Failed == nil {
				return err
			}
			return cmdline.ExitError(cmdline.ExitFailed)
		},
	}
	cmd.Flags().Uint64Var(&seed, "seed", 0, "the seed `N` of the run")
	cmd.Flags().StringVar(&list, "steps", "", "take only the steps in this `LIST`, or none (default all)")
	return cmd
}

type replayResult struct{ *learn.Replay }

func (r replayResult) WriteText(w *bufio.Writer) {
	fmt.Fprintln(w, r.Diagram)
	if r.Failed == nil {
		fmt.Fprintln(w, "This run passes. To try all seeds: zeph learn check")
		return
	}
	fmt.Fprintf(w, "  %s  %s\n", r.Failed.Result, r.Failed.Text)
	writeExplanation(w, r.Failed)
}

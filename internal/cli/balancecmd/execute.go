package balancecmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// movesPerEpoch limits the moves applied in one map epoch, which keeps the monitor command and the resulting map change
// well below the message size limit.
const movesPerEpoch = 4096

// checkExecute rejects --execute together with flags that base the plan on something other than the running cluster's
// current map.
func checkExecute(cmd *cobra.Command) error {
	for _, name := range []string{"osdmap", "crush", "mark-up-in"} {
		if cmd.Flags().Changed(name) {
			return cmdline.WithAdvice(cmdline.Usagef(cmd, "--execute applies a plan to a running cluster, and cannot be used with --%s", name),
				"without --execute, the plan is printed as a script that you can run")
		}
	}
	return nil
}

// execute applies a plan and prints it. The monitors reject the plan if the map has changed since planning.
func (r *planResult) execute(a *app.App, cmd *cobra.Command, yes bool) error {
	if r.incomplete {
		return cmdline.WithAdvice(errors.New("the sizes of some PGs are not known yet, so nothing was changed"), "try again in a few seconds")
	}
	err := a.WithCluster(cmd, func(_ context.Context, c app.Commander) error {
		epoch, done := r.epoch, 0
		for moves := range slices.Chunk(r.plan.Moves, movesPerEpoch) {
			args := upmapArguments(moves).With("epoch", fmt.Sprint(epoch)).With("yes", app.BoolArg(yes))
			raw, text, err := a.Change(cmd.Context(), c, "osd upmap", args)
			var reply status.Upmapped
			if err == nil {
				err = app.UnmarshalAnswer(raw, &reply)
			}
			if err != nil && done > 0 {
				return fmt.Errorf("%d of %d moves were applied, but then: %w", done, len(r.plan.Moves), err)
			} else if err != nil {
				return err
			}
			if _, notice, ok := strings.Cut(text, "; "); ok {
				a.Warn("%s", notice)
			}
			epoch, done, r.executed = reply.Epoch, done+len(moves), reply.Epoch
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := a.Print(r); err != nil || a.Output != render.FormatTable || r.executed == 0 {
		return err
	}
	_, err = fmt.Fprintf(a.Stderr, "applied %s in epoch %d; to follow the data: zeph status --watch\n",
		render.Plural(len(r.plan.Moves), "move"), r.executed)
	return err
}

// upmapArguments converts moves to equivalent "osd upmap" arguments.
func upmapArguments(moves []balance.Move) app.Arguments {
	args := app.Arguments{}
	for name, kind := range map[string]balance.Kind{"items": balance.SetItems, "primaries": balance.SetPrimary} {
		last := make(map[osdmap.PGID]string)
		for _, m := range moves {
			if m.Kind == kind {
				last[m.PG] = m.Entry()
			}
		}
		args[name] = strings.Join(slices.Sorted(maps.Values(last)), ";")
	}
	return args
}

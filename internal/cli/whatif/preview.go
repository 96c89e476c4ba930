package whatif

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// PreviewTime limits how long a change may be delayed by its preview.
const PreviewTime = 3 * time.Second

// Edit is an osdmap change that can be previewed before it is made.
type Edit struct {
	Text  string // human-readable, such as "osd out 3"
	Apply func(*osdmap.Map) (*osdmap.Map, error)
	Still bool // set if the edit moves no data and needs no preview

	// Staged marks a change that the monitors apply in several steps and may reject for reasons not visible in the
	// osdmap. The monitors are asked to validate such a change before the preview, and a dry run also prints their
	// description of the change.
	Staged bool
}

// PlanEdit returns the edit described by plan, a semicolon-separated list of changes such as "osd out 3".
func PlanEdit(plan string) Edit {
	return Edit{Text: plan, Apply: func(m *osdmap.Map) (*osdmap.Map, error) { return placement.Imagine(m, plan) }}
}

// WordsEdit returns the edit for a single change, such as "osd out 3", that is already split into words. Because the
// words are not parsed again, they may contain names that the plan syntax cannot express.
func WordsEdit(words ...string) Edit {
	return Edit{Text: strings.Join(words, " "), Apply: func(m *osdmap.Map) (*osdmap.Map, error) { return placement.ImagineEdit(m, words) }}
}

// NoMove returns an edit that leaves all PG mappings unchanged and therefore moves no data.
func NoMove(words ...string) Edit {
	return Edit{Text: strings.Join(words, " "), Apply: func(m *osdmap.Map) (*osdmap.Map, error) { return m, nil }, Still: true}
}

// AddDryRun adds the --dry-run flag to a command that calls RunChange.
func AddDryRun(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("dry-run", false, "show what would move, without changing anything")
	return cmd
}

// AddGuarded adds --dry-run and --yes to a command that calls RunChange and can take OSDs away from a pool.
func AddGuarded(cmd *cobra.Command) *cobra.Command {
	return cmdline.AddConfirm(AddDryRun(cmd), "proceed even if that leaves a pool no room for redundancy")
}

// RunChange previews a command's data movement and then sends the command. With --dry-run, it stops after the preview.
func RunChange(a *app.App, cmd *cobra.Command, name string, args app.Arguments, edit Edit) error {
	dry, err := cmd.Flags().GetBool("dry-run")
	if err != nil {
		return err
	}
	if yes, _ := cmd.Flags().GetBool("yes"); yes { // not every command has the flag
		args.With("yes", "true")
	}
	return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
		if dry {
			return DryRun(ctx, a, c, name, args, edit)
		}
		if edit.Staged {
			if _, err := check(ctx, c, name, args); err != nil {
				return err
			}
		}
		var unknown error
		if !edit.Still {
			unknown = Preview(ctx, a, c, edit)
		}
		// Pass cmd.Context() rather than ctx, because the preview has used up part of ctx's timeout.
		raw, text, err := a.Change(cmd.Context(), c, name, args)
		if err != nil {
			return err
		}
		if unknown != nil {
			a.Warn("cannot tell what will move: %v", unknown)
		}
		return a.PrintDone(raw, text)
	})
}

// check sends a command to the monitors as a dry run to learn whether they would accept it, and returns their
// description of its effect.
func check(ctx context.Context, c app.Commander, name string, args app.Arguments) (string, error) {
	_, text, err := c.MonCommand(ctx, name, maps.Clone(args).With("dry_run", "true").Given())
	return text, err
}

// DryRun prints what a command would move, or why the monitors would reject it.
func DryRun(ctx context.Context, a *app.App, c app.Commander, name string, args app.Arguments, edit Edit) error {
	text, err := check(ctx, c, name, args)
	if err != nil {
		return err
	}
	if edit.Staged && text != "" {
		fmt.Fprintf(a.Stderr, "dry run: nothing was changed; without --dry-run, the result would be:\n  %s\n", text)
	}
	r, err := summarize(ctx, c, edit)
	if err != nil {
		return err
	}
	if a.Output == render.FormatTable {
		return a.Print(moveSummary{r})
	}
	return a.Print(r)
}

// Preview prints to stderr a summary of the data that an edit would move. It gives up after PreviewTime, because the
// preview must not hold up the change.
func Preview(ctx context.Context, a *app.App, c app.Commander, edit Edit) error {
	ctx, cancel := context.WithTimeout(ctx, PreviewTime)
	defer cancel()
	r, err := summarize(ctx, c, edit)
	if err != nil && ctx.Err() != nil {
		return errors.New("the cluster took too long to respond")
	}
	if err != nil {
		return err
	}
	w := bufio.NewWriter(a.Stderr)
	moveSummary{r}.WriteText(w)
	return w.Flush()
}

// moveSummary is the short form of a result.
type moveSummary struct{ *result }

func (s moveSummary) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "epoch %d: ", s.Epoch)
	if s.Copies == 0 {
		w.WriteString("no data moves")
	} else {
		amount := render.Size(s.Bytes)
		if s.Bytes == 0 && s.Incomplete {
			amount = "an unknown amount"
		}
		fmt.Fprintf(w, "%d of %s remapped, %s to move", s.Remapped, render.Plural(s.PGs, "PG"), amount)
	}
	if removed := s.removed(); removed > 0 {
		fmt.Fprintf(w, ", %s of copies are removed", render.Size(removed))
	}
	if s.Bytes > 0 {
		fmt.Fprintf(w, "; %s", s.recovery.describe())
	}
	w.WriteString("\n")
	s.warnOfSpace(w)
	s.noteConditions(w)
	if s.Incomplete {
		w.WriteString(incompleteText)
	}
	if s.Short.After > s.Short.Before {
		fmt.Fprintf(w, "WARNING: CRUSH would find too few OSDs for all copies of %s (before: %d); OSDs keep their existing copies as long as they run\n",
			render.Plural(s.Short.After, "PG"), s.Short.Before)
	}
	if s.Shared.After > s.Shared.Before {
		fmt.Fprintf(w, "WARNING: %s would have more copies in a failure domain than the rule allows (before: %d)\n", render.Plural(s.Shared.After, "PG"), s.Shared.Before)
	}
	s.risks(w)
}

// removed returns the total size of the replicas that would be removed without replacement. It excludes PGs for which
// CRUSH finds too few OSDs, because those PGs keep their existing replicas.
func (s moveSummary) removed() uint64 {
	sum := uint64(0)
	for _, f := range s.Flows {
		if f.To == osdmap.NoOSD && s.Short.After == 0 {
			sum += f.Bytes
		}
	}
	return sum
}

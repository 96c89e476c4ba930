//go:build !windows

package labcmd

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/lab/chaos"
	"zeph/internal/sim/scenario"
)

func chaosListCommand(a *app.App) *cobra.Command {
	target := scenario.Lab
	cmd := cmdline.Verb("ls", "List the scenarios that a target can run", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if err := knownTarget(cmd, target); err != nil {
			return err
		}
		list := runnable{Target: target, Scenarios: []runnableOne{}}
		var parsed []*scenario.Scenario
		for _, name := range scenario.Shipped() {
			text, err := scenario.Text(name)
			if err != nil {
				return err
			}
			s, err := scenario.Parse(name+".yaml", text)
			if err != nil {
				return err
			}
			parsed = append(parsed, s)
			steps, faults := chaos.Unsupported(target, s)
			list.Scenarios = append(list.Scenarios, runnableOne{Name: name, About: s.About, Lacks: steps, Without: faults})
		}
		if target == chaos.RunningTarget {
			if err := list.addRejections(cmd.Context(), a, parsed); err != nil {
				return err
			}
		}
		return a.Print(list)
	})
	cmd.Flags().StringVar(&target, "target", target, targetUsage)
	a.CompleteFlag(cmd, "target", cobra.FixedCompletions(allTargets(), cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// addRejections adds the reasons why the user's cluster would reject scenarios. Without a cluster, it only warns.
func (l *runnable) addRejections(ctx context.Context, a *app.App, all []*scenario.Scenario) error {
	var candidates []*scenario.Scenario
	var entries []*runnableOne
	for i := range l.Scenarios {
		if len(l.Scenarios[i].Lacks) == 0 {
			candidates, entries = append(candidates, all[i]), append(entries, &l.Scenarios[i])
		}
	}
	limited, cancel := a.WithTimeout(ctx)
	defer cancel()
	reasons, err := chaos.CheckRunning(limited, a.Options(), candidates)
	if err != nil && ctx.Err() == nil {
		a.Warn("your cluster may reject some of these scenarios, because it could not be checked: %v", err)
	}
	for i, reason := range reasons {
		if reason != nil {
			text := strings.TrimPrefix(reason.Error(), "scenario "+candidates[i].Name+": ")
			text, _, _ = strings.Cut(text, "; ") // the rest is advice
			entries[i].Lacks = []string{render.OneLine(text)}
		}
	}
	return ctx.Err()
}

// runnable lists the built-in scenarios and, for each one, the steps and faults that the target does not support.
type runnable struct {
	Target    string        `json:"target"`
	Scenarios []runnableOne `json:"scenarios"`
}

type runnableOne struct {
	Name  string `json:"name"`
	About string `json:"about"`
	// Steps that the target does not support. If there are any, the scenario cannot run on the target.
	Lacks   []string `json:"lacks,omitempty"`
	Without []string `json:"without,omitempty"` // random faults that the target skips
}

func (l runnable) WriteText(w *bufio.Writer) {
	t := render.Columns("SCENARIO<", "ABOUT<")
	var lacking []string
	for _, s := range l.Scenarios {
		switch {
		case len(s.Lacks) > 0 && l.Target == chaos.RunningTarget: // each part comes with its reason
			lacking = append(lacking, "\n  "+s.Name+": "+strings.Join(s.Lacks, ", "))
		case len(s.Lacks) > 0:
			lacking = append(lacking, s.Name+" ("+strings.Join(s.Lacks, ", ")+")")
		case len(s.Without) > 0:
			t.Row(s.Name, s.About+" (without: "+strings.Join(s.Without, ", ")+")")
		default:
			t.Row(s.Name, s.About)
		}
	}
	t.Write(w)
	switch {
	case len(lacking) == 0:
	case l.Target == chaos.RunningTarget:
		fmt.Fprintf(w, "\nThese cannot run on your cluster:%s\n", strings.Join(lacking, ""))
	default:
		fmt.Fprintf(w, "\n%s does not support: %s\n", l.Target, strings.Join(lacking, ", "))
	}
}

//go:build !windows

package learncmd

import (
	"bufio"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/learn/lessons"
	"zeph/internal/web/ui"
)

func learnWhyCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "why [RULE]",
		Short: "Show what goes wrong without one of the protocol's rules",
		Long: `Show what goes wrong without one of the protocol's rules, and then the same faults with the rule in
place. Both runs were recorded from Zeph's own code. Without RULE, list the rules.

To step through a lesson in a browser, run "zeph sim play" and choose "why" in its menu of lessons.`,
		Example: "  zeph learn why          list the rules\n" +
			"  zeph learn why lease    why a primary needs a lease to serve reads",
		Args: argsUpTo(0, "RULE"),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if all, err := lessons.Read(ui.Files()); err == nil && len(args) == 0 {
				return rulesOf(all).names(), cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := lessons.Read(ui.Files())
			if err != nil {
				return err
			}
			rules := rulesOf(all)
			if len(args) == 0 {
				return a.Print(rules)
			}
			i := slices.Index(rules.names(), strings.ReplaceAll(args[0], "_", "-")) // min_size and up_thru
			if i < 0 {
				return cmdline.Usagef(cmd, "rule %q: expected one of %s", args[0], strings.Join(rules.names(), ", "))
			}
			return a.Print(&all[i])
		},
	}
}

// ruleList lists the rules that have a lesson.
type ruleList []ruleLine

type ruleLine struct {
	Name string `json:"name"`
	Rule string `json:"rule"`
}

func rulesOf(all []lessons.Lesson) (list ruleList) {
	for _, l := range all {
		list = append(list, ruleLine{l.Name, l.Rule})
	}
	return list
}

func (l ruleList) names() (names []string) {
	for _, one := range l {
		names = append(names, one.Name)
	}
	return names
}

func (l ruleList) WriteText(w *bufio.Writer) {
	t := render.Columns("NAME<", "RULE<")
	for _, one := range l {
		t.Row(one.Name, one.Rule)
	}
	t.Write(w)
	fmt.Fprintf(w, "\nto see what goes wrong without one: zeph learn why %s\n", l[0].Name)
}

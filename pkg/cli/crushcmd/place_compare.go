package crushcmd

import (
	"bufio"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/mapinput"
	"zeph/pkg/cli/render"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
)

func placeCompareCommand(a *app.App) *cobra.Command {
	var path, rule string
	trial := placement.Trial{Copies: 3, Inputs: 20_000}
	cmd := &cobra.Command{
		Use:   "compare [-i MAP]",
		Short: "Compare CRUSH with rendezvous, jump, ring and modulo hashing on the same devices",
		Args:  cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if trial.Copies < 1 || trial.Copies > 100 || trial.Inputs < 1 || trial.Inputs > 10_000_000 {
				return cmdline.Usagef(cmd, "--num-rep must be 1 to 100, --inputs 1 to 10000000")
			}
			for _, name := range trial.Only {
				if known := placement.AlgorithmNames(); !slices.Contains(known, name) {
					return cmdline.Usagef(cmd, "unknown algorithm %q: expected some of: %s", name, strings.Join(known, ", "))
				}
			}
			m, err := mapinput.ReadInput(a, cmd, path)
			if err != nil {
				return err
			}
			r, err := chooseRule(m, rule)
			if err != nil {
				return err
			}
			trial.Map, trial.Rule = m, r.ID
			scores, err := trial.Run(cmd.Context().Err)
			if err != nil {
				return err
			}
			return a.Print(comparisonResult{Rule: r.Name, Copies: trial.Copies, Inputs: trial.Inputs, Scores: scores})
		},
	}
	mapinput.AddInputFlag(cmd, &path)
	cmd.Flags().StringVar(&rule, "rule", "", "name or id of the `RULE` for CRUSH (default the first)")
	cmd.Flags().IntVar(&trial.Copies, "num-rep", trial.Copies, "number of `REPLICAS` of each input")
	cmd.Flags().Uint32Var(&trial.Inputs, "inputs", trial.Inputs, "`number` of inputs to place")
	cmd.Flags().StringSliceVar(&trial.Only, "algos", nil, "compare only these `ALGORITHMS`, separated by commas")
	return cmd
}

// chooseRule returns the rule with the given name or id, or the map's first rule if rule is "".
func chooseRule(m *crush.Map, rule string) (*crush.Rule, error) {
	if rule == "" && len(m.Rules) > 0 {
		return &m.Rules[0], nil
	}
	return findRule(m, rule)
}

type comparisonResult struct {
	Rule   string            `json:"rule"`
	Copies int               `json:"copies"`
	Inputs uint32            `json:"inputs"`
	Scores []placement.Score `json:"scores"`
}

func (r comparisonResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%s, %s each; CRUSH uses rule %s, the others have no failure domains\n\n",
		render.Plural(int(r.Inputs), "input"), render.CountOf(uint64(r.Copies), "copy", "copies"), r.Rule)
	var t render.Table
	t.Column("ALGORITHM", true)
	for _, head := range []string{"SPREAD", "FULLEST", "DOMAIN SHARED", "ADD MOVES", "LEAST", "REMOVE MOVES", "LEAST"} {
		t.Column(head, false)
	}
	for _, s := range r.Scores {
		t.Row(s.Algorithm,
			fmt.Sprintf("%.1f %%", 100*s.Spread),
			fmt.Sprintf("%.2f", s.Most),
			fmt.Sprintf("%.1f %%", 100*s.Shared),
			fmt.Sprint(s.Add.Moved), fmt.Sprint(s.Add.Least),
			fmt.Sprint(s.Remove.Moved), fmt.Sprint(s.Remove.Least))
	}
	t.Write(w)
	for _, s := range r.Scores {
		if s.Short > 0 {
			fmt.Fprintf(w, "\n%s finds fewer than %d for %.1f %% of the inputs", s.Algorithm, r.Copies, 100*s.Short)
		}
	}
	w.WriteString("\nspread: standard deviation of the devices' load, relative to their fair share; fullest: highest load, relative to the fair share\n")
	w.WriteString("add: a device is added next to the first one; remove: the middle device is removed; both count the copies that move, followed by the minimum possible\n")
}

package crushcmd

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
	"zeph/internal/sim/placer"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
)

// comparison holds the flags of "zeph place compare".
type comparison struct {
	trial                       placement.Trial
	path, rule, domain, program string
	topology                    placer.Topology
	only, more                  []string
}

func placeCompareCommand(a *app.App) *cobra.Command {
	c := comparison{trial: placement.Trial{Copies: 3, Inputs: 20_000}}
	cmd := &cobra.Command{
		Use:   "compare [-i MAP | --topology SHAPE]",
		Short: "Compare CRUSH with other placement algorithms, or your own, on the same devices",
		Long: "Compare the balance, data movement, copysets and failure domain violations of CRUSH, rendezvous,\n" +
			"jump, ring and modulo hashing, and of any algorithms that you add.\n\n" + placer.ProgramHelp,
		Example: "  zeph place compare --topology racks=5,hosts=4,osds=5 --failure-domain rack --algo copyset:10\n" +
			"  zeph place compare -i crush.txt --algos crush --program 'python3 place.py'",
		Args: cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := c.check(cmd); err != nil {
				return err
			}
			r, err := c.readMap(a, cmd)
			if err != nil {
				return err
			}
			scores, err := c.run(cmd.Context(), a)
			if err != nil {
				return err
			}
			return a.Print(comparisonResult{Rule: r.Name, Copies: c.trial.Copies, Inputs: c.trial.Inputs, Scores: scores})
		},
	}
	mapinput.AddInputFlag(cmd, &c.path)
	cmd.Flags().Var(&c.topology, "topology", placer.TopologyHelp)
	cmd.Flags().StringVar(&c.domain, "failure-domain", "", "with --topology, the `TYPE` that should hold at most one replica: osd, host or rack (default host)")
	cmd.Flags().StringVar(&c.rule, "rule", "", "name or id of the `RULE` for CRUSH (default the first)")
	cmd.Flags().IntVar(&c.trial.Copies, "num-rep", c.trial.Copies, "number of `REPLICAS` of each input")
	cmd.Flags().Uint32Var(&c.trial.Inputs, "inputs", c.trial.Inputs, "`number` of inputs to place")
	cmd.Flags().StringSliceVar(&c.only, "algos", nil, "compare only these `ALGORITHMS`, separated by commas: "+placer.Names()+", where S is the scatter width")
	cmd.Flags().StringSliceVar(&c.more, "algo", nil, "also compare this `ALGORITHM`; repeatable")
	cmd.Flags().StringVar(&c.program, "program", "", "also compare the placement that this `COMMAND` computes")
	return cmd
}

func (c *comparison) check(cmd *cobra.Command) error {
	given := cmd.Flags().Changed
	switch {
	case c.trial.Copies < 1 || c.trial.Copies > 100 || c.trial.Inputs < 1 || c.trial.Inputs > 10_000_000:
		return cmdline.Usagef(cmd, "--num-rep must be 1 to 100, --inputs 1 to 10000000")
	case c.topology.IsSet() && given("input"):
		return cmdline.Usagef(cmd, "--input and --topology both describe the cluster: use only one")
	case !c.topology.IsSet() && given("failure-domain"):
		return cmdline.Usagef(cmd, "--failure-domain needs --topology; in a CRUSH map, --rule decides it")
	case given("program") && strings.TrimSpace(c.program) == "":
		return cmdline.Usagef(cmd, "--program is empty")
	}
	for _, name := range slices.Concat(c.only, c.more) {
		if err := placer.Check(name); err != nil {
			return cmdline.Usagef(cmd, "%v", err)
		}
	}
	return nil
}

// readMap sets the trial's map and rule, and returns the rule.
func (c *comparison) readMap(a *app.App, cmd *cobra.Command) (r *crush.Rule, err error) {
	if c.topology.IsSet() {
		domain, err := c.topology.Domain(c.domain, c.trial.Copies)
		if err != nil {
			return nil, cmdline.Usagef(cmd, "%v", err)
		}
		c.trial.Map = c.topology.Map(domain, crush.Replicated)
	} else if c.trial.Map, err = mapinput.ReadInput(a, cmd, c.path); err != nil {
		return nil, err
	}
	if r, err = chooseRule(c.trial.Map, c.rule); err == nil {
		c.trial.Rule = r.ID
	}
	return r, err
}

// run scores the algorithms of package placement, and then each of the others in a trial of its own.
func (c *comparison) run(ctx context.Context, a *app.App) (scores []placement.Score, err error) {
	standard, t := placement.AlgorithmNames(), c.trial
	if len(c.only) == 0 {
		c.only = standard
	}
	t.Only = slices.Concat(c.only, c.more)
	if scores, err = t.Run(ctx.Err); err != nil {
		return nil, err
	}
	names := t.Only
	if c.program != "" {
		names = append(names, placer.ProgramName)
	}
	for i, name := range names {
		if slices.Contains(standard, name) || slices.Contains(names[:i], name) {
			continue
		}
		t.Only, t.Own = []string{name}, func(m *crush.Map, nodes []placement.Node) (placement.Algorithm, error) {
			if name == placer.ProgramName {
				return placer.Program{Command: c.program, Replicas: t.Copies, Inputs: t.Inputs, Stderr: a.Stderr}.Run(ctx, m, nodes)
			}
			return placer.New(name, m, t.Rule, nodes, t.Copies)
		}
		own, err := t.Run(ctx.Err)
		if err != nil {
			return nil, err
		}
		scores = append(scores, own...)
	}
	return scores, nil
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
	fmt.Fprintf(w, "%s, %s each; CRUSH uses rule %s; rendezvous, jump, ring and modulo have no failure domains\n\n",
		render.Plural(int(r.Inputs), "input"), render.CountOf(uint64(r.Copies), "copy", "copies"), r.Rule)
	var t render.Table
	t.Column("ALGORITHM", true)
	for _, head := range []string{"SPREAD", "FULLEST", "DOMAIN SHARED", "ADD MOVES", "LEAST", "REMOVE MOVES", "LEAST", "COPYSETS"} {
		t.Column(head, false)
	}
	for _, s := range r.Scores {
		t.Row(s.Algorithm,
			fmt.Sprintf("%.1f %%", 100*s.Spread),
			fmt.Sprintf("%.2f", s.Most),
			fmt.Sprintf("%.1f %%", 100*s.Shared),
			fmt.Sprint(s.Add.Moved), fmt.Sprint(s.Add.Least),
			fmt.Sprint(s.Remove.Moved), fmt.Sprint(s.Remove.Least), fmt.Sprint(s.Copysets))
	}
	t.Write(w)
	for _, s := range r.Scores {
		if s.Short > 0 {
			fmt.Fprintf(w, "\n%s finds fewer than %d for %.1f %% of the inputs", s.Algorithm, r.Copies, 100*s.Short)
		}
	}
	w.WriteString("\nspread: standard deviation of the devices' load, relative to their fair share; fullest: highest load, relative to the fair share\n")
	w.WriteString("add: a device is added next to the first one; remove: the middle device is removed; both count the copies that move\n")
	w.WriteString("least: that device's fair share, which an even placement must move; " +
		"fewer moves mean that it holds less than its share\n")
	w.WriteString("copysets: distinct sets of devices that hold an input; the fewer, the less likely it is that simultaneous failures lose data\n")
}

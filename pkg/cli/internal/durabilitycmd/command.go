package durabilitycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/placer"
	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/internal/durability"
	"zeph/pkg/cli/mapinput"
	"zeph/pkg/cli/render"
	"zeph/pkg/cli/whatif"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Command returns "zeph durability". translate is as for whatif.Command.
func Command(a *app.App, translate func(words []string) []string) *cobra.Command {
	r := &run{a: a}
	cmd := &cobra.Command{
		Use:   "durability",
		Short: "Estimate how likely each pool is to lose data",
		Long: `Estimate the probability that a pool loses any data within a year, from its real placement and the
time that the hardware needs to rebuild. The command evaluates the running cluster, the maps in
--osdmap and --crush, or a generated --topology. Only disks fail, unless flags add other causes.

` + placer.ProgramHelp,
		Example: `  zeph durability --host-afr 1% --sector-errors 0.1
  zeph durability --osdmap report.json
  zeph durability --change 'pool set demo size 2'
  zeph durability --topology racks=5,hosts=4,osds=5 --pool 3 --pool 4+2 --pool 8+3 --out report
  zeph durability --topology hosts=5000 --outage 1% --algo random --algo copyset:10`,
		Args: cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := r.check(cmd); err != nil {
				return err
			}
			if r.change != "" {
				r.change = whatif.PlanOf([]string{r.change}, translate)
			}
			return r.run(cmd)
		},
	}
	r.add(cmd)
	// This hides the global flag, which has no CSV.
	r.VarP(&r.format, "output", "o", "output `FORMAT`: "+strings.Join(render.FormatNames, ", ")+", csv")
	r.format.Format = &a.Output
	return cmd
}

// format is the value of -o.
type format struct {
	*render.Format
	isCSV bool
}

func (f *format) String() string { return "table" }

func (f *format) Set(name string) error {
	if f.isCSV = name == "csv"; f.isCSV {
		return nil
	}
	if err := f.Format.Set(name); err != nil {
		return fmt.Errorf("%w, csv", err)
	}
	return nil
}

// run is one execution of the command.
type run struct {
	flags
	a        *app.App
	format   format
	variants []*variant
	result   result
}

func (r *run) run(cmd *cobra.Command) error {
	if err := checkReportDir(r.out); err != nil {
		return err
	}
	sources, err := r.sources(r.a, cmd)
	if err != nil {
		return err
	}
	if err := r.plan(sources); err != nil {
		return err
	}
	defer r.progress("")
	for _, v := range r.variants {
		if err := r.evaluate(cmd.Context(), v); err != nil {
			return err
		}
	}
	if r.change != "" && !r.topology.IsSet() { // put each pool's before and after next to each other
		first := func(p *poolResult) int {
			return slices.IndexFunc(r.variants[0].rows, func(q *poolResult) bool { return q.Name == p.Name })
		}
		slices.SortStableFunc(r.result.Pools, func(p, q *poolResult) int { return first(p) - first(q) })
	}
	warnings := r.describe(sources[0], r.variants[0].cluster)
	if r.out != "" {
		if err := r.writeReport(cmd.Context()); err != nil {
			return err
		}
	}
	r.progress("")
	for _, w := range warnings {
		r.a.Warn("%s", w)
	}
	if r.format.isCSV {
		for _, p := range r.result.Skipped {
			r.a.Warn("pool %s: %s", render.OneLine(p.Name), render.OneLine(p.Reason))
		}
		return r.a.WriteFile("-", r.result.csv())
	}
	return r.a.Print(&r.result)
}

// plan lists the variants to evaluate, and the pools that have to be left out.
func (r *run) plan(sources []*source) error {
	algos := slices.Clone(r.algos)
	if r.program != "" {
		algos = append(algos, placer.ProgramName)
	}
	if len(algos) == 0 {
		algos = []string{""}
	}
	for _, s := range sources {
		if err := r.selectPools(s); err != nil {
			return err
		}
		states := []variant{{source: s, m: s.m}}
		if r.change != "" {
			after, err := placement.Imagine(s.m, r.change)
			if err != nil {
				return err
			}
			states = []variant{{source: s, m: s.m, state: "before"}, {source: s, m: after, state: "after"}}
		}
		for _, algo := range algos {
			for _, v := range states {
				v.algo = algo
				r.variants = append(r.variants, &v)
			}
		}
	}
	return nil
}

// selectPools resolves --pool for a real cluster, and makes sure that at least one pool will have a result.
func (r *run) selectPools(s *source) error {
	if r.topology.IsSet() {
		return nil
	}
	for i, name := range r.pools {
		pool, err := mapinput.FindPool(s.m, name)
		if err != nil {
			return cmdline.WithAdvice(err, "%s; to try a pool such as 4+2, add --topology", cmdline.Advice(err))
		}
		r.pools[i] = pool.Name
	}
	var reasons []error
	for pool := range s.m.Pools() {
		if err := s.skipped[pool.ID]; r.shows(pool.Name) && err != nil {
			r.result.Skipped = append(r.result.Skipped, skippedPool{pool.Name, err.Error()})
			reasons = append(reasons, fmt.Errorf("pool %s: %w", pool.Name, err))
		}
	}
	for pool := range s.m.Pools() {
		if r.shows(pool.Name) && s.skipped[pool.ID] == nil {
			return nil
		}
	}
	if len(reasons) == 0 {
		return cmdline.WithAdvice(errors.New("the cluster has no pools"), "create one, or generate a cluster: zeph durability --topology hosts=10,osds=4")
	}
	return errors.Join(reasons...)
}

func (r *run) shows(pool string) bool { return len(r.pools) == 0 || slices.Contains(r.pools, pool) }

// evaluate builds a variant, and adds its pools to the result.
func (r *run) evaluate(ctx context.Context, v *variant) error {
	r.progress("placing PGs")
	if err := v.build(ctx, r.a.Stderr); err != nil {
		return err
	}
	o := durability.Options{Seed: r.seed, Precision: r.precision}
	if r.outage > 0 {
		o.Outages = []float64{r.outage}
	}
	return r.eachResult(ctx, v, r.risks, o, func(row *poolResult, res durability.Result) {
		row.fill(res)
		r.result.Pools = append(r.result.Pools, row)
	})
}

// eachResult evaluates the pools of a variant that the user wants to see.
func (r *run) eachResult(ctx context.Context, v *variant, risks durability.Risks, o durability.Options, use func(*poolResult, durability.Result)) error {
	o.Wanted = func(pool int) bool {
		r.progress("sampling pool " + render.OneLine(v.rows[pool].Name))
		return r.shows(v.rows[pool].Name)
	}
	results, err := durability.Evaluate(ctx, v.cluster, risks, o)
	for i, res := range results {
		if r.shows(v.rows[i].Name) {
			use(v.rows[i], res)
		}
	}
	return err
}

// describe fills in what the result says about the cluster and the assumptions, and returns warnings about them.
func (r *run) describe(s *source, c *durability.Cluster) (warnings []string) {
	osds := 0
	for _, o := range c.OSDs {
		if o.Host >= 0 {
			osds++
		}
	}
	r.result.Cluster = fmt.Sprintf("%s: %s on %s", s.title, render.Plural(osds, "OSD"), render.Plural(c.Hosts(), "host"))
	if c.Racks() > 0 {
		r.result.Cluster += " in " + render.Plural(c.Racks(), "rack")
	}
	r.result.Change = r.change
	r.result.Assumptions, warnings = r.assumptions(s, c)
	if held := s.m.Flags() & (osdmap.FlagNoRecover | osdmap.FlagNoBackfill); held != 0 {
		warnings = append(warnings, fmt.Sprintf("the results assume that the cluster rebuilds, but %v is set", held))
	}
	return warnings
}

// progress replaces the status line on a terminal.
func (r *run) progress(text string) {
	if render.IsTerminal(r.a.Stderr) {
		fmt.Fprintf(r.a.Stderr, "\r\x1b[K%s", text)
	}
}

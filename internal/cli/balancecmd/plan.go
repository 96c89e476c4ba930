package balancecmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/core/balance"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

func optimizeCommand(a *app.App) *cobra.Command {
	f := new(planFlags)
	cmd := f.command(a, "optimize", "Print a plan of upmaps that brings every OSD close to its share of the data", balance.Optimize)
	cmd.Long = "Print a plan of upmaps that brings every OSD close to its share of the bytes. The plan is a shell script: each\n" +
		"line moves one replica and says why, and the last lines say what the plan achieves and why it stops. You can run\n" +
		"only its first lines, because every prefix of a plan is an improvement."
	cmd.Example = "  zeph balancer optimize\n  zeph balancer optimize --execute\n" +
		"  zeph balancer optimize --osdmap report.json --pg-dump pgs.json > plan.sh    for a Ceph cluster\n" +
		"  zeph balancer optimize --max-bytes 500G --skip-pool scratch"
	f.addTolerance(cmd)
	cmd.Flags().StringVar(&f.maxBytes, "max-bytes", "", "stop before more than this `SIZE` would move, such as 500G (default no limit)")
	cmd.Flags().StringVar(&f.mode, "mode", "", "`MODE`: upmap, or upmap-read to also balance the primaries (default the cluster's mode, or upmap)")
	return cmd
}

func holdCommand(a *app.App) *cobra.Command {
	cmd := new(planFlags).command(a, "hold", "Print a plan of upmaps that keeps remapped PGs where their data is", balance.Hold)
	cmd.Long = "Print a plan of upmaps that maps each remapped PG to the OSDs that have its data, as far as its rule allows.\n" +
		"To add hosts with the least movement: set the flag norebalance, add them, apply the plan of hold, unset the flag,\n" +
		"and apply the plan of optimize."
	cmd.Example = "  zeph balancer hold --execute\n  ceph report | zeph balancer hold --osdmap - > plan.sh"
	return cmd
}

// planFlags are the flags of the commands that compute a plan.
type planFlags struct {
	inputFlags
	tolerance, maxBytes, mode string
	maxMoves                  int
	pools, skipPools          []string
}

func (f *planFlags) command(a *app.App, verb, short string, planner func(balance.Input, balance.Options) *balance.Plan) *cobra.Command {
	var execute, yes bool
	cmd := cmdline.Verb(verb, short, cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		if err := checkExecute(cmd); execute && err != nil {
			return err
		}
		r, err := f.plan(a, cmd, planner)
		switch {
		case err != nil:
			return err
		case execute:
			return r.execute(a, cmd, yes)
		}
		return a.Print(r)
	})
	cmd.Flags().BoolVar(&execute, "execute", false, "apply the plan to the running cluster")
	if verb == "optimize" {
		addYes(cmd, &yes)
	}
	cmd.Flags().IntVar(&f.maxMoves, "max-moves", 0, "stop after this `number` of moves (default no limit)")
	f.addPools(a, cmd)
	return f.add(cmd)
}

func (f *planFlags) addTolerance(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.tolerance, "tolerance", "", "how far above its share an OSD may stay, in `PERCENT` (default balancer_tolerance, or 1%)")
}

func (f *planFlags) addPools(a *app.App, cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.pools, "pool", nil, "move only PGs of this `POOL`; may be repeated")
	cmd.Flags().StringArrayVar(&f.skipPools, "skip-pool", nil, "move no PGs of this `POOL`; may be repeated")
	for _, name := range []string{"pool", "skip-pool"} {
		a.CompleteFlag(cmd, name, mapinput.CompletePoolsOf(a, &f.maps))
	}
}

// plan reads the cluster and computes a plan.
func (f *planFlags) plan(a *app.App, cmd *cobra.Command, planner func(balance.Input, balance.Options) *balance.Plan) (*planResult, error) {
	opt, err := f.options(cmd)
	if err != nil {
		return nil, err
	}
	s, err := f.read(a, cmd)
	if err != nil {
		return nil, err
	}
	if opt.MaxBytes > 0 && s.Bytes == nil {
		return nil, cmdline.WithAdvice(cmdline.Usagef(cmd, "--max-bytes needs the sizes of PGs"), sizesAdvice)
	}
	if opt.SkipPools, err = f.skipped(s); err != nil {
		return nil, err
	}
	if s.averaged && cmd.Name() != "hold" {
		a.Warn("the report has only the sizes of pools, so the sizes of PGs are estimates; for exact ones, add --pg-dump")
	}
	opt.ForCeph = s.ceph
	if b := s.balancer; b != nil && f.tolerance == "" {
		opt.Tolerance = osdmap.Ratio(b.Tolerance)
	}
	if b := s.balancer; b != nil && cmd.Flags().Lookup("mode") != nil && f.mode == "" {
		opt.Primaries = b.Mode == "upmap-read"
	}
	plan, err := compute(cmd.Context(), func() *balance.Plan { return planner(s.Input, opt) })
	return &planResult{snapshot: s, plan: plan, opt: opt, hold: cmd.Name() == "hold"}, err
}

const sizesAdvice = "add --pg-dump FILE with the output of \"ceph pg dump -f json\", or --bytes POOL=SIZE"

func (f *planFlags) options(cmd *cobra.Command) (opt balance.Options, err error) {
	opt.MaxMoves, opt.Primaries, opt.Tolerance = f.maxMoves, f.mode == "upmap-read", balance.DefaultTolerance
	given := cmd.Flags().Changed
	if given("max-moves") && f.maxMoves < 1 {
		return opt, cmdline.Usagef(cmd, "--max-moves %d: expected at least 1", f.maxMoves)
	}
	if given("mode") && !opt.Primaries && f.mode != "upmap" {
		return opt, cmdline.Usagef(cmd, "--mode %q: expected upmap or upmap-read", f.mode)
	}
	if given("max-bytes") {
		if opt.MaxBytes, err = units.ParseSize(f.maxBytes); err != nil || opt.MaxBytes == 0 {
			return opt, cmdline.Usagef(cmd, "--max-bytes %q: expected a size above 0, such as 500G", f.maxBytes)
		}
	}
	if given("tolerance") {
		if err := units.CheckShare(f.tolerance); err != nil {
			return opt, cmdline.Usagef(cmd, "--tolerance %w", err)
		}
		percent, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(f.tolerance, "%")), 64)
		if err != nil || !(percent >= 0.01 && percent <= 100) {
			return opt, cmdline.Usagef(cmd, "--tolerance %q: expected a percentage from 0.01%% to 100%%", f.tolerance)
		}
		opt.Tolerance = osdmap.Ratio(math.Round(percent * float64(osdmap.Whole/100)))
	}
	return opt, nil
}

// skipped returns the pools that a plan must not move: those that the flags exclude, and those of unknown size.
func (f *planFlags) skipped(s *snapshot) ([]osdmap.PoolID, error) {
	m := s.Table.Map()
	only, err1 := findPools(m, "--pool", f.pools)
	skip, err2 := findPools(m, "--skip-pool", f.skipPools)
	for p := range m.Pools() {
		if (len(only) > 0 && !slices.Contains(only, p.ID)) || slices.Contains(s.unknown, p.Name) {
			skip = append(skip, p.ID)
		}
	}
	return skip, cmp.Or(err1, err2)
}

func findPools(m *osdmap.Map, flag string, names []string) ([]osdmap.PoolID, error) {
	var ids []osdmap.PoolID
	for _, name := range names {
		p, err := mapinput.FindPool(m, name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
		ids = append(ids, p.ID)
	}
	return ids, nil
}

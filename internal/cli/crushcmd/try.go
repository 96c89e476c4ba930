package crushcmd

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/pkg/crush"
)

// tryFlags holds the flags of "zeph crush test", whose names and defaults match "crushtool --test".
type tryFlags struct {
	input            string
	rule             string
	minRule, maxRule int
	numRep           int
	minRep, maxRep   int
	x, minX, maxX    int64
	pool             int64
	weightSet        int64
	weights          []string
	show             tryShow
}

func crushTryCommand(a *app.App) *cobra.Command {
	f := new(tryFlags)
	cmd := &cobra.Command{
		Use:   "test [-i MAP]",
		Short: "Map a range of inputs with a CRUSH map's rules, like crushtool --test",
		Long: `Map a range of inputs with the rules of the cluster's CRUSH map, or of a map in a file, and show the
mappings or how evenly they are distributed.

Flags and output match "crushtool --test". The OSDs of a mapping are listed in order, and an empty
slot is shown as 2147483647, or as null in JSON. As in crushtool, an OSD's expected number of
mappings depends only on its reweight; for shares by CRUSH weight, use "zeph crush tree".`,
		Example: "  zeph crush test -i map.txt --rule 0 --num-rep 3 --show-statistics\n" +
			"  zeph crush test -i map.txt --num-rep 3 --weight 3 0 --weight 17 0.5 --show-utilization",
		Args: cobra.ArbitraryArgs, // deviceWeights consumes the positional arguments as --weight values
		RunE: func(cmd *cobra.Command, args []string) error { return try(a, cmd, f, args) },
	}
	mapinput.AddInputFlag(cmd, &f.input)
	flags := cmd.Flags()
	flags.StringVar(&f.rule, "rule", "", "test only this `RULE`, by name or id (default all)")
	flags.IntVar(&f.minRule, "min-rule", 0, "lowest rule `ID` to test")
	flags.IntVar(&f.maxRule, "max-rule", 0, "highest rule `ID` to test")
	flags.IntVar(&f.numRep, "num-rep", 0, "number of `REPLICAS` (default every count that the rule allows)")
	flags.IntVar(&f.minRep, "min-rep", 0, "lowest number of `REPLICAS`")
	flags.IntVar(&f.maxRep, "max-rep", 0, "highest number of `REPLICAS`")
	flags.Int64Var(&f.x, "x", 0, "map only this `INPUT`")
	flags.Int64Var(&f.minX, "min-x", 0, "first `INPUT` to map")
	flags.Int64Var(&f.maxX, "max-x", 1023, "last `INPUT` to map")
	flags.Int64Var(&f.pool, "pool-id", -1, "hash each input with this pool `ID`; -1 for none")
	flags.Int64Var(&f.weightSet, "weight-set", 0, "`ID` of the weight set to use instead of the default one")
	flags.StringArrayVarP(&f.weights, "weight", "w", nil, "reweight of an `OSD`, from 0 (out) to 1 (in): --weight OSD W; may be repeated")
	f.show.addFlags(cmd)
	cmd.MarkFlagsMutuallyExclusive("rule", "min-rule")
	cmd.MarkFlagsMutuallyExclusive("num-rep", "min-rep")
	cmd.MarkFlagsMutuallyExclusive("x", "min-x")
	cmd.MarkFlagsMutuallyExclusive("x", "max-x")
	// Require each min flag together with its max flag, because crushtool ignores either one on its own.
	for _, ends := range []string{"rule", "rep"} {
		cmd.MarkFlagsRequiredTogether("min-"+ends, "max-"+ends)
	}
	return cmd
}

// tryShow selects what is printed.
type tryShow struct {
	mappings, badMappings       bool
	statistics                  bool
	utilization, utilizationAll bool
}

func (s *tryShow) addFlags(cmd *cobra.Command) {
	for _, f := range []struct {
		name  string
		on    *bool
		usage string
	}{
		{"show-mappings", &s.mappings, "show each mapping"},
		{"show-bad-mappings", &s.badMappings, "show the mappings with too few OSDs"},
		{"show-statistics", &s.statistics, "show the number of mappings of each size"},
		{"show-utilization", &s.utilization, "show each OSD's actual and expected number of mappings (the default)"},
		{"show-utilization-all", &s.utilizationAll, "like --show-utilization, but include OSDs without mappings"},
	} {
		cmd.Flags().BoolVar(f.on, f.name, false, f.usage)
	}
}

// counts reports whether to print the number of mappings for each result size. This is enabled by the statistics flag
// or by either utilization flag.
func (s *tryShow) counts() bool { return s.statistics || s.utilization || s.utilizationAll }

func try(a *app.App, cmd *cobra.Command, f *tryFlags, args []string) error {
	if f.show == (tryShow{}) {
		f.show.utilization = true
	}
	weights, err := deviceWeights(f.weights, args)
	if err == nil {
		err = f.checkRanges(cmd.Flags().Changed)
	}
	if err != nil {
		return cmdline.Usagef(cmd, "%w", err)
	}
	m, err := mapinput.ReadInput(a, cmd, f.input)
	if err != nil {
		return err
	}
	plan, err := f.plan(m, cmd.Flags().Changed)
	if err != nil {
		return localfile.Error(f.input, err)
	}
	if plan.reweight, err = reweights(a, m, weights); err != nil {
		return cmdline.Usagef(cmd, "--weight: %w", err)
	}
	if f.pool >= 0 && f.weightSet != f.pool && hasWeightSet(m, f.pool) {
		a.Warn("pool %d has its own weight set, which is ignored, as in crushtool; "+
			"for the cluster's mappings add --weight-set %d", f.pool, f.pool)
	}
	if plan.totalWeight() == 0 {
		a.Warn("all OSDs have weight 0: there is nothing to test")
	}
	return runTry(cmd.Context(), a, m, plan)
}

// checkRanges validates the numeric flags and converts --x and --num-rep to ranges.
func (f *tryFlags) checkRanges(given func(flag string) bool) error {
	if given("x") {
		f.minX, f.maxX = f.x, f.x
	}
	if given("num-rep") {
		f.minRep, f.maxRep = f.numRep, f.numRep
	}
	const maxCopies = crush.MaxDeviceID + 1
	switch {
	case f.minX < 0 || f.maxX > math.MaxInt32 || f.minX > f.maxX:
		return fmt.Errorf("inputs %d to %d: expected a range within 0 to %d", f.minX, f.maxX, math.MaxInt32)
	case f.minRep < 0 || f.maxRep > maxCopies || f.minRep > f.maxRep:
		return fmt.Errorf("%d to %d copies: expected a range within 0 to %d", f.minRep, f.maxRep, maxCopies)
	case f.minRule < 0 || f.minRule > f.maxRule:
		return fmt.Errorf("rules %d to %d: expected a range from 0", f.minRule, f.maxRule)
	}
	return nil
}

// plan returns the tests to run on a map.
func (f *tryFlags) plan(m *crush.Map, given func(flag string) bool) (*tryPlan, error) {
	p := &tryPlan{show: f.show, minX: f.minX, maxX: f.maxX, pool: f.pool, weightSet: f.weightSet}
	if given("weight-set") && !hasWeightSet(m, f.weightSet) {
		return nil, fmt.Errorf("weight set %d: not in the map", f.weightSet)
	}
	if given("rule") {
		r, err := findRule(m, f.rule)
		if err != nil {
			return nil, err
		}
		p.rules = []tryRule{{id: r.ID, rule: r}}
	} else {
		p.rules = rulesBetween(m, f.minRule, f.maxRule, given("max-rule"))
	}
	for i := range p.rules {
		r := &p.rules[i]
		r.minRep, r.maxRep = f.minRep, f.maxRep
		if given("num-rep") || given("max-rep") || r.rule == nil {
			continue
		}
		r.minRep, r.maxRep = r.rule.MinSize, r.rule.MaxSize
	}
	return p, nil
}

// rulesBetween returns an entry for each rule id in [first, last], including ids that have no rule, but stops at the
// map's highest rule id. If bounded is false, last is ignored.
func rulesBetween(m *crush.Map, first, last int, bounded bool) []tryRule {
	end := -1
	if n := len(m.Rules); n > 0 {
		end = int(m.Rules[n-1].ID)
	}
	if bounded {
		end = min(end, last)
	}
	var rules []tryRule
	for id := first; id <= end; id++ {
		r, _ := m.Rule(crush.RuleID(id))
		rules = append(rules, tryRule{id: crush.RuleID(id), rule: r})
	}
	return rules
}

func hasWeightSet(m *crush.Map, id int64) bool {
	return slices.ContainsFunc(m.ChooseArgs, func(set crush.ChooseArgs) bool { return set.ID == id })
}

// deviceWeight is the value of one --weight.
type deviceWeight struct {
	name   string // an OSD or a bucket
	weight crush.Weight
}

// deviceWeights parses the values of --weight. The form "--weight 3=0.5" gives the device and its weight in one value.
// In crushtool's form, "--weight 3 0.5", pflag takes only the device (3) as the flag's value and leaves the weight
// (0.5) as a positional argument. The command has no other positional arguments, so each device that still needs a
// weight takes the next one from args.
func deviceWeights(values, args []string) ([]deviceWeight, error) {
	var all []deviceWeight
	for _, value := range values {
		device, weight, both := strings.Cut(value, "=")
		if _, err := cmdline.OSDNumber(device); err != nil && crushWeight(weight) != nil {
			device, both = value, false // The value is TYPE=NAME, as in host=h1, rather than DEVICE=WEIGHT.
		}
		if !both {
			if len(args) == 0 {
				return nil, fmt.Errorf("--weight %s: expected an OSD and a weight, as in --weight 3 0.5", value)
			}
			weight, args = args[0], args[1:]
		}
		id, err := strconv.ParseUint(strings.TrimPrefix(device, "osd."), 10, 31)
		if (err == nil && id > crush.MaxDeviceID) || errors.Is(err, strconv.ErrRange) {
			return nil, fmt.Errorf("--weight %s %s: the OSD must be 0 to %d", device, weight, crush.MaxDeviceID)
		}
		w, err := strconv.ParseFloat(weight, 32) // parse as float32 to match crushtool's rounding
		if err != nil || !(w >= 0 && w <= 1) {
			return nil, fmt.Errorf("--weight %s %s: the weight must be 0 (out) to 1 (in)", device, weight)
		}
		all = append(all, deviceWeight{device, crush.Weight(w * float64(crush.One))})
	}
	if len(args) > 0 {
		return nil, fmt.Errorf("unexpected argument %q", args[0])
	}
	return all, nil
}

// reweights returns each device's reweight: the requested value if there is one, and otherwise 1 for every device that
// is in a bucket.
func reweights(a *app.App, m *crush.Map, asked []deviceWeight) ([]crush.Weight, error) {
	weights := make([]crush.Weight, m.MaxDevices())
	for id, held := range m.Holds() {
		if held {
			weights[id] = crush.One
		}
	}
	for _, w := range asked {
		devices, err := m.SelectDevices(w.name)
		if err != nil {
			return nil, err
		}
		for _, id := range devices {
			if int(id) < len(weights) {
				weights[id] = w.weight
			} else {
				a.Warn("--weight %d: the map has no osd.%d", id, id)
			}
		}
	}
	return weights, nil
}

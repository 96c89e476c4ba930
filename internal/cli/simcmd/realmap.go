package simcmd

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cephcmd"
	"zeph/internal/cli/experiment"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/cli/simmap"
	"zeph/internal/cli/whatif"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

// mapFlags holds the flags that run a scenario on the map of a real cluster. They set the scenario's key map.
type mapFlags struct {
	keys    scenario.Map
	changes []string
}

// mapScenario is the scenario for a map that is given without one.
const mapScenario = `name: my-cluster
about: the given map, with 50 requests a second of 64 KiB each, of which 70 % are reads
workload: {size: 64KiB, reads: 70 %, arrivals: 50/s}
`

func (f *mapFlags) add(cmd *cobra.Command) {
	flags, k := cmd.Flags(), &f.keys
	flags.StringVar(&k.OSDMap, "osdmap", "",
		"simulate the cluster in this osdmap `FILE`, as for zeph whatif; then no scenario is needed")
	flags.StringVar(&k.Crush, "crush", "",
		"the CRUSH map `FILE` for --osdmap; not needed with the output of \"ceph report\"")
	flags.StringVar(&k.PGDump, "pg-dump", "", "`FILE` with the size of each PG of the map")
	flags.StringArrayVar(&k.Bytes, "bytes", nil,
		"amount of data in a pool of the map before replication, as `POOL=SIZE`")
	flags.StringArrayVar(&k.DataShards, "data-shards", nil,
		"number of data shards of an erasure pool of the map, as `POOL=K`")
	flags.StringArrayVar(&k.Pools, "pool", nil, "simulate only this `POOL` of the map; may be repeated")
	flags.BoolVar(&k.MarkUpIn, "mark-up-in", false, "assume that all OSDs of the map are up and in")
	flags.IntVar(&k.Scale, "scale", 0, "divide the map's data by this `number` (default: to about 8 objects per PG)")
	flags.Func("object-size", "`SIZE` of the map's objects (default: each pool's mean if it is known, or else 4MiB)",
		func(text string) error {
			size, err := units.ParseSize(text)
			if err == nil && (size == 0 || size > scenario.MaxPut) {
				return errors.New("expected 4KiB to 4MiB")
			}
			k.ObjectSize = int(size)
			return err
		})
	flags.StringArrayVar(&f.changes, "change", nil,
		"apply `CHANGES` to the map, as for zeph whatif, 10 s after the last step; repeated flags form one change")
}

// arguments returns the flags that were given, each with a leading space.
func (f *mapFlags) arguments() string {
	var b strings.Builder
	add := func(flag string, values ...string) {
		for _, value := range values {
			if value != "" {
				fmt.Fprintf(&b, " --%s %s", flag, render.Quoted(value))
			}
		}
	}
	k := &f.keys
	add("osdmap", k.OSDMap)
	add("crush", k.Crush)
	add("pg-dump", k.PGDump)
	add("bytes", k.Bytes...)
	add("data-shards", k.DataShards...)
	add("pool", k.Pools...)
	if k.MarkUpIn {
		b.WriteString(" --mark-up-in")
	}
	if k.ObjectSize != 0 {
		add("object-size", fmt.Sprint(k.ObjectSize))
	}
	if k.Scale != 0 {
		add("scale", fmt.Sprint(k.Scale))
	}
	add("change", strings.Join(f.changes, "; "))
	return b.String()
}

func (f *mapFlags) given() bool { return f.arguments() != "" }

// check rejects the values that would count as if the flag were absent. They usually come from an unset shell variable.
func (f *mapFlags) check(cmd *cobra.Command) error {
	for _, name := range []string{"osdmap", "crush", "pg-dump"} {
		if flag := cmd.Flags().Lookup(name); flag != nil && flag.Changed && flag.Value.String() == "" {
			return fmt.Errorf("--%s is empty", name)
		}
	}
	if f.changes != nil && strings.Trim(strings.Join(f.changes, ""), " ;") == "" {
		return errors.New("--change is empty")
	}
	if cmd.Flags().Changed("scale") && f.keys.Scale < 1 {
		return fmt.Errorf("--scale %d: expected at least 1", f.keys.Scale)
	}
	return nil
}

// scenarioText is like ScenarioText, with the flags applied. An empty name selects mapScenario. The caller must call
// cleanUp once it has read the files that the scenario names, even after an error.
func (f *mapFlags) scenarioText(a *app.App, name string) (_ string, text []byte, cleanUp func(), err error) {
	var copies string // a directory
	cleanUp = func() { _ = os.RemoveAll(copies) }
	if name == "" && f.given() {
		name, text = "my-cluster.yaml", []byte(mapScenario)
	} else if name, text, err = ScenarioText(a, name); err != nil || !f.given() {
		return name, text, cleanUp, err
	}
	keys := f.keys
	copied := make(map[string]string)
	for _, file := range []*string{&keys.OSDMap, &keys.Crush, &keys.PGDump} {
		given := *file
		if given == "" {
			continue
		}
		info, statErr := os.Stat(given)
		switch isStream := given == "-" || (statErr == nil && !info.Mode().IsRegular()); {
		case !isStream:
			*file, err = filepath.Abs(given) // in a scenario, it would be relative to the scenario
		case copied[given] != "":
			*file = copied[given]
		default:
			*file, err = copyStream(a, given, &copies, len(copied))
			copied[given] = *file
		}
		if err != nil {
			return "", nil, cleanUp, err
		}
	}
	change := ""
	if f.changes != nil {
		change = whatif.PlanOf([]string{strings.Join(f.changes, ";")}, cephcmd.ZephWords)
	}
	text, err = experiment.WithMap(text, &keys, change)
	return name, text, cleanUp, err
}

// copyStream saves stdin or a pipe, which can be read only once, as the nth file of a temporary directory. It creates
// the directory if dir is empty.
func copyStream(a *app.App, stream string, dir *string, n int) (string, error) {
	content, err := mapinput.ReadFile(a, stream)
	if err == nil && *dir == "" {
		*dir, err = os.MkdirTemp("", "zeph-map-")
	}
	if err != nil {
		return "", err
	}
	file := filepath.Join(*dir, fmt.Sprint("input-", n))
	return file, os.WriteFile(file, content, 0o600)
}

// clusterText describes the cluster of a scenario with a map.
func clusterText(s *scenario.Scenario) string {
	c, osds := s.Map.Cluster, 0
	for _, o := range c.OSDs {
		if o.Runs {
			osds++
		}
	}
	return fmt.Sprintf("OSDs %d on %s, PGs %d in %s", osds, render.Plural(len(c.Hosts), "host"), c.WhatIf.PGs,
		render.Plural(len(c.Pools), "pool"))
}

// writeMap prints what a run says about the cluster at full size, if it had a map.
func writeMap(w *bufio.Writer, m *sim.Measured) {
	for _, line := range simmap.Explain(m) {
		fmt.Fprintf(w, "%-11s %s\n", line.Label, line.Text)
	}
}

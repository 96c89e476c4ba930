package mapinput

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/run/runninglab"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Flags holds the flags of commands that need an osdmap and a CRUSH map to compute placements. Without files, these
// commands use the cluster's maps. The output of "zeph osd dump" and "ceph osd dump" does not include the CRUSH map,
// whereas "ceph report" includes both.
type Flags struct {
	osdmap, crush string
	markUpIn      bool
	source        string // contents of the osdmap file; a string rather than a []byte so that Flags stays comparable
}

// warnIfUnrelated warns if the osdmap and its CRUSH map appear to come from different clusters, that is, if more than a
// quarter of the OSDs marked in are missing from the CRUSH hierarchy.
func warnIfUnrelated(a *app.App, m *osdmap.Map) {
	in, missing := 0, 0
	held := m.Crush().Holds()
	for id := range m.OSDs() {
		if m.IsIn(id) {
			in++
			if int(id) >= len(held) || !held[id] {
				missing++
			}
		}
	}
	if 4*missing > in {
		a.Warn("%d of %d OSDs marked in are missing from the CRUSH map: are both files from the same cluster?", missing, in)
	}
}

// Add adds the flags to a command.
func (f *Flags) Add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.osdmap, "osdmap", "", "osdmap `FILE`: the output of \"zeph osd dump -o json\", \"ceph osd dump -f json\" or \"ceph report\"; - is stdin (default the cluster's map)")
	cmd.Flags().StringVar(&f.crush, "crush", "", "CRUSH map `FILE`: text, JSON (as from \"zeph crush dump\") or binary; - is stdin; not needed with the output of \"ceph report\"")
	cmd.Flags().BoolVar(&f.markUpIn, "mark-up-in", false, "assume that all OSDs are up and in")
}

// Given reports whether the user passed --osdmap or --crush, in which case no cluster is needed.
func (f *Flags) Given(cmd *cobra.Command) bool {
	return cmd.Flags().Changed("osdmap") || cmd.Flags().Changed("crush")
}

// ReadMaps reads the maps from the files that the flags name. Without such flags, it fetches them from the cluster.
func ReadMaps(a *app.App, cmd *cobra.Command, f *Flags) (*osdmap.Map, error) {
	var m *osdmap.Map
	var err error
	if f.Given(cmd) {
		m, err = readMapFiles(a, cmd, f)
	} else {
		m, err = clusterMap(a, cmd)
	}
	if err != nil {
		return nil, err
	}
	return f.Assume(m)
}

// Source returns the contents of the file from which ReadMaps read the osdmap, or nil. It is kept because the output of
// "ceph report" contains more than the maps, and stdin cannot be read twice.
func (f *Flags) Source() []byte { return []byte(f.source) }

// Assume returns m with its OSDs marked up and in if --mark-up-in is set, and m unchanged otherwise.
func (f *Flags) Assume(m *osdmap.Map) (*osdmap.Map, error) {
	if !f.markUpIn {
		return m, nil
	}
	return placement.AllUpIn(m)
}

func readMapFiles(a *app.App, cmd *cobra.Command, f *Flags) (*osdmap.Map, error) {
	for _, name := range []string{"osdmap", "crush"} {
		if err := refuseEmpty(cmd, name); err != nil {
			return nil, err
		}
	}
	m, source, err := readOSDMap(a, cmp.Or(f.osdmap, f.crush), cmp.Or(f.crush, f.osdmap))
	if errors.Is(err, errNotBoth) {
		if missing := cmdline.Require(cmd, "osdmap", "crush"); missing != nil {
			return nil, missing
		}
		err = localfile.Error(f.osdmap, err)
	}
	if err != nil {
		return nil, err
	}
	f.source = string(source)
	warnIfUnrelated(a, m)
	return m, nil
}

// refuseEmpty rejects an empty flag value, which usually comes from an unset shell variable. Without this check the
// command would silently behave as if no file had been given, for example by using the cluster's maps.
func refuseEmpty(cmd *cobra.Command, flag string) error {
	if f := cmd.Flags().Lookup(flag); f.Changed && f.Value.String() == "" {
		return cmdline.Usagef(cmd, "--%s is empty", flag)
	}
	return nil
}

// clusterMap returns the cluster's newest map.
func clusterMap(a *app.App, cmd *cobra.Command) (m *osdmap.Map, err error) {
	err = WithMapSource(a, cmd, func(ctx context.Context, c app.Commander) error {
		m, err = c.Map(ctx)
		return err
	})
	return m, err
}

// WithMapSource connects to the cluster, calls work, and disconnects. If there is no cluster, the returned error
// advises the user that maps can also be read from files.
func WithMapSource(a *app.App, cmd *cobra.Command, work func(context.Context, app.Commander) error) error {
	err := a.WithCluster(cmd, work)
	if errors.Is(err, runninglab.ErrNone) {
		err = cmdline.WithAdvice(err, "to start a lab: zeph lab up; to use map files: %s --help", cmd.CommandPath())
	}
	return err
}

// ReadInput reads the CRUSH map named by --input, or fetches the cluster's if the flag is not set.
func ReadInput(a *app.App, cmd *cobra.Command, path string) (*crush.Map, error) {
	if err := refuseEmpty(cmd, "input"); err != nil {
		return nil, err
	}
	if path != "" {
		return ReadCrush(a, path)
	}
	m, err := clusterMap(a, cmd)
	if err != nil {
		return nil, err
	}
	return m.Crush(), nil
}

// FindPool finds a pool by name or id.
func FindPool(m *osdmap.Map, pool string) (osdmap.Pool, error) {
	if p, ok := m.PoolNamed(pool); ok {
		return p, nil
	}
	if id, err := strconv.ParseInt(pool, 10, 64); err == nil {
		if p, ok := m.Pool(osdmap.PoolID(id)); ok {
			return p, nil
		}
	}
	var names []string
	for p := range m.Pools() {
		names = append(names, p.Name)
	}
	err := fmt.Errorf("pool %s: not in the osdmap", pool)
	if near := cmdline.Nearest(pool, names); near != "" {
		return osdmap.Pool{}, cmdline.WithAdvice(err, "did you mean: %s", near)
	}
	return osdmap.Pool{}, cmdline.WithAdvice(err, "pools in the osdmap: %q", names)
}

// AddInputFlag adds --input to a command that reads one CRUSH map.
func AddInputFlag(cmd *cobra.Command, path *string) {
	cmd.Flags().StringVarP(path, "input", "i", "", "CRUSH map `FILE`: text, JSON or binary; - is stdin (default the cluster's map)")
}

// CompletePoolsOf returns a shell completion function that offers the cluster's pool names, unless the flags select map
// files.
func CompletePoolsOf(a *app.App, maps *Flags) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return func(cmd *cobra.Command, args []string, begin string) ([]string, cobra.ShellCompDirective) {
		if maps.Given(cmd) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.CompletePools(cmd, args, begin)
	}
}

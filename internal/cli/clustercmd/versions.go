package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
)

// RunningVersion is a software version and the daemons that run it.
type RunningVersion struct {
	Kind     string   `json:"kind"`     // mon or osd
	Software string   `json:"software"` // name and version; empty if the daemon has not reported it
	Daemons  []string `json:"daemons"`
}

// RunningVersions lists the versions of all running daemons, monitors first.
type RunningVersions struct {
	Versions []RunningVersion `json:"versions"`
}

func versionsCommand(a *app.App) *cobra.Command {
	return app.AddWatch(cmdline.Verb("versions", "Show which version each daemon is running, for example during an upgrade", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) { return AskVersions(ctx, c) })
	}))
}

// AskVersions asks the monitors which versions the daemons are running.
func AskVersions(ctx context.Context, c app.Commander) (*RunningVersions, error) {
	mons, err := app.Ask[status.MonList](ctx, c, "mon ls", nil)
	if err != nil {
		return nil, err
	}
	osds, err := app.Ask[status.OSDList](ctx, c, "osd ls", nil)
	if err != nil {
		return nil, err
	}
	all := &RunningVersions{Versions: []RunningVersion{}}
	add := func(kind, name, software string) {
		software, _, _ = strings.Cut(software, ",") // the text after the comma describes the machine, not the version
		for i := range all.Versions {
			if v := &all.Versions[i]; v.Kind == kind && v.Software == software {
				v.Daemons = append(v.Daemons, name)
				return
			}
		}
		all.Versions = append(all.Versions, RunningVersion{kind, software, []string{name}})
	}
	for _, m := range mons.Mons {
		if m.Leader || m.Heard {
			add("mon", "mon."+m.Name, m.Software)
		}
	}
	for _, o := range osds.OSDs {
		if o.Up {
			add("osd", o.ID.String(), o.Software)
		}
	}
	slices.SortStableFunc(all.Versions, func(x, y RunningVersion) int {
		return cmp.Or(strings.Compare(x.Kind, y.Kind), compareSoftware(x.Software, y.Software))
	})
	return all, nil
}

// compareSoftware orders texts such as "zeph-osd 0.9.0, go1.26" by their version numbers, so that 0.10 follows 0.9.
func compareSoftware(a, b string) int {
	numbers := func(software string) []int {
		n := make([]int, 3)
		_, version, _ := strings.Cut(software, " ")
		if _, err := fmt.Sscanf(version, "%d.%d.%d", &n[0], &n[1], &n[2]); err != nil {
			return nil // the oldest releases name only their commit
		}
		return n
	}
	return cmp.Or(slices.Compare(numbers(a), numbers(b)), strings.Compare(a, b))
}

func (all *RunningVersions) WriteText(w *bufio.Writer) {
	t := render.Columns("VERSION<", "RUNNING", "DAEMONS<")
	for _, v := range all.Versions {
		t.Row(render.Plain(cmp.Or(v.Software, "unknown")), fmt.Sprint(len(v.Daemons)), render.Plain(someNames(v.Daemons)))
	}
	t.Write(w)
}

// someNames lists the first few names and counts the rest.
func someNames(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

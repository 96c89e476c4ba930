package clustercmd

import (
	"bufio"
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func featuresCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("features", "Show the features that the cluster requires, and who does not support them",
		cmdline.ExactArgs(), app.RunQuery(a, "features", nil, showFeatures))
	cmd.Long = `Show the features that the cluster requires, and who does not support them.

A feature is something that releases 0.1 and 0.2 cannot do. The first command that needs one makes the cluster require
it, permanently. From then on, older daemons cannot join, and if it is a client feature, older clients are told to
upgrade. The list of older clients covers the last hour.`
	var yes bool
	enable := cmdline.Verb("enable FEATURE", "Require a feature now, before a command needs it",
		cmdline.ExactArgs("FEATURE"), func(cmd *cobra.Command, args []string) error {
			return a.RunChange(cmd, "features enable", app.Arguments{"name": args[0], "yes": app.BoolArg(yes)})
		})
	enable.ValidArgs = osdmap.SupportedFeatures().Names()
	enable.Flags().BoolVar(&yes, "yes", false, "confirm that older clients are excluded")
	cmd.AddCommand(enable)
	return app.AddWatch(cmd)
}

func showFeatures(w *bufio.Writer, f *status.Features) {
	t := render.Columns("FEATURE<", "LEVEL<", "REQUIRED<", "NOT SUPPORTED BY<")
	for _, one := range f.Features {
		required := "no"
		if one.Required {
			required = "yes"
		}
		lacking := cmp.Or(someNames(one.Lacking), "-")
		t.Row(render.Plain(one.Name), render.Plain(one.Level), required, render.Plain(lacking))
	}
	t.Write(w)
	var unknown []string
	for _, d := range f.Daemons {
		if !d.Known {
			unknown = append(unknown, d.Name)
		}
	}
	if len(unknown) > 0 {
		fmt.Fprintf(w, "no report yet from %s\n", render.Plain(someNames(unknown)))
	}
	if len(f.OldClients) == 0 {
		return
	}
	w.WriteString("\n")
	t = render.Columns("OLDER CLIENT<", "SOFTWARE<", "LAST SEEN<")
	for _, c := range f.OldClients {
		software, _, _ := strings.Cut(c.Software, ",") // drop the text after the comma, which describes the machine
		t.Row(render.Plain(c.Name), render.Plain(cmp.Or(software, "-")), units.SecondsText(c.Seconds)+" ago")
	}
	t.Write(w)
}

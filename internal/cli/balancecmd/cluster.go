package balancecmd

import (
	"bufio"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/status"
)

// Upmap returns "zeph osd upmap".
func Upmap(a *app.App) *cobra.Command {
	var remove, primary, yes bool
	cmd := cmdline.Verb("upmap PG [FROM TO]...", "Move replicas of one PG to other OSDs, or choose its primary", cmdline.AtLeastOneArg("PG"),
		func(cmd *cobra.Command, args []string) error {
			kind, name, missing := balance.SetItems, "items", "FROM and TO are"
			if primary {
				kind, name, missing = balance.SetPrimary, "primaries", "the OSD is"
			}
			m, err := balance.ParseMove(kind, args)
			switch {
			case remove && len(args) > 1:
				return cmdline.Usagef(cmd, "--rm takes a PG and no OSDs")
			case err != nil:
				return cmdline.Usagef(cmd, "%w", err)
			case !remove && len(args) == 1:
				return cmdline.WithAdvice(cmdline.Usagef(cmd, "%s missing", missing), "to remove an upmap, add --rm; to list them: zeph osd dump")
			}
			return a.RunChange(cmd, "osd upmap", app.Arguments{name: m.Entry(), "yes": app.BoolArg(yes)})
		})
	cmd.Long = "Move replicas of one PG to other OSDs. Each pair replaces an OSD that CRUSH has chosen, and the pairs together\n" +
		"replace the PG's previous upmap. The result must satisfy the pool's rule; if a later change breaks that, the\n" +
		"monitors remove the upmap.\n\n" +
		"--primary opts the cluster into the feature pg_upmap_primaries: see zeph features."
	cmd.Example = "  zeph osd upmap 1.a 3 5              move the replica from osd.3 to osd.5\n" +
		"  zeph osd upmap 1.a --rm             let CRUSH place it again\n" +
		"  zeph osd upmap 1.a --primary 5\n" +
		"  zeph osd upmap 1.a --primary --rm"
	cmd.Flags().BoolVar(&remove, "rm", false, "remove the upmap")
	cmd.Flags().BoolVar(&primary, "primary", false, "make one of the PG's OSDs its primary; this moves no data")
	return addYes(cmd, &yes)
}

func addYes(cmd *cobra.Command, yes *bool) *cobra.Command {
	cmdline.AddYes(cmd, yes).Flags().Lookup("yes").Usage = "confirm that upmaps of primaries exclude older clients"
	return cmd
}

func switchCommand(a *app.App, verb, short string) *cobra.Command {
	return cmdline.Verb(verb, short, cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		return a.RunChange(cmd, "balancer "+verb, nil)
	})
}

func modeCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("mode MODE", "Choose what is balanced: upmap for the data, upmap-read for the primaries too", cmdline.ExactArgs("MODE"),
		func(cmd *cobra.Command, args []string) error {
			return a.RunChange(cmd, "balancer mode", app.Arguments{"mode": args[0], "yes": app.BoolArg(yes)})
		})
	cmd.Long = "Choose what is balanced. The default, upmap, evens out the data and works with clients of every release.\n" +
		"upmap-read also evens out the primaries. It opts the cluster into the feature pg_upmap_primaries:\n" +
		"see zeph features."
	cmd.ValidArgs = []string{"upmap", "upmap-read"}
	return addYes(cmd, &yes)
}

func statusCommand(a *app.App) *cobra.Command {
	return app.AddWatch(cmdline.Verb("status", "Show what the automatic balancer is doing, and why", cmdline.ExactArgs(),
		app.RunQuery(a, "balancer status", nil, showStatus)))
}

func showStatus(w *bufio.Writer, b *status.Balancer) {
	upmaps := render.Plural(b.Upmaps, "PG")
	if b.UpmapPrimaries > 0 {
		upmaps += fmt.Sprintf(", and the primaries of %d", b.UpmapPrimaries)
	}
	fmt.Fprintf(w, "state      %s\n", strings.TrimSuffix(b.State+": "+render.OneLine(b.Reason), ": "))
	fmt.Fprintf(w, "mode       %s\ntolerance  %v %%\nupmaps     %s\n", b.Mode, b.Tolerance*100, upmaps)
}

package clustercmd

import (
	"bufio"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func flagCommand(a *app.App) *cobra.Command {
	one := func(name, short string) *cobra.Command {
		cmd := cmdline.Verb(name+" FLAG [OSD...]", short, cmdline.AtLeastOneArg("FLAG"), func(cmd *cobra.Command, args []string) error {
			if _, err := osdmap.ParseFlag(args[0]); err != nil {
				err = cmdline.Usagef(cmd, "flag %q: expected one of %s", args[0], strings.Join(flagWords(), ", "))
				if near := cmdline.Nearest(args[0], flagWords()); near != "" {
					err = cmdline.WithAdvice(err, "did you mean: %s", near)
				}
				return err
			}
			if len(args) > 1 {
				return changeGroupFlag(a, cmd, args[0], args[1:], name == "set")
			}
			return a.RunChange(cmd, "flag "+name, app.Arguments{"flag": args[0]})
		})
		cmd.Long = short + ":\n" + strings.Join(flagWords(), ", ") + "\n\nnoout can also apply to single OSDs, hosts or other CRUSH buckets."
		cmd.ValidArgs = flagWords()
		return cmd
	}
	return cmdline.Group("flag", "Set and unset cluster flags, such as noout",
		app.AddWatch(cmdline.Verb("ls", "List the flags that are set", cmdline.ExactArgs(), app.RunQuery(a, "flag ls", nil, func(w *bufio.Writer, f *status.Flags) {
			if len(f.Flags) > 0 || len(f.Groups) == 0 {
				fmt.Fprintln(w, render.List(f.Flags))
			}
			for _, g := range f.Groups {
				fmt.Fprintf(w, "%s for %s\n", render.List(g.Flags), render.Plain(strings.TrimSpace(g.Type+" "+g.Name)))
			}
		}))),
		one("set", "Set a cluster flag"),
		one("unset", "Unset a cluster flag"),
	)
}

// flagWords returns the flags that an operator may set.
func flagWords() []string {
	const all = osdmap.FlagNoUp | osdmap.FlagNoDown | osdmap.FlagNoOut | osdmap.FlagNoIn | osdmap.FlagNoBackfill |
		osdmap.FlagNoRecover | osdmap.FlagNoScrub | osdmap.FlagNoDeepScrub | osdmap.FlagNoRebalance
	return append(strings.Split(all.String(), ","), "pause")
}

package clustercmd

import (
	"bufio"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/run/realtime"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

func monCommand(a *app.App) *cobra.Command {
	var yes, force bool
	var add struct{ store, bulk, hints string }
	join := cmdline.Verb("add MON CONTROL --store UUID", "Add a monitor; CONTROL is its address for control messages", cmdline.ExactArgs("MON", "CONTROL"), func(cmd *cobra.Command, args []string) error {
		if err := cmdline.Require(cmd, "store"); err != nil {
			return cmdline.WithAdvice(err, "a new monitor adds itself; on its host, run: zeph-mon run --mkfs --name %s --data DIR --public-addr HOST", render.Quoted(cmdline.MonID(args[0])))
		}
		return a.RunChange(cmd, "mon add", app.Arguments{"name": args[0], "control": args[1], "bulk": add.bulk, "hints": add.hints, "store": add.store})
	})
	join.Long = `Add a monitor whose data directory was created with zeph-mon mkfs --join. CONTROL is its address for
control messages, such as tcp://10.0.0.4:7100.

This command is rarely needed, because a monitor adds itself when it is started like this:

  zeph-mon run --mkfs --name d --data /var/lib/zeph/mon.d --public-addr 10.0.0.4`
	join.Flags().StringVar(&add.store, "store", "", "`UUID` of its store, as printed by zeph-mon mkfs")
	join.Flags().StringVar(&add.bulk, "bulk", "", "its `ADDRESS` for large messages, such as snapshots")
	join.Flags().StringVar(&add.hints, "hints", "", "its `ADDRESS` for hints, which announce new osdmaps")
	remove := cmdline.AddYes(cmdline.Verb("rm MON --yes", "Remove a monitor", cmdline.ExactArgs("MON"), func(cmd *cobra.Command, args []string) error {
		warnOfStranding(cmd.Context(), a, cmdline.MonID(args[0]))
		if err := cmdline.RequireYes(cmd, yes, "mon.%s would be removed permanently, and the others would have to form a majority without it", cmdline.MonID(args[0])); err != nil {
			return err
		}
		return a.RunChange(cmd, "mon rm", app.Arguments{"name": cmdline.MonID(args[0]), "yes": "true", "force": app.BoolArg(force)})
	}), &yes)
	remove.Flags().BoolVar(&force, "force", false, "remove it even if too few other monitors respond, or if OSDs do not know their addresses yet")
	transfer := cmdline.Verb("transfer [MON]", "Transfer leadership to MON, or to any other monitor", cmdline.ArgRange(0, "MON"), func(cmd *cobra.Command, args []string) error {
		return a.RunChange(cmd, "mon transfer", app.Arguments{"name": cmdline.MonID(cmdline.Optional(args, 0))})
	})
	ok := cmdline.Verb("ok-to-stop MON", "Check whether the other monitors would keep a quorum if a monitor stopped", cmdline.ExactArgs("MON"), func(cmd *cobra.Command, args []string) error {
		answer := &status.MonOkToStop{}
		return yesOrNo(a, cmd, "mon ok-to-stop", app.Arguments{"name": cmdline.MonID(args[0])}, answer, func(w *bufio.Writer) bool {
			if answer.OK {
				fmt.Fprintf(w, "yes: mon.%s may stop\n", render.Plain(answer.Mon))
			} else {
				fmt.Fprintf(w, "no: mon.%s is needed: %s\n", render.Plain(answer.Mon), render.OneLine(answer.Why))
			}
			return answer.OK
		})
	})
	for _, cmd := range []*cobra.Command{remove, transfer, ok} {
		cmd.ValidArgsFunction = a.CompleteMons
	}
	return cmdline.Group("mon", "Show, add and remove monitors",
		app.AddWatch(cmdline.Verb("ls", "List the monitors", cmdline.ExactArgs(), app.RunQuery(a, "mon ls", nil, showMons))),
		cmdline.Verb("dump", "List the monitors with their addresses and stores", cmdline.ExactArgs(), app.RunQuery(a, "mon dump", nil, showMonDump)),
		cmdline.Verb("file", "Print a cluster file with the current monitors", cmdline.ExactArgs(), runMonFile(a)),
		monRaftCommand(a), monRefreshCommand(a), join, remove, transfer, ok, monBackupCommand(a),
	)
}

func showMons(w *bufio.Writer, l *status.MonList) {
	t := render.Columns("MON<", "ROLE<", "CONTACT<", "EPOCH", "CLOCK", "ADDRESS<")
	for _, m := range l.Mons {
		t.Row(render.Plain(m.Name), roleText(&m), heardText(&m), fmt.Sprint(m.Epoch), fmt.Sprintf("%+d ms", m.SkewMS), render.Plain(m.Addrs["control"]))
	}
	t.Write(w)
}

func roleText(m *status.Mon) string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "follower"
	}
	return "learner"
}

func heardText(m *status.Mon) string {
	switch {
	case m.Leader:
		return "-"
	case m.Seconds < 0:
		return "not yet"
	case m.Heard:
		return "now"
	}
	return units.SecondsText(m.Seconds) + " ago"
}

// runMonFile prints the current monitors as a cluster file, with the proxy that this client uses, if any.
func runMonFile(a *app.App) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			raw, _, err := c.MonCommand(ctx, "mon dump", nil)
			if err != nil {
				return nil, err
			}
			conn, ok := c.(app.ClusterConnection)
			if ok && conn.Cluster().Keys.Inline != nil {
				a.Warn("the output omits the key in this cluster file; zeph mon refresh updates the file and keeps the key")
			}
			return app.NewAnswer(raw, func(w *bufio.Writer, l *status.MonList) {
				showMonFile(w, l)
				if ok && conn.Cluster().Proxy != "" {
					fmt.Fprintf(w, "proxy: %s\n", conn.Cluster().Proxy)
				}
			}, new(status.MonList))
		})
	}
}

// showMonFile prints the monitor list in the format of a cluster file, for use as in "zeph mon file > zeph.yaml".
func showMonFile(w *bufio.Writer, l *status.MonList) {
	fmt.Fprintf(w, "%s %d.\nfsid: %s\nmons:\n", monFileHeader, l.Version, render.Plain(l.FSID))
	for _, m := range l.Mons {
		fmt.Fprintf(w, "  %s: {", realtime.QuoteName(m.Name))
		for _, name := range []string{"control", "bulk", "hints"} {
			if addr := m.Addrs[name]; addr != "" {
				fmt.Fprintf(w, "%s: %q, ", name, addr)
			}
		}
		fmt.Fprintf(w, "store: %s}\n", render.Plain(m.Store))
	}
}

func showMonDump(w *bufio.Writer, l *status.MonList) {
	fmt.Fprintf(w, "term %d   %s\n", l.Term, leaderText(l.Leader))
	for _, m := range l.Mons {
		fmt.Fprintf(w, "mon.%s  %s  store %s\n", render.Plain(m.Name), roleText(&m), render.Plain(m.Store))
		for _, name := range []string{"control", "bulk", "hints"} {
			if addr := m.Addrs[name]; addr != "" {
				fmt.Fprintf(w, "  %-8s %s\n", name, render.Plain(addr))
			}
		}
	}
}

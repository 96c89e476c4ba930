package clustercmd

import (
	"bufio"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/internal/view"
	"zeph/pkg/status"
)

func healthCommand(a *app.App) *cobra.Command {
	show := func(use, short string, detail bool) *cobra.Command {
		var check bool
		cmd := cmdline.Verb(use, short, cmdline.RefuseUnknownVerb, func(cmd *cobra.Command, _ []string) error { return health(a, cmd, detail, check) })
		cmd.Flags().BoolVar(&check, "check", false, "exit with 0 for HEALTH_OK, 2 for HEALTH_ERR, and 1 otherwise")
		return app.AddWatch(cmd)
	}
	cmd := show("health", "Show the cluster's health problems and what to do about them", false)
	cmd.AddCommand(show("detail", "Explain each problem and the next steps", true), healthMuteCommand(a), healthUnmuteCommand(a))
	return cmd
}

func healthMuteCommand(a *app.App) *cobra.Command {
	var sticky bool
	cmd := cmdline.Verb("mute CODE [DURATION]", "Mute a health check, optionally for a duration such as 1h", cmdline.ArgRange(1, "CODE", "DURATION"), func(cmd *cobra.Command, args []string) error {
		if len(args) == 2 {
			if _, err := units.ParseDuration(args[1]); err != nil {
				return cmdline.Usagef(cmd, "DURATION %w", err)
			}
		}
		return a.RunChange(cmd, "health mute", app.Arguments{"code": args[0], "duration": cmdline.Optional(args, 1), "sticky": app.BoolArg(sticky)})
	})
	cmd.Long = `Exclude a check from the cluster's health status, such as OSD_DOWN during a repair. It is still
listed, marked as muted. The mute ends when its duration expires, when the problem gets worse (for
example, more OSDs go down), or when the problem has been resolved for 10 seconds.`
	cmd.Flags().BoolVar(&sticky, "sticky", false, "keep it muted even if it gets worse or is resolved")
	cmd.ValidArgs = status.Codes
	return cmd
}

func healthUnmuteCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("unmute CODE", "Unmute a health check", cmdline.ExactArgs("CODE"), func(cmd *cobra.Command, args []string) error {
		return a.RunChange(cmd, "health unmute", app.Arguments{"code": args[0]})
	})
	cmd.ValidArgsFunction = app.CompleteFrom(a, "health", func(h *status.Health) []string {
		var codes []string
		for _, m := range h.Mutes {
			codes = append(codes, m.Code)
		}
		return codes
	})
	return cmd
}

func health(a *app.App, cmd *cobra.Command, detail, check bool) error {
	h := &status.Health{}
	err := a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
		raw, _, err := c.MonCommand(ctx, "health", nil)
		if err != nil {
			return nil, err
		}
		*h = status.Health{}
		if err := app.UnmarshalAnswer(raw, h); err != nil {
			return nil, err
		}
		daemons, faults := a.Observe(detail && len(h.Checks) > 0)
		advised := *h
		advised.Checks = view.HealFirst(view.Advise(h.Checks, daemons), faults)
		show := func(w *bufio.Writer) { showHealth(w, &advised, faults, detail) }
		return app.Answer{Raw: withList(raw, "faults", faults), Show: show}, nil
	})
	if err != nil || !check {
		return err
	}
	return healthCode(h.Status)
}

// healthCode returns an error that makes zeph exit, without a message, with the code that --check defines for the given
// health status.
func healthCode(health string) error {
	switch health {
	case status.OK:
		return nil
	case status.Err:
		return cmdline.ExitError(2)
	}
	return cmdline.ExitError(1)
}

func showHealth(w *bufio.Writer, h *status.Health, faults []view.Fault, detail bool) {
	fmt.Fprintln(w, healthText(h))
	if len(faults) > 0 {
		fmt.Fprintf(w, "  injected fault: %s\n", render.OneLine(view.FaultsText(faults)))
	}
	if h.Chaos != nil {
		fmt.Fprintf(w, "  %s; %s\n", h.Chaos.State(), h.Chaos.Advice())
		if pool := h.Chaos.Pool; detail && h.Chaos.Abandoned && pool != "" {
			fmt.Fprintf(w, "  if that finds nothing, remove the run's pool: zeph pool rm %s %[1]s --yes\n", render.Plain(shell.Quote(pool)))
		}
	}
	if len(h.Waiting) > 0 {
		newLeaderNote(w, h.Waiting)
	}
	if !detail {
		checkTable(w, h.Checks)
		return
	}
	for _, c := range h.Checks {
		fmt.Fprintf(w, "\n%s  %s   %s", render.Plain(c.Code), render.OneLine(c.Summary), units.SecondsText(c.Seconds))
		if c.Muted {
			fmt.Fprint(w, ", muted")
		}
		fmt.Fprintln(w)
		for _, line := range c.Detail {
			fmt.Fprintf(w, "       %s\n", render.OneLine(line))
		}
		if c.Why != "" {
			fmt.Fprintf(w, "Why    %s\n", render.OneLine(c.Why))
		}
		for i, next := range c.Next {
			label := ""
			if i == 0 {
				label = "Next"
			}
			fmt.Fprintf(w, "%-6s %d %s\n", label, i+1, render.OneLine(next))
		}
	}
}

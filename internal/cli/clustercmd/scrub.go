package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// pgSelector returns the PGs that one argument of a scrub command names.
type pgSelector func(ctx context.Context, cmd *cobra.Command, c app.Commander, name string) ([]status.PG, error)

// withScrubs adds the subcommands scrub, deep-scrub and repair to group. The `which` parameter is the phrase that their
// help text uses for the selected PGs.
func withScrubs(a *app.App, group *cobra.Command, arg, which string, selectPGs pgSelector) *cobra.Command {
	for _, verb := range []string{"scrub", "deep-scrub", "repair"} {
		short := strings.ToUpper(verb[:1]) + verb[1:] + " " + which
		cmd := cmdline.Verb(verb+" "+arg+"...", short, cmdline.AtLeastOneArg(arg), func(cmd *cobra.Command, names []string) error {
			return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
				var pgs []status.PG
				for _, name := range names {
					some, err := selectPGs(ctx, cmd, c, name)
					if err != nil {
						return err
					}
					pgs = append(pgs, some...)
				}
				slices.SortFunc(pgs, func(x, y status.PG) int { return strings.Compare(x.PG, y.PG) })
				return requestScrubs(cmd.Context(), a, c, verb, slices.CompactFunc(pgs, func(x, y status.PG) bool { return x.PG == y.PG }))
			})
		})
		cmd.Long = short + ".\n\nThe command returns once the PGs have accepted the request; zeph pg ls --state scrubbing shows the\n" +
			"progress. It fails if a PG is inactive, or is still busy with an earlier scrub after --timeout."
		group.AddCommand(cmd)
	}
	return group
}

func pgsOfPool(ctx context.Context, cmd *cobra.Command, c app.Commander, pool string) ([]status.PG, error) {
	if pool == "" {
		return nil, cmdline.Usagef(cmd, "the pool name is empty")
	}
	l, err := app.Ask[status.PGList](ctx, c, "pg ls", app.Arguments{"pool": pool})
	if err != nil {
		return nil, err
	}
	return l.PGs, nil
}

// pgsOfPrimary returns the PGs whose primary is the named OSD or is in the named bucket. As in Ceph, "all", "any" and
// "*" select every PG.
func pgsOfPrimary(ctx context.Context, cmd *cobra.Command, c app.Commander, name string) ([]status.PG, error) {
	l, err := app.Ask[status.PGList](ctx, c, "pg ls", nil)
	if err != nil {
		return nil, err
	}
	if name == "all" || name == "any" || name == "*" {
		return l.PGs, nil
	}
	m, err := c.Map(ctx)
	if err != nil {
		return nil, err
	}
	ids, err := app.SelectOSDs(cmd, m, []string{name})
	switch {
	case err != nil:
		return nil, err
	case !slices.ContainsFunc(ids, m.IsUp):
		return nil, cmdline.WithAdvice(fmt.Errorf("%s: no OSD is up", render.Plain(name)), "to see their states: zeph osd tree")
	}
	return slices.DeleteFunc(l.PGs, func(p status.PG) bool { return !slices.Contains(ids, p.Primary) }), nil
}

// scrubRetry is how often a request is repeated while a PG is busy with an earlier scrub.
const scrubRetry = 200 * time.Millisecond

// requestScrubs asks the primary of each PG to scrub it, and reports the PGs for which the request failed.
func requestScrubs(ctx context.Context, a *app.App, c app.Commander, verb string, pgs []status.PG) error {
	requested, skipped := []string{}, map[string]string{}
	deadline := time.Now().Add(a.Timeout)
	for len(pgs) > 0 {
		var busy []status.PG
		for _, p := range pgs {
			switch err := requestScrub(ctx, a, c, verb, &p); {
			case err == nil:
				requested = append(requested, p.PG)
			case ctx.Err() != nil || errors.Is(err, wire.NoAccess):
				return err
			case strings.Contains(err.Error(), "already being scrubbed") && time.Now().Before(deadline):
				busy = append(busy, p)
			default:
				skipped[p.PG] = err.Error()
				a.Warn("%s", render.OneLine(err.Error()))
			}
		}
		pgs = busy
		if len(busy) > 0 {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(scrubRetry):
			}
		}
	}
	err := a.PrintSummary(app.Summary{
		JSON: map[string]any{"requested": requested, "skipped": skipped},
		Line: fmt.Sprintf("instructed %s to %s", render.Plural(len(requested), "PG"), verb),
	})
	if err == nil && len(skipped) > 0 {
		return cmdline.WithAdvice(fmt.Errorf("%s: skipped %s", verb, render.Plural(len(skipped), "PG")), "to see their states: zeph pg ls")
	}
	return err
}

func requestScrub(ctx context.Context, a *app.App, c app.Commander, verb string, p *status.PG) error {
	// A scrub request for an inactive PG would block until it times out.
	if !slices.Contains(strings.Split(p.State, "+"), "active") {
		return fmt.Errorf("pg %s is %s", p.PG, p.State)
	}
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	_, _, err := c.PGCommand(ctx, p.PG, "pg "+verb, nil)
	return err
}

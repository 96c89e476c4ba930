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
	"zeph/internal/core/cephreply"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

func pgCommand(a *app.App) *cobra.Command {
	return cmdline.Group("pg", "Inspect, scrub and repair placement groups",
		pgListCommand(a),
		app.AddWatch(cmdline.Verb("dump", "List all PGs with full statistics", cmdline.ExactArgs(), app.RunQuery(a, "pg dump", nil, showPGDump))),
		pgMapCommand(a),
		app.AddWatch(pgQueryCommand(a)),
		primaryCommand(a, "scrub", "Compare the metadata of a PG's replicas: versions, sizes and attributes", nil),
		primaryCommand(a, "deep-scrub", "Compare a PG's replicas, reading every byte from disk", nil),
		primaryCommand(a, "repair", "Deep-scrub a PG and replace corrupt replicas with valid ones", nil),
		primaryCommand(a, "list-inconsistent", "List the objects whose replicas differed in the last scrub", parseAnswer(showInconsistent)),
		pgUnfoundCommand(a),
	)
}

const inactiveStates = "peer,activating,down,incomplete,unknown"

// pgStateGroups maps Ceph's names for groups of PG states, such as "inactive", to the states in each group.
var pgStateGroups = map[string]string{
	"inactive": inactiveStates,
	"unclean":  inactiveStates + ",undersized,degraded,remapped,recover,backfill",
}

// expandStates validates and expands the value of --state. An unknown state is rejected because it would match no PG,
// and the empty list would wrongly suggest that all is well.
func expandStates(list string) (string, error) {
	states := strings.Split(list, ",")
	for i, state := range states {
		state = strings.TrimSpace(state)
		if group := pgStateGroups[state]; group != "" {
			states[i] = group
		} else if slices.ContainsFunc(strings.Split(state, "+"), func(word string) bool { return !strings.Contains(cephreply.PGStates, word) }) {
			return "", fmt.Errorf("state %q: expected a PG state such as active, degraded, down, inactive or unclean", state)
		}
	}
	return strings.Join(states, ","), nil
}

func pgListCommand(a *app.App) *cobra.Command {
	var pool, osd, primary, state string
	cmd := cmdline.Verb("ls", "List PGs", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		states, err := expandStates(state)
		if err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		asked := app.Arguments{"pool": pool, "state": states}
		var ids []string
		if name := cmp.Or(osd, primary); name != "" {
			if ids, err = a.OSDNumbers(cmd, name); err != nil {
				return err
			}
			asked["osd"] = strings.Join(ids, ",")
		}
		if primary == "" {
			return app.RunQuery(a, "pg ls", func([]string) (app.Arguments, error) { return asked, nil }, showPGs)(cmd, nil)
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			l, err := app.Ask[status.PGList](ctx, c, "pg ls", asked)
			if err != nil {
				return nil, err
			}
			l.PGs = slices.DeleteFunc(l.PGs, func(p status.PG) bool { return !slices.Contains(ids, fmt.Sprint(int32(p.Primary))) })
			return filteredAnswer(l, showPGs)
		})
	})
	cmd.Flags().StringVar(&primary, "primary", "", "show only PGs whose primary is this `OSD`")
	cmd.Flags().StringVar(&pool, "pool", "", "show only PGs in this `POOL`")
	cmd.Flags().StringVar(&osd, "osd", "", "show only PGs that this `OSD` holds or should hold")
	cmd.Flags().StringVar(&state, "state", "", "show only PGs in one of these `STATES`, such as peering,down")
	cmd.MarkFlagsMutuallyExclusive("osd", "primary")
	a.CompleteFlag(cmd, "pool", a.CompletePools)
	a.CompleteFlag(cmd, "osd", a.CompleteOSDs)
	return app.AddWatch(cmd)
}

func pgMapCommand(a *app.App) *cobra.Command {
	var namespace string
	cmd := cmdline.Verb("map POOL/OBJECT", "Show where an object is or would be stored", cmdline.ExactArgs("POOL/OBJECT"), func(cmd *cobra.Command, args []string) error {
		pool, object, ok := strings.Cut(args[0], "/")
		if !ok || pool == "" || object == "" {
			return cmdline.Usagef(cmd, "%q: expected POOL/OBJECT, such as demo/a.bin", args[0])
		}
		asked := app.Arguments{"pool": pool, "object": client.UnquoteName(object), "namespace": namespace}
		return app.RunQuery(a, "pg map", func([]string) (app.Arguments, error) { return asked, nil }, showPGMap)(cmd, nil)
	})
	cmd.Flags().StringVar(&namespace, "namespace", "", "`NAMESPACE` of the object")
	return app.AddWatch(cmd)
}

// pgQueryCommand also serves "zeph pg map PG".
func pgQueryCommand(a *app.App) *cobra.Command {
	run := func(cmd *cobra.Command, args []string) error {
		id, err := osdmap.ParsePGID(args[0])
		if err != nil {
			return cmdline.Usagef(cmd, "%w", err)
		}
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			raw, _, err := c.PGCommand(ctx, id.String(), "pg query", app.Arguments(nil).Given())
			if err != nil {
				return nil, err
			}
			upmap := explainUpmap(ctx, c, id)
			return parseAnswer(func(w *bufio.Writer, q *status.Query) { showQuery(w, q, upmap) })(raw)
		})
	}
	return cmdline.Verb("query PG", "Show a PG's state and, if it is unhealthy, why", cmdline.ExactArgs("PG"), run)
}

// explainUpmap returns a PG's render.UpmapLine, or "" if the map is unavailable.
func explainUpmap(ctx context.Context, c app.Commander, id osdmap.PGID) string {
	m, err := c.Map(ctx)
	if err != nil || !m.HasPG(id) {
		return ""
	}
	mapper, err := placement.New(m)
	if err != nil {
		return ""
	}
	pool, _ := m.Pool(id.Pool)
	at := mapper.Map(new(placement.Scratch), &pool, id)
	return render.UpmapLine(at.Raw, at.Up)
}

// primaryCommand returns a command that is sent to a PG's primary. show formats the reply to a query; it is nil for a
// mutating command.
func primaryCommand(a *app.App, name, short string, show func([]byte) (render.Result, error)) *cobra.Command {
	return cmdline.Verb(name+" PG", short, cmdline.ExactArgs("PG"), func(cmd *cobra.Command, args []string) error {
		return runPGCommand(a, cmd, "pg "+name, args[0], nil, show)
	})
}

// parseAnswer returns a function that parses a reply into a result that is printed by show.
func parseAnswer[T any](show func(*bufio.Writer, *T)) func([]byte) (render.Result, error) {
	return func(raw []byte) (render.Result, error) { return app.NewAnswer(raw, show, new(T)) }
}

// runPGCommand sends a command to a PG's primary. For a query, it prints the reply with show. For a mutating command,
// show is nil.
func runPGCommand(a *app.App, cmd *cobra.Command, name, pg string, args app.Arguments, show func([]byte) (render.Result, error)) error {
	id, err := osdmap.ParsePGID(pg)
	if err != nil {
		return cmdline.Usagef(cmd, "%w", err)
	}
	if show == nil {
		return a.WithCluster(cmd, func(ctx context.Context, c app.Commander) error {
			raw, text, err := c.PGCommand(ctx, id.String(), name, args.Given())
			if err != nil {
				return err
			}
			return a.PrintDone(raw, text)
		})
	}
	return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
		raw, _, err := c.PGCommand(ctx, id.String(), name, args.Given())
		if err != nil {
			return nil, err
		}
		return show(raw)
	})
}

func pgUnfoundCommand(a *app.App) *cobra.Command {
	var force bool
	runOn := func(name, short, harm string) *cobra.Command {
		var yes bool
		cmd := cmdline.Verb(name+" PG --yes", short, cmdline.ExactArgs("PG"), func(cmd *cobra.Command, args []string) error {
			if err := cmdline.RequireYes(cmd, yes, harm, args[0]); err != nil {
				return err
			}
			given := app.Arguments{"yes": "true", "force": app.BoolArg(force)}
			return runPGCommand(a, cmd, "pg unfound "+name, args[0], given, nil)
		})
		return cmdline.AddYes(cmd, &yes)
	}
	list := primaryCommand(a, "list", "List a PG's unfound objects, which no reachable OSD has", parseAnswer(showUnfound))
	list.RunE = func(cmd *cobra.Command, args []string) error {
		return runPGCommand(a, cmd, "pg unfound list", args[0], nil, parseAnswer(showUnfound))
	}
	revert := runOn("revert",
		"Revert a PG's unfound objects to the newest surviving version; newer writes are lost; not in erasure pools",
		"the unfound objects of pg %s would revert to an older version, and newer acknowledged writes would be lost permanently")
	revert.Flags().BoolVar(&force, "force", false, "revert even if snapshots then lose objects")
	remove := runOn("delete", "Delete a PG's unfound objects", "the unfound objects of pg %s would be lost permanently")
	remove.Flags().BoolVar(&force, "force", false, "also delete objects that could be reverted to an older version")
	return cmdline.Group("unfound", "List, revert or delete objects that no reachable OSD has",
		list,
		revert,
		remove,
	)
}

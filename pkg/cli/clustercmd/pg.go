package clustercmd

import (
	"bufio"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

func pgCommand(a *app.App) *cobra.Command {
	return cmdline.Group("pg", "Show, scrub and repair placement groups",
		pgListCommand(a),
		app.AddWatch(cmdline.Verb("dump", "List all PGs with all their statistics", cmdline.ExactArgs(), app.RunQuery(a, "pg dump", nil, showPGDump))),
		pgMapCommand(a),
		app.AddWatch(primaryCommand(a, "query", "Show the state of a PG, and why it is not healthy", parseAnswer(showQuery))),
		primaryCommand(a, "scrub", "Compare the copies of a PG: versions, sizes, attributes", nil),
		primaryCommand(a, "deep-scrub", "Compare the copies of a PG, and read every byte from the disks", nil),
		primaryCommand(a, "repair", "Deep-scrub a PG, and replace damaged copies by valid ones", nil),
		primaryCommand(a, "list-inconsistent", "List the objects whose copies differed in the last scrub", parseAnswer(showInconsistent)),
		pgUnfoundCommand(a),
	)
}

func pgListCommand(a *app.App) *cobra.Command {
	var pool, osd, state string
	cmd := cmdline.Verb("ls", "List PGs", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		asked := app.Arguments{"pool": pool, "state": state}
		if osd != "" {
			id, err := cmdline.OSDNumber(osd)
			if err != nil {
				return cmdline.Usagef(cmd, "--osd: %w", err)
			}
			asked["osd"] = id
		}
		return app.RunQuery(a, "pg ls", func([]string) (app.Arguments, error) { return asked, nil }, showPGs)(cmd, nil)
	})
	cmd.Flags().StringVar(&pool, "pool", "", "only PGs of this `POOL`")
	cmd.Flags().StringVar(&osd, "osd", "", "only PGs that this `OSD` has or should have")
	cmd.Flags().StringVar(&state, "state", "", "only PGs with one of these `STATES`, such as peering,down")
	_ = cmd.RegisterFlagCompletionFunc("pool", a.CompletePools)
	_ = cmd.RegisterFlagCompletionFunc("osd", a.CompleteOSDs)
	return app.AddWatch(cmd)
}

func pgMapCommand(a *app.App) *cobra.Command {
	var namespace string
	cmd := cmdline.Verb("map POOL/OBJECT", "Show where an object is, or would be", cmdline.ExactArgs("POOL/OBJECT"), func(cmd *cobra.Command, args []string) error {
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

// primaryCommand returns a command that the primary of a PG answers. If show is nil, the command changes something.
func primaryCommand(a *app.App, name, short string, show func([]byte) (render.Result, error)) *cobra.Command {
	return cmdline.Verb(name+" PG", short, cmdline.ExactArgs("PG"), func(cmd *cobra.Command, args []string) error {
		return runPGCommand(a, cmd, "pg "+name, args[0], nil, show)
	})
}

// parseAnswer returns a function that parses an answer, for show to print.
func parseAnswer[T any](show func(*bufio.Writer, *T)) func([]byte) (render.Result, error) {
	return func(raw []byte) (render.Result, error) { return app.NewAnswer(raw, show, new(T)) }
}

// runPGCommand sends a command to the primary of a PG, and prints the answer with show. If show is nil, the command changes
// something.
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
	runOn := func(name, short, harm string) *cobra.Command {
		var yes bool
		cmd := cmdline.Verb(name+" PG --yes", short, cmdline.ExactArgs("PG"), func(cmd *cobra.Command, args []string) error {
			if err := cmdline.RequireYes(cmd, yes, harm, args[0]); err != nil {
				return err
			}
			return runPGCommand(a, cmd, "pg unfound "+name, args[0], app.Arguments{"yes": "true"}, nil)
		})
		return cmdline.AddYes(cmd, &yes)
	}
	list := primaryCommand(a, "list", "List the unfound objects of a PG, which no reachable OSD has", parseAnswer(showUnfound))
	list.RunE = func(cmd *cobra.Command, args []string) error {
		return runPGCommand(a, cmd, "pg unfound list", args[0], nil, parseAnswer(showUnfound))
	}
	return cmdline.Group("unfound", "List objects that no reachable OSD has, and give them up",
		list,
		runOn("revert", "Return the unfound objects of a PG to the newest version that is left; newer writes are lost", "the unfound objects of pg %s would return to an older version, and newer acknowledged writes would be lost for good"),
		runOn("delete", "Delete the unfound objects of a PG", "the unfound objects of pg %s would be lost for good"),
	)
}

package backupcmd

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/backup"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
)

func abandonCommand(a *app.App) *cobra.Command {
	var yes bool
	cmd := cmdline.Verb("abandon [POOL...]", "Give up a restore, and keep its pools as they are", cobra.ArbitraryArgs,
		func(cmd *cobra.Command, args []string) error {
			return withCluster(cmd, a, func(c *backup.Cluster, _ *reporter) error {
				pools, err := c.Unfinished(cmd.Context(), args)
				if err != nil {
					return err
				}
				var names []string
				for _, p := range pools {
					names = append(names, p.Name)
				}
				const harm = "the restore of %s could not be continued, and objects may stay missing"
				if err := cmdline.RequireYes(cmd, yes || names == nil, harm, strings.Join(names, ", ")); err != nil {
					return err
				}
				out := abandoned{Pools: []string{}}
				for _, p := range pools {
					if err := c.Abandon(cmd.Context(), p); err != nil {
						err = fmt.Errorf("pool %s: %w", p.Name, err)
						if len(out.Pools) == 0 {
							return err
						}
						return errors.Join(a.Print(out), err)
					}
					out.Pools = append(out.Pools, p.Name)
				}
				return a.Print(out)
			})
		})
	cmd.Long = `Give up the restore into the given pools, or into all pools. They keep the objects that they have, and
may be missing their old application, quota and flags. Afterwards backups include them, and S3
gateways serve them. To start over instead, remove the pools.`
	cmd.Example = "  zeph backup abandon --yes"
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that the pools may stay incomplete")
	return cmd
}

// abandoned is the result of abandon.
type abandoned struct {
	Pools []string `json:"abandoned"`
}

func (r abandoned) WriteText(w *bufio.Writer) {
	if len(r.Pools) == 0 {
		w.WriteString("no pool has an unfinished restore\n")
	}
	for _, name := range r.Pools {
		fmt.Fprintf(w, "abandoned the restore of pool %s\n", render.Plain(name))
	}
}

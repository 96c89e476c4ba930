package s3daemon

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/run/daemon"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

func dataPoolsCommand() *cobra.Command {
	var c cluster
	var out output
	cmd := &cobra.Command{
		Use:   "data-pools",
		Short: "Show the buckets' data pools",
		Long: "Show the buckets' data pools.\n\n" +
			"Buckets refer to a data pool by a label, which is the name that it had when they were created. Gateways\n" +
			"remove data only from a pool that is bound to the label, so a copy of the buckets cannot harm the original.",
		Args: daemon.NoArgs,
		RunE: c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, _ []string) error {
			all, err := bucket.DataPools(cmd.Context(), pool)
			if err != nil {
				return err
			}
			return out.print(cmd, all, func(w io.Writer) {
				fmt.Fprintln(w, "LABEL\tPOOL\tBUCKETS\tBOUND")
				for _, d := range all {
					state := "yes"
					if !d.Owned {
						state = fmt.Sprintf("no; to bind it: zeph-s3 data-pools bind --pool %s %s=POOL", shell.Quote(pool.Name()), shell.Quote(d.Label))
					}
					fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", d.Label, cmp.Or(d.Pool, "(missing)"), d.Buckets, state)
				}
			})
		}),
	}
	c.flags(cmd.Flags())
	out.flag(cmd)
	useEnvironment(cmd)
	cmd.AddCommand(bindCommand())
	return cmd
}

func bindCommand() *cobra.Command {
	var c cluster
	var yes bool
	cmd := &cobra.Command{
		Use:   "bind LABEL=POOL...",
		Short: "Name the pools that hold the buckets' data, after a copy or an import",
		Long: "Name the pools that hold the buckets' data, after a copy or an import.\n\n" +
			"The command checks that each pool has the data of every object version and upload. To switch buckets to\n" +
			"another pool, stop their gateways first.",
		Example: "  zeph-s3 data-pools bind --pool drill s3-data=drill-data",
		Args: func(cmd *cobra.Command, pairs []string) error {
			malformed := func(pair string) bool { label, pool, _ := strings.Cut(pair, "="); return label == "" || pool == "" }
			if len(pairs) == 0 || slices.ContainsFunc(pairs, malformed) {
				return daemon.Usage(fmt.Errorf("%s: expected LABEL=POOL; zeph-s3 data-pools lists the labels", cmd.CommandPath()))
			}
			return nil
		},
		RunE: c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, pairs []string) error {
			for _, pair := range pairs {
				label, data, _ := strings.Cut(pair, "=")
				if err := bindLabel(cmd, pool, label, data, yes); err != nil {
					return fmt.Errorf("bind the data pool %s to the pool %s: %w", data, pool.Name(), err)
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s is bound to the pool %s\n", label, data)
			}
			return nil
		}),
	}
	c.flags(cmd.Flags())
	cmd.Flags().BoolVar(&yes, "yes", false,
		"bind pools that are missing data, or whose data another copy of the buckets may need")
	useEnvironment(cmd)
	return cmd
}

// bindLabel binds one label. If yes is set, the lack of proof is only a warning.
func bindLabel(cmd *cobra.Command, pool client.Pool, label, data string, yes bool) error {
	shown := time.Now()
	err := bucket.BindWith(cmd.Context(), pool, label, data, bucket.BindOptions{Progress: func(checked int) {
		if time.Since(shown) >= progressEvery {
			shown = time.Now()
			fmt.Fprintf(cmd.ErrOrStderr(), "%d versions checked\n", checked)
		}
	}})
	if !errors.Is(err, bucket.ErrUnproven) {
		return err
	}
	if !yes {
		return fmt.Errorf("%w; to use it as it is, and let their gateways remove data from it, add --yes", err)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "zeph-s3: warning: the data pool %s: %v\n", data, err)
	return bucket.Bind(cmd.Context(), pool, label, data, true)
}

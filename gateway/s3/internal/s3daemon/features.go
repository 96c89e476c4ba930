package s3daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// shownFeature is a feature of the storage format as the commands print it.
type shownFeature struct {
	Name    bucket.Feature `json:"name"`
	Enabled bool           `json:"enabled"`
	// Automatic is set if gateways enable the feature when they first need it. Otherwise the operator must.
	Automatic bool `json:"automatic"`
}

func featuresCommand() *cobra.Command {
	var c cluster
	var out output
	cmd := &cobra.Command{
		Use:   "features",
		Short: "Show the features of the pool's storage format",
		Long: "Show the features of the pool's storage format.\n\n" +
			"Gateways enable a feature when a request needs it. A pool that an older release created gets the other\n" +
			"features only with zeph-s3 features enable, so that older gateways can keep using it until then.",
		Args: daemon.NoArgs,
		RunE: c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, _ []string) error {
			format, err := bucket.ReadFormat(cmd.Context(), pool)
			if err != nil {
				return err
			}
			var shown []shownFeature
			for _, f := range bucket.Features() {
				shown = append(shown, shownFeature{f, slices.Contains(format.Used, f), format.Allows(f)})
			}
			return out.print(cmd, shown, func(w io.Writer) {
				fmt.Fprintln(w, "FEATURE\tENABLED")
				for _, f := range shown {
					state := "no; to enable it: zeph-s3 features enable " + string(f.Name)
					if f.Enabled {
						state = "yes"
					} else if f.Automatic {
						state = "when first needed"
					}
					fmt.Fprintf(w, "%s\t%s\n", f.Name, state)
				}
			})
		}),
	}
	c.flags(cmd.Flags())
	out.flag(cmd)
	useEnvironment(cmd)
	cmd.AddCommand(featuresEnableCommand())
	return cmd
}

func featuresEnableCommand() *cobra.Command {
	var c cluster
	cmd := &cobra.Command{
		Use:     "enable FEATURE...",
		Short:   "Enable features permanently; gateways that do not support them can no longer use the pool",
		Example: "  zeph-s3 features enable inline encrypted-keys",
		Args: func(cmd *cobra.Command, names []string) error {
			unknown := func(name string) bool { return !slices.Contains(bucket.Features(), bucket.Feature(name)) }
			if len(names) == 0 || slices.ContainsFunc(names, unknown) {
				return daemon.Usage(fmt.Errorf("%s: expected one or more of %v", cmd.CommandPath(), bucket.Features()))
			}
			return nil
		},
		RunE: c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, names []string) error {
			for _, name := range names {
				err := enableFeature(cmd.Context(), pool, bucket.Feature(name))
				if errors.Is(err, bucket.ErrOlderGateway) {
					err = fmt.Errorf("%w; upgrade or stop it", err)
				}
				if err != nil {
					return fmt.Errorf("features enable %s: %w", name, err)
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s is enabled\n", name)
			}
			return nil
		}),
	}
	c.flags(cmd.Flags())
	useEnvironment(cmd)
	return cmd
}

func enableFeature(ctx context.Context, pool client.Pool, f bucket.Feature) error {
	if f != bucket.FeatureEncryptedKeys {
		return bucket.Enable(ctx, pool, f)
	}
	if _, err := api.NewKeys(pool).Encrypt(ctx); err != nil {
		return err
	}
	if enabled, err := bucket.KeyEncryptionEnabled(ctx, pool); enabled || err != nil {
		return err
	}
	return errors.New("secret keys are encrypted only in a cluster that requires authentication; " +
		"see auth_service_required")
}

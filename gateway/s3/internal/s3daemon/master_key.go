package s3daemon

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

func masterKeyCommand() *cobra.Command {
	var c cluster
	var out output
	var texts []string
	var force bool
	rotate := &cobra.Command{
		Use:   "rotate",
		Short: "Make a new key the pool's only master key",
		Long: "Make a new key the pool's only master key. No object is rewritten.\n\n" +
			"First restart every gateway with --master-key NEW,OLD, or with NEW alone if the monitors provide the\n" +
			"current key. Then run this command with the same value. Back up NEW: encrypted objects are lost without it.",
		Example: "  ZEPH_S3_MASTER_KEY_FILE=/etc/zeph/master.key zeph-s3 master-key rotate",
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			masters, err := parseMasterKeys(texts)
			if err == nil && len(masters) == 0 {
				err = errors.New("expected the new key in $ZEPH_S3_MASTER_KEY_FILE or --master-key")
			}
			if err != nil {
				return daemon.Usage(err)
			}
			return c.withPool(c.existingPool, func(cmd *cobra.Command, pool client.Pool, _ []string) error {
				n, err := api.RotateMasterKey(cmd.Context(), pool, masters, force)
				if errors.Is(err, api.ErrKeyNotShared) {
					err = fmt.Errorf("%w; restart it with the new key, or pass --force if it has stopped", err)
				}
				if err != nil {
					return fmt.Errorf("master-key rotate: %w", err)
				}
				id := masters[0].Fingerprint()
				return out.print(cmd, map[string]any{"master_key": id, "reencrypted": n}, func(w io.Writer) {
					fmt.Fprintf(w, "master key\tSHA-256 %s…\nre-encrypted keys\t%d\n", id, n)
				})
			})(cmd, args)
		},
	}
	c.flags(rotate.Flags())
	out.flag(rotate)
	rotate.Flags().StringSliceVar(&texts, "master-key", nil,
		"the new base64 `key`, followed by the one that it replaces; prefer $ZEPH_S3_MASTER_KEY_FILE")
	rotate.Flags().BoolVar(&force, "force", false, "rotate even if a gateway that is missing the new key may be running")
	useEnvironment(rotate)
	cmd := &cobra.Command{Use: "master-key", Short: "Change the master key for encrypted objects", RunE: daemon.OneOf}
	cmd.AddCommand(rotate)
	return cmd
}

// parseMasterKeys parses the values of --master-key.
func parseMasterKeys(texts []string) (masters []api.MasterKey, err error) {
	for _, text := range texts {
		key, err := api.ParseMasterKey(text)
		if err != nil {
			return nil, fmt.Errorf("--master-key: %w", err)
		}
		masters = append(masters, key)
	}
	return masters, nil
}

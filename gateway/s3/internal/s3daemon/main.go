// Package s3daemon implements the commands of zeph-s3.
package s3daemon

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/gateway/s3/internal/api"
	"zeph/internal/run/daemon"
	"zeph/pkg/client"
)

// Main runs zeph-s3, and returns its exit code.
func Main() int { return daemon.Main(command()) }

func command() *cobra.Command {
	root := &cobra.Command{Use: "zeph-s3", Short: "An S3 server in front of a Zeph cluster", RunE: daemon.OneOf}
	root.AddCommand(runCommand(), keyCommand(), masterKeyCommand(), featuresCommand(), dataPoolsCommand(),
		restoreCommand(), backupCommand(), lifecycleCommand(), checkCommand())
	return root
}

// cluster selects a cluster and the pool that holds the buckets.
type cluster struct {
	file, name, keyring string
	pool                string
}

func (c *cluster) flags(f *pflag.FlagSet) {
	f.StringVar(&c.file, "cluster", "", "cluster `file` (default $ZEPH_CLUSTER, then ./zeph.yaml, then the running lab's)")
	f.StringVar(&c.name, "name", "", "`name` to connect as, such as client.s3 (default client.admin)")
	f.StringVar(&c.keyring, "keyring", "", "keyring `file` with the key (default $ZEPH_KEYRING, then next to the cluster file)")
	f.StringVar(&c.pool, "pool", "s3", "`pool` with the buckets")
}

// openClient connects to a cluster. Tests replace it.
var openClient = client.Open

func (c *cluster) open(ctx context.Context) (*client.Client, error) {
	return openClient(ctx, func(o *client.OpenOptions) {
		o.ClusterFile, o.Keyring, o.Name, o.Software = c.file, c.keyring, c.name, daemon.Software("zeph-s3")
		o.Unreachable, o.RefuseQuota = api.Unreachable, true
	})
}

// withPool returns the run function for a command that operates on the pool that find supplies.
func (c *cluster) withPool(
	find func(context.Context, *client.Client) (client.Pool, error), f func(*cobra.Command, client.Pool, []string) error,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		cl, err := c.open(cmd.Context())
		if err != nil {
			return err
		}
		defer cl.Close()
		pool, err := find(cmd.Context(), cl)
		if err != nil {
			return err
		}
		return f(cmd, pool, args)
	}
}

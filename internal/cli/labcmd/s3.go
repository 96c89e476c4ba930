//go:build !windows

package labcmd

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/lab"
)

// checkS3Flags validates the S3 flags and checks that zeph-s3 is installed. Any other S3 flag implies --s3.
func checkS3Flags(cmd *cobra.Command, opts *lab.Options) error {
	if cmd.Flags().Changed(flagS3Listen) {
		if err := checkAddress(cmd, flagS3Listen, opts.S3At, "0.0.0.0:9000"); err != nil {
			return err
		}
		opts.S3 = true
	}
	opts.S3 = opts.S3 || opts.S3ACLs || len(opts.S3KMSKeys) > 0
	if !opts.S3 {
		return nil
	}
	_, err := lab.FindS3() // fail now rather than after the cluster has started
	return err
}

// s3HelpFlags are the flags of zeph lab up that the help of zeph s3 lists.
var s3HelpFlags = []string{flagS3Listen, flagACLs, flagKMSKey, flagRemove, "mons", "osds", flagNoPage}

// s3Command returns a variant of zeph lab up whose defaults suit a development S3 server.
func s3Command(a *app.App) *cobra.Command {
	l := &labFlags{app: a}
	cmd := labUpCommand(a, l)
	cmd.Use, cmd.Short = "s3", "Run a development S3 server on a local cluster"
	cmd.Long = `Start a local cluster with an S3 gateway in front of it. Ctrl-C stops both and keeps their data,
unless you ask for a temporary server with --rm. The command prints the endpoint and the keys.

The root user and the initial buckets come from ZEPH_S3_ACCESS_KEY, ZEPH_S3_SECRET_KEY and
ZEPH_S3_BUCKETS, or from MINIO_ROOT_USER, MINIO_ROOT_PASSWORD and MINIO_DEFAULT_BUCKETS.

This is short for "zeph lab up --s3 --foreground --no-pool", so it takes that command's other flags too.`
	cmd.Example = "  zeph s3                                serve on 127.0.0.1:9000, with three replicas on six OSDs\n" +
		"  zeph s3 --mons 1 --osds 1 --no-page    run the smallest server, with one replica and no web UI\n" +
		"  zeph s3 --rm                           run a temporary server, which Ctrl-C removes\n" +
		"  zeph s3 --s3-listen 0.0.0.0:9000       serve other machines too, without TLS"
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = !slices.Contains(s3HelpFlags, f.Name) })
	cmd.Flags().Lookup(flagRemove).Usage = "create a new cluster, and remove its data on exit"
	for _, name := range []string{flagS3, flagForeground, "no-pool"} {
		f := cmd.Flags().Lookup(name)
		_ = f.Value.Set("true") // fails only for a non-boolean value
		f.DefValue = "true"
	}
	cmd.PersistentFlags().StringVar(&l.dir, "dir", "", "the cluster's data `DIR` (default as for zeph lab up)")
	return cmd
}

//go:build !windows

package labcmd

import (
	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/lab"
)

// checkS3Flags validates the S3 flags and checks that zeph-s3 is installed. Giving an address implies --s3.
func checkS3Flags(cmd *cobra.Command, opts *lab.Options) error {
	if cmd.Flags().Changed(flagS3Listen) {
		if err := checkAddress(cmd, flagS3Listen, opts.S3At, "0.0.0.0:9000"); err != nil {
			return err
		}
		opts.S3 = true
	}
	if !opts.S3 {
		return nil
	}
	_, err := lab.FindS3() // fail now rather than after the cluster has started
	return err
}

// s3Command returns a variant of zeph lab up whose defaults suit a development S3 server.
func s3Command(a *app.App) *cobra.Command {
	l := &labFlags{app: a}
	cmd := labUpCommand(a, l)
	cmd.Use, cmd.Short = "s3", "Run an S3 server for development, on a cluster of this machine, until interrupted"
	cmd.Long = "Start a cluster of processes on this machine, and an S3 server in front of it. Ctrl-C ends both, and their data stays. This is\n" +
		"zeph lab up --s3 --foreground --no-pool. Root user and first buckets come from ZEPH_S3_ACCESS_KEY, ZEPH_S3_SECRET_KEY and\n" +
		"ZEPH_S3_BUCKETS, or from MINIO_ROOT_USER, MINIO_ROOT_PASSWORD and MINIO_DEFAULT_BUCKETS."
	for _, name := range []string{flagS3, flagForeground, "no-pool"} {
		f := cmd.Flags().Lookup(name)
		_ = f.Value.Set("true") // fails only for a non-boolean value
		f.DefValue = "true"
	}
	cmd.PersistentFlags().StringVar(&l.dir, "dir", "", "`FOLDER` of the cluster, with all its data (default as for zeph lab up)")
	return cmd
}

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/client"
)

// app is one run of the program, with its streams and the values of the global flags.
type app struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	output         format
	cluster        string        // the cluster file of --cluster; "": not given
	name           string        // the client of --name, such as client.bob; "": not given
	keyring        string        // the file or folder of --keyring; "": not given
	timeout        time.Duration // limit for each request to a cluster
	waitQuota      bool          // writes to a pool that has reached its quota wait for space

	connect func(context.Context, *app) (commander, error)      // connects to a cluster, to send commands
	open    func(context.Context, *app) (*client.Client, error) // connects to a cluster, to work on objects

	cleansUp      atomic.Bool // the command cleans up when it is interrupted, so the process must not exit before it has ended
	breaksCluster atomic.Bool // the command injects faults into a cluster, and undoes them when it is interrupted
}

// addFlags adds the global flags to the root command, and sets their values to the defaults.
func (a *app) addFlags(root *cobra.Command) {
	root.PersistentFlags().VarP(&a.output, "output", "o", "output `FORMAT`: "+strings.Join(formatNames, ", "))
	root.PersistentFlags().StringVar(&a.cluster, "cluster", "", "cluster `FILE` (default $ZEPH_CLUSTER, then ./zeph.yaml, then the one of the running lab, then /etc/zeph/zeph.yaml)")
	root.PersistentFlags().StringVar(&a.name, "name", "", "`NAME` to connect as, such as client.bob (default client.admin)")
	root.PersistentFlags().StringVar(&a.keyring, "keyring", "", "keyring `FILE` with the key, or a folder with such files (default $ZEPH_KEYRING, then beside the cluster file)")
	root.PersistentFlags().DurationVar(&a.timeout, "timeout", 30*time.Second, "limit for each request to a cluster")
	root.PersistentFlags().BoolVar(&a.waitQuota, "wait-quota", false, "if a pool has reached its quota, wait up to --timeout for space instead of failing")
}

// warn prints a warning to stderr.
func (a *app) warn(format string, args ...any) {
	fmt.Fprintf(a.stderr, "zeph: warning: "+format+"\n", args...)
}

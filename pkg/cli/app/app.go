package app

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/render"
	"zeph/pkg/client"
)

// App is one run of the program, with its streams and the values of the global flags.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Output         render.Format
	Cluster        string        // the cluster file of --cluster; "": not given
	Name           string        // the client of --name, such as client.bob; "": not given
	keyring        string        // the file or folder of --keyring; "": not given
	KeyFile        string        // the file of --keyfile, a flag of ceph and rados; "": not given
	Timeout        time.Duration // limit for each request to a cluster
	waitQuota      bool          // writes to a pool that has reached its quota wait for space

	Connect func(context.Context, *App) (Commander, error)      // connects to a cluster, to send commands
	Open    func(context.Context, *App) (*client.Client, error) // connects to a cluster, to work on objects

	CleansUp      atomic.Bool // the command cleans up when it is interrupted, so the process must not exit before it has ended
	BreaksCluster atomic.Bool // the command injects faults into a cluster, and undoes them when it is interrupted
}

// AddFlags adds the global flags to the root command, and sets their values to the defaults.
func (a *App) AddFlags(root *cobra.Command) {
	root.PersistentFlags().VarP(&a.Output, "output", "o", "output `FORMAT`: "+strings.Join(render.FormatNames, ", "))
	root.PersistentFlags().StringVar(&a.Cluster, "cluster", "", "cluster `FILE` (default $ZEPH_CLUSTER, then ./zeph.yaml, then the one of the running lab, then /etc/zeph/zeph.yaml)")
	root.PersistentFlags().StringVar(&a.Name, "name", "", "`NAME` to connect as, such as client.bob (default client.admin)")
	root.PersistentFlags().StringVar(&a.keyring, "keyring", "", "keyring `FILE` with the key, or a folder with such files (default $ZEPH_KEYRING, then beside the cluster file)")
	root.PersistentFlags().DurationVar(&a.Timeout, "timeout", 30*time.Second, "limit for each request to a cluster")
	root.PersistentFlags().BoolVar(&a.waitQuota, "wait-quota", false, "if a pool has reached its quota, wait up to --timeout for space instead of failing")
}

// Warn prints a warning to stderr.
func (a *App) Warn(format string, args ...any) {
	fmt.Fprintf(a.Stderr, "zeph: warning: "+format+"\n", args...)
}

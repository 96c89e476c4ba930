package app

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/render"
	"zeph/internal/net/clienttransport"
	"zeph/internal/net/sockbuf"
	"zeph/internal/view"
	"zeph/pkg/client"
)

// App holds the streams and the global flags of one invocation of zeph.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Output         render.Format
	Cluster        string                 // value of --cluster, or empty
	Name           string                 // value of --name, such as client.bob, or empty
	keyring        string                 // value of --keyring, a file or directory, or empty
	KeyFile        string                 // value of the --keyfile flag of the ceph and rados commands, or empty
	Timeout        time.Duration          // timeout for each request to the cluster
	isGiven        func(flag string) bool // reports whether a global flag is on the command line
	waitQuota      bool                   // whether writes to a pool at its quota wait for space

	Connect func(context.Context, *App) (Commander, error)      // connects for administrative commands
	Open    func(context.Context, *App) (*client.Client, error) // connects for object operations
	// Observer implements Observe. It is nil on systems without labs.
	Observer func(hasTrouble bool) ([]view.Daemon, []view.Fault)
	// Destructive is set if the command must not guess between the installed cluster and a lab that has stopped.
	Destructive bool
	// SkipCompletions is set if the command line is known not to be a shell's request for completions.
	SkipCompletions bool

	CleansUp      atomic.Bool // set if the command cleans up after an interrupt, so the process must not exit early
	BreaksCluster atomic.Bool // set if the command injects faults, which it undoes after an interrupt

	cleanup     atomic.Pointer[cleanup] // see OnInterrupt
	namedFaults atomic.Bool             // see NameFaults
}

const defaultTimeout = 30 * time.Second

// givenTimeout returns Timeout, or 0 if it is the default, which the client extends on a slow link.
func (a *App) givenTimeout() time.Duration {
	if a.Timeout == defaultTimeout && a.isGiven != nil && !a.isGiven("timeout") {
		return 0
	}
	return a.Timeout
}

// AddFlags adds the global flags to the root command and resets them to their defaults.
func (a *App) AddFlags(root *cobra.Command) {
	root.PersistentFlags().VarP(&a.Output, "output", "o", "output `FORMAT`: "+strings.Join(render.FormatNames, ", "))
	root.PersistentFlags().StringVar(&a.Cluster, "cluster", "", "cluster `FILE` (default $ZEPH_CLUSTER, then ./zeph.yaml, then the running lab's or /etc/zeph/zeph.yaml)")
	root.PersistentFlags().StringVar(&a.Name, "name", "", "`NAME` to connect as, such as client.bob (default client.admin)")
	root.PersistentFlags().StringVar(&a.keyring, "keyring", "", "keyring `FILE`, or a directory of keyrings (default $ZEPH_KEYRING, then next to the cluster file)")
	root.PersistentFlags().DurationVar(&a.Timeout, "timeout", defaultTimeout, "timeout for each request to the cluster")
	a.isGiven = root.PersistentFlags().Changed
	root.PersistentFlags().BoolVar(&a.waitQuota, "wait-quota", false, "if a pool has reached its quota, wait up to --timeout for space instead of failing")
	root.PersistentFlags().Func("messenger", "`TRANSPORT` for all messages: zmq or zmq4 (default $ZEPH_MESSENGER, then zmq)", selectMessenger)
	for _, o := range []sockbuf.Option{sockbuf.Send, sockbuf.Receive} {
		root.PersistentFlags().Func(o.Flag, o.Usage(), o.Export)
	}
}

// selectMessenger sets the transport in the environment, so that it also applies to the daemons that a command starts.
func selectMessenger(name string) error {
	if err := clienttransport.Check(name); err != nil {
		return err
	}
	return os.Setenv(clienttransport.Variable, name)
}

// WarnOfBuffers prints a warning for each buffer size that the kernel caps, unless it has done so before.
func (a *App) WarnOfBuffers() {
	for _, text := range clienttransport.Warnings() {
		if _, isRepeated := bufferWarnings.LoadOrStore(text, true); !isRepeated {
			a.Warn("%s", text)
		}
	}
}

// bufferWarnings holds the warnings that have been printed. Like the sizes, they belong to the process.
var bufferWarnings sync.Map

// Warn prints a warning to stderr.
func (a *App) Warn(format string, args ...any) {
	fmt.Fprintf(a.Stderr, "zeph: warning: "+format+"\n", args...)
}

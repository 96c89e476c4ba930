package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"

	"zeph/internal/cli/cmdline"
	"zeph/internal/run/guarded"
	"zeph/internal/run/realtime"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Options returns the options for connecting to the cluster.
func (a *App) Options() client.OpenOptions {
	return client.OpenOptions{ClusterFile: a.Cluster, Destructive: a.Destructive, Keyring: a.keyring, KeyFile: a.KeyFile, Config: client.Config{
		Name: a.Name, Timeout: a.givenTimeout(), Software: "zeph " + ThisBuild().Version,
		OnWaiting: a.waitPrinter(), RefuseQuota: !a.waitQuota,
	}}
}

// ReadCluster returns the parsed cluster file, with the keys that the user selected loaded into it, and the file's
// path.
func (a *App) ReadCluster() (*realtime.Cluster, string, error) {
	o := a.Options()
	cluster, path, err := o.ReadCluster()
	return cluster, path, splitAdvice(err)
}

// OpenClient connects to the cluster. The client reports on stderr whenever an operation has to wait.
func OpenClient(ctx context.Context, a *App) (*client.Client, error) {
	a.WarnOfBuffers()
	c, err := client.Open(ctx, func(o *client.OpenOptions) { *o = a.Options() })
	if _, missing := os.Lstat("zeph.yaml"); err == nil && missing == nil && cmp.Or(a.Cluster, client.SelectedClusterFile()) == "" {
		a.Warn("./zeph.yaml is empty, so this command uses the running lab; to silence this, remove the file")
	}
	if err == nil && c.Cluster().Keys.Inline != nil {
		a.warnIfExposed(cmp.Or(a.Cluster, client.SelectedClusterFile(), client.InstalledClusterFile))
	}
	return c, splitAdvice(err)
}

// warnIfExposed warns if every user can read a cluster file that contains a key, as they can after a shell redirection
// with the usual umask.
func (a *App) warnIfExposed(path string) {
	if info, err := os.Stat(path); err == nil && info.Mode()&0o004 != 0 && runtime.GOOS != "windows" {
		a.Warn("%s contains a secret key, and other users can read it; run: chmod 600 %s", path, shell.Quote(path))
	}
}

// splitAdvice separates the advice in a client.OpenError (what the user should try next) from the error text, so that
// the advice is printed on its own line.
func splitAdvice(err error) error {
	if advised := (*client.OpenError)(nil); errors.As(err, &advised) {
		return cmdline.WithAdvice(advised.Err, "%s", advised.Next)
	}
	return err
}

// waitPrinter returns a function that reports on stderr why an operation is waiting, suppressing consecutive
// duplicates.
func (a *App) waitPrinter() func(why string) {
	var mu sync.Mutex
	var last string
	return func(why string) {
		mu.Lock()
		defer mu.Unlock()
		if why != last {
			a.nameActiveFaults()
			fmt.Fprintf(a.Stderr, "zeph: waiting: %s\n", why)
		}
		last = why
	}
}

// ClusterConnection implements Commander with the client library.
type ClusterConnection struct{ *client.Client }

// ConnectCluster connects to the cluster for sending commands.
func ConnectCluster(ctx context.Context, a *App) (Commander, error) {
	c, err := OpenClient(ctx, a)
	if err != nil {
		return nil, err
	}
	return ClusterConnection{c}, nil
}

// MonCommand sends an operator's command, which is rejected if it is harmful and not confirmed: see
// internal/core/guard.
func (c ClusterConnection) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	return splitAnswer(guarded.Operator(ctx, c.Client, name, args))
}

func (c ClusterConnection) PGCommand(ctx context.Context, pg, name string, args map[string]string) ([]byte, string, error) {
	id, err := osdmap.ParsePGID(pg)
	if err != nil {
		return nil, "", err
	}
	return splitAnswer(c.Client.PGCommand(ctx, id, name, args))
}

func (c ClusterConnection) OSDCommand(ctx context.Context, osd osdmap.OSDID, name string) ([]byte, error) {
	raw, _, err := splitAnswer(c.Client.OSDCommand(ctx, osd, name, nil))
	return raw, err
}

func (c ClusterConnection) Map(ctx context.Context) (*osdmap.Map, error) {
	return c.Client.Map(ctx, client.MapOptions{Fresh: true})
}

func splitAnswer(answer *client.Answer, err error) ([]byte, string, error) {
	if err != nil {
		return nil, "", err
	}
	return answer.JSON, answer.Text, nil
}

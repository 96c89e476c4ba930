package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/core/compat"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
	"zeph/internal/text/shell"
	"zeph/internal/text/textfile"
	"zeph/pkg/wire"
)

// OpenOptions configures Open. Zero values select the same defaults as the command line.
type OpenOptions struct {
	// ClusterFile is the path of the cluster file. By default Open tries $ZEPH_CLUSTER and ./zeph.yaml, and then uses
	// the running lab's file or InstalledClusterFile. If the machine has both, it fails instead of guessing.
	ClusterFile string
	// Destructive makes Open also fail if the lab beside an installed cluster has stopped, but has not been removed. Set
	// it if the program destroys data, and may have been meant for that lab.
	Destructive bool
	// Keyring is the path of a keyring file or a directory of keyring files. By default Open tries $ZEPH_KEYRING, the
	// keyrings next to the cluster file, and the keyring saved by a previous login, in that order.
	Keyring string
	KeyFile string // optional file with just the client's key; overrides the key in the keyring

	// Config holds all other settings. Its Name field may include the "client." prefix. Open defaults Config.Cluster to
	// the contents of the cluster file.
	Config
}

// Open connects to the same cluster that the zeph command would use: the one in $ZEPH_CLUSTER or ./zeph.yaml, or the
// running lab. It also searches for the client's key in the same places as that command. Pass functions to change the
// options:
//
//	c, err := client.Open(ctx, func(o *client.OpenOptions) { o.Name = "bob" })
func Open(ctx context.Context, change ...func(*OpenOptions)) (*Client, error) {
	var o OpenOptions
	for _, f := range change {
		f(&o)
	}
	path := "the options"
	if o.Cluster == nil {
		var err error
		if o.Cluster, path, err = o.ReadCluster(); err != nil {
			return nil, err
		}
	} else if o.Keyring != "" {
		c := *o.Cluster
		c.Keys.Path = o.Keyring
		o.Cluster = &c
	}
	if o.KeyFile != "" {
		c, err := o.withKeyFile(*o.Cluster)
		if err != nil {
			return nil, fmt.Errorf("key file: %w", err)
		}
		o.Cluster, o.Name = c, o.Entity()
	}
	if err := o.CheckKeyring(o.Cluster); err != nil {
		return nil, o.adviseOnKeys(err)
	}
	o.Name = strings.TrimPrefix(o.Name, "client.")
	if err := o.defaultTransport(); err != nil {
		return nil, err
	}
	c, err := Connect(ctx, o.Config)
	switch {
	case err == nil:
		return c, nil
	case WantsKey(err):
		return nil, o.adviseOnKeys(err)
	case errors.Is(err, wire.NoAccess), errors.Is(err, context.Canceled), errors.Is(err, compat.ErrTooOld):
		return nil, err
	case errors.Is(err, wire.WrongCluster) && o.Cluster.Proxy != "":
		return nil, &OpenError{err, path + " is from an earlier cluster: " +
			"replace it with the output of zeph relay config" + composeAdvice(filepath.Dir(path))}
	case errors.Is(err, wire.WrongCluster):
		return nil, &OpenError{err, path + " is from an earlier cluster: replace it with the current cluster's file"}
	case o.Cluster.Proxy != "":
		if down := whyProxyIsDown(o.Cluster.Proxy); down != "" {
			return nil, &OpenError{&proxyError{down + ", which " + path + " names", err}, proxyAdvice}
		}
		return nil, &OpenError{err, "check that the proxy " + o.Cluster.Proxy + " and the cluster are running; their addresses are from " + path +
			"; if the cluster was recreated, replace that file with the output of zeph relay config" +
			composeAdvice(filepath.Dir(path))}
	}
	return nil, &OpenError{err, "check that the cluster is running; the monitors' addresses are from " + path +
		"; if all were replaced: zeph mon refresh --from HOST"}
}

// withKeyFile returns a copy of c that uses the key in KeyFile. The public keys that authenticate the monitors still
// come from a keyring.
func (o *OpenOptions) withKeyFile(c realtime.Cluster) (*realtime.Cluster, error) {
	text, err := os.ReadFile(o.KeyFile)
	if err != nil {
		return nil, err
	}
	e := auth.Entry{Name: o.Entity()}
	if e.Key, err = auth.ParseKey(textfile.Value(text)); err != nil {
		return nil, fmt.Errorf("%s: %w", o.KeyFile, err)
	}
	if e.Cluster, err = c.Keys.ClusterKeys(e.Name); err != nil {
		return nil, err
	}
	c.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{e}}
	return &c, nil
}

// OpenError is an error from Open that includes advice for the user.
type OpenError struct {
	Err  error
	Next string // what to do next, such as "to start a lab: zeph lab up"
}

// Error returns the error and the advice.
func (e *OpenError) Error() string { return fmt.Sprintf("%v (%s)", e.Err, e.Next) }

// Unwrap returns the error without the advice.
func (e *OpenError) Unwrap() error { return e.Err }

// ReadCluster finds and reads the cluster file, and also returns its path.
func (o *OpenOptions) ReadCluster() (c *Cluster, path string, err error) {
	if path = cmp.Or(o.ClusterFile, SelectedClusterFile()); path == "" {
		path, err = runninglab.Choose(InstalledClusterFile, o.Destructive)
		switch both, isAmbiguous := errors.AsType[*runninglab.AmbiguousError](err); {
		case err == nil:
		case isAmbiguous:
			return nil, "", &OpenError{err, both.Advice()}
		case !errors.Is(err, runninglab.ErrNone):
			return nil, "", &OpenError{err, "select one: ZEPH_CLUSTER=DIR/zeph.yaml"}
		default:
			err = fmt.Errorf("no cluster file: $ZEPH_CLUSTER is not set, there is no ./zeph.yaml, and %w", err)
			return nil, "", &OpenError{err, "to start a lab: zeph lab up" + composeAdvice(".")}
		}
	}
	if isEmptyFile(path) {
		return nil, path, &OpenError{fmt.Errorf("cluster file %s is empty", path),
			"the command that was to write it may have failed: repeat that command, or remove the file" +
				composeAdvice(filepath.Dir(path))}
	}
	c, err = realtime.ReadCluster(path)
	if missing := (*fs.PathError)(nil); errors.Is(err, fs.ErrNotExist) && errors.As(err, &missing) {
		return nil, path, &OpenError{fmt.Errorf("cluster file %s: %w", path, missing.Err), "a lab's directory has one: zeph lab up"}
	}
	if err != nil {
		return nil, path, err
	}
	if o.Keyring != "" {
		c.Keys.Path = o.Keyring
	}
	return c, path, nil
}

// InstalledClusterFile is the path of the cluster file for a system-wide installation, whose daemons run under systemd.
const InstalledClusterFile = "/etc/zeph/zeph.yaml"

// SelectedClusterFile returns the path of the cluster file that the user has selected through $ZEPH_CLUSTER or
// ./zeph.yaml, or "" if there is none. An empty ./zeph.yaml, which a failed command's redirection leaves behind, does
// not hide a running lab. It does hide an installed cluster, which must not get commands that were meant for another.
func SelectedClusterFile() string {
	if path := os.Getenv("ZEPH_CLUSTER"); path != "" {
		return path
	}
	const here = "zeph.yaml"
	// Use Lstat so that a dangling symlink causes an error instead of a fallback to another cluster.
	if _, err := os.Lstat(here); err != nil {
		return ""
	}
	if isEmptyFile(here) {
		if _, err := runninglab.Lab(); err == nil {
			return ""
		}
	}
	return here
}

// isEmptyFile reports whether path is a regular file without content.
func isEmptyFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0
}

// CheckKeyring returns an error if Keyring names a file that has no key for the client, because a user who selects a
// keyring does not intend to connect without a key.
func (o *OpenOptions) CheckKeyring(c *Cluster) error {
	if o.Keyring == "" || (o.Name == "" && c.Keys.OnlyClient() != "") {
		return nil
	}
	_, err := c.Keys.Find(o.Entity())
	if _, mon := c.Keys.Find(auth.MonName); mon == nil {
		return nil
	}
	return err
}

// Entity returns the client's name with its type, such as client.bob.
func (o *OpenOptions) Entity() string {
	return "client." + strings.TrimPrefix(cmp.Or(o.Name, "admin"), "client.")
}

// WantsKey reports whether err means that the client is missing credentials: either a request was rejected as
// unauthenticated, or the client's key was not found.
func WantsKey(err error) bool {
	refused := (*wire.Error)(nil)
	return (errors.As(err, &refused) && refused.Keys) || errors.As(err, new(*realtime.NoKeyError))
}

func (o *OpenOptions) adviseOnKeys(err error) error {
	return &OpenError{err, "select a keyring: ZEPH_KEYRING=FILE; an administrator prints one: zeph auth get " + shell.Quote(o.Entity())}
}

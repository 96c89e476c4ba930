//go:build !windows

package servecmd

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/weblink"
	"zeph/internal/run/daemon"
	"zeph/internal/run/logcap"
	"zeph/internal/web/serve"
	"zeph/internal/web/ui"
	"zeph/pkg/client"
)

const defaultListen = "127.0.0.1:9283"

// isCompose reports whether this process runs in the service "serve" of the Compose cluster.
func isCompose() bool { return os.Getenv("ZEPH_DEPLOYMENT") == softstate.Compose }

// Command returns zeph serve.
func Command(a *app.App) *cobra.Command {
	var listen, act string
	var hosts []string
	cmd := cmdline.Verb("serve", "Serve the web UI and Prometheus metrics", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		cluster, path, err := a.ReadCluster()
		if err == nil {
			path, err = filepath.Abs(path)
		}
		if err != nil {
			return err
		}
		o := a.Options()
		if err := o.CheckKeyring(cluster); err != nil {
			return err
		}
		for _, host := range hosts {
			if host == "" || strings.ContainsAny(host, ":/*, ") {
				return cmdline.Usagef(cmd, "--allow-host %q: expected one host name, such as zeph.example.com", host)
			}
		}
		config := serve.Config{Name: filepath.Base(filepath.Dir(path)), Version: app.ThisBuild().Version, Lab: lab.OfClusterFile(path)}
		config.Hosts, config.LinkCommand = hosts, linkCommand(cmd, config.Lab)
		config.Token = func() (string, error) {
			owner, err := ownerOf(a)
			if err != nil {
				return "", err
			}
			return owner.Token()
		}
		config.Connect = func(ctx context.Context) (*client.Client, error) { return app.OpenClient(ctx, a) }
		withCourse, err := offersCourse(cmd, config.Lab != nil)
		if err != nil {
			return err
		}
		if withCourse {
			proxy, err := newCourse(a)
			if err != nil {
				return err
			}
			defer proxy.Close()
			config.Course = proxy
		}
		at, err := app.ListenHTTP(cmd, listen)
		if err != nil {
			return err
		}
		if config.Act, err = whatToAct(cmd, act, at.Addr(), config.Lab); err != nil {
			return errors.Join(err, at.Close())
		}
		if config.Lab == nil {
			config.FaultsDir = os.Getenv(fault.DirEnv)
			config.Compose = isCompose() && act == ""
		}
		server, err := serve.New(config)
		if err != nil {
			return errors.Join(err, at.Close())
		}
		if err := printServing(a, weblink.Owner{Cluster: cluster, Name: a.Name}, at.Addr(), config.LinkCommand); err != nil {
			return errors.Join(err, at.Close())
		}
		ctx := cmd.Context()
		if strings.HasPrefix(listen, daemon.Inherited) {
			ctx = untilLabEnds(ctx, filepath.Dir(path))
			go logcap.Watch(ctx)
		}
		daemon.KeepWithinMemory(ctx)
		return server.Run(ctx, at)
	})
	cmd.Flags().StringVar(&listen, "listen", defaultListen, "`ADDRESS` to listen on; port 0 picks a free port")
	cmd.Flags().StringVar(&act, "act", "", "`ACTIONS` that the web UI allows its owner: none, operator (such as marking OSDs out) or faults (also inject faults into a lab) (default faults for a lab, otherwise none)")
	cmd.Flags().StringArrayVar(&hosts, "allow-host", nil, "also serve the web UI under this host `NAME`, such as a proxy's; may be repeated")
	cmd.Flags().Bool("course", false, "also serve the course, whose simulated clusters run on this machine (default $"+courseVariable+", or else true for a lab)")
	a.CompleteFlag(cmd, "act", cobra.FixedCompletions(serve.Acts(), cobra.ShellCompDirectiveNoFileComp))
	cmd.AddCommand(serveLinkCommand(a), courseChildCommand())
	return cmd
}

// whatToAct returns the actions that the web UI is allowed to take. By default, all actions are allowed if the cluster
// is a lab and the web UI is reachable only from this machine; otherwise none are.
func whatToAct(cmd *cobra.Command, act string, at net.Addr, l *lab.Lab) (serve.Act, error) {
	if act == "" {
		if l == nil || !ui.IsLocal(at) {
			return serve.None, nil
		}
		return serve.Faults, nil
	}
	known, err := serve.ParseAct(act)
	switch {
	case err != nil:
		return known, cmdline.Usagef(cmd, "--act %w", err)
	case known == serve.Faults && l == nil:
		return known, cmdline.Usagef(cmd, "--act faults: this cluster is not a lab: its cluster file is not in a lab's directory")
	case known != serve.None && !ui.IsLocal(at):
		return known, cmdline.WithAdvice(cmdline.Usagef(cmd, "--act %s with --listen %v: the owner's link would cross the network unencrypted", act, at),
			"listen on 127.0.0.1 and use an SSH tunnel from elsewhere: ssh -L 9283:127.0.0.1:9283 HOST")
	}
	return known, nil
}

// untilLabEnds returns a context that is canceled once this process is no longer the web UI server of the lab in dir.
// That happens if another process removes or stops the lab but leaves this process running.
func untilLabEnds(ctx context.Context, dir string) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for lab.Sleep(ctx, 10*time.Second) == nil {
			if l, err := lab.Open(dir); err != nil || !l.HasPage(os.Getpid()) {
				return
			}
		}
	}()
	return ctx
}

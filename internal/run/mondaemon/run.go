package mondaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/net/hostaddr"
	"zeph/internal/net/login"
	"zeph/internal/run/consensus"
	"zeph/internal/run/daemon"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

func runCommand() *cobra.Command {
	s, first := new(settings), false
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the monitor from its data directory",
		Long: `Run the monitor from its data directory.

With --mkfs and an empty directory, a monitor joins the cluster if that is already running, and replaces any stopped
monitor with the same name. The cluster file need not list the new monitor: --public-addr or --public-network sets its
address, which the directory then remembers. The monitor also needs zeph.mon.keyring next to the cluster file, unless
the cluster has no keys.`,
		Example: "  zeph-mon run --mkfs --name a --data mon.a\n" +
			"  zeph-mon run --mkfs --name d --data /var/lib/zeph/mon.d --public-addr 10.0.0.4",
		Args: daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := errors.Join(s.validate(), s.public.complete(cmd.Flags())); err != nil {
				return err
			}
			ctx, serves := cmd.Context(), daemon.ReportStart()
			if _, err := os.Stat(filepath.Join(s.Data, identityName)); first && errors.Is(err, fs.ErrNotExist) {
				s.isNew = true
				err := s.create(ctx, s.Logger(cmd.ErrOrStderr()).With("mon", s.name))
				if ctx.Err() != nil {
					return nil
				}
				if err != nil {
					return err
				}
			}
			return hostaddr.Explain(s.run(ctx, serves, cmd.OutOrStdout(), cmd.ErrOrStderr()), "correct the cluster file on every host")
		},
	}
	s.flags(cmd.Flags())
	s.public.flags(cmd.Flags())
	cmd.Flags().BoolVar(&first, "mkfs", false, "create the directory first if it does not exist: for a new cluster, or to add or replace a monitor")
	cmd.Flags().StringVar(&s.deployment, "deployment", "",
		"`tool` whose commands the health advice names: compose or kubernetes (default: systemd's and a lab's)")
	cmd.Flags().BoolVar(&s.plainCrush, "plain-crush", false,
		"start a new cluster as a lab does, with plain CRUSH and the balancer off; give it to all monitors")
	return cmd
}

// run runs the monitor until ctx is done or an error occurs, and calls the serves callback once the monitor is ready.
// If the monitor discovers that it had an earlier data directory that was lost, it rejoins the cluster with a new
// identity.
func (s *settings) run(ctx context.Context, serves func(), stdout, stderr io.Writer) error {
	ready := sync.OnceFunc(func() {
		fmt.Fprintf(stdout, "ready mon.%s\n", s.name)
		serves()
	})
	s.WarnOfBuffers(s.Logger(stderr).With("mon", s.name))
	serve := func() error { return s.serve(ctx, ready, stderr) }
	for {
		err := s.Supervise(ctx, s.Logger(stderr).With("mon", s.name), serve, consensus.ErrDisk)
		if errors.Is(err, errNewAddress) {
			continue
		}
		if !errors.Is(err, consensus.ErrEmptied) {
			return err
		}
		id, err2 := s.renew()
		if err2 != nil {
			return errors.Join(err, err2)
		}
		s.Logger(stderr).Warn("the cluster already exists, but this directory is new: joining as a new member", "mon", s.name, "old", id.replaces.String(), "new", id.store.String(), "why", err)
	}
}

const (
	// how long a monitor with a new data directory waits to learn whether it had an earlier directory that was lost
	verifyWait = 500 * time.Millisecond
	// how long a replacement monitor waits to become a member before it reports ready anyway
	rejoinWait = 10 * time.Second
)

// readyUnlessJoining calls the ready callback for a monitor that has started listening. If the monitor is not a cluster
// member yet, the call is delayed until it has joined, so that an operator who replaces the monitors one by one does
// not stop the next one too early.
func (s *settings) readyUnlessJoining(id identity, ready func(), ended <-chan struct{}) {
	var wait time.Duration
	switch {
	case id.joins && id.replaces.IsZero():
		return
	case id.joins && s.isNew:
		wait = rejoinWait
	case s.isNew:
		wait = verifyWait
	}
	select {
	case <-time.After(wait):
		ready()
	case <-ended:
	}
}

// serve runs the monitor with the directory's current identity.
func (s *settings) serve(ctx context.Context, ready func(), stderr io.Writer) error {
	m, cluster, err := s.mine()
	if err != nil {
		return err
	}
	id, err := readIdentity(s.Data)
	if err != nil {
		return err
	}
	if err := id.check(s.Data, s.name, cluster.FSID, m.Store); err != nil {
		return err
	}
	if err := s.checkExcluded(); err != nil {
		return err
	}
	if id.joins {
		if err := consensus.Renew(s.Data, id.name, id.replaces.String(), id.store.String()); err != nil {
			return err
		}
	}
	keys, err := s.keys(cluster.FSID)
	if err != nil {
		return err
	}
	s.MakePrivate(s.Logger(stderr))
	if err := s.checkLoopback(ctx, m); err != nil {
		s.Logger(stderr).Warn(err.Error())
	}
	cfg := mon.ShippedConfig()
	cfg.Name, cfg.FSID, cfg.Seed = s.name, cluster.FSID, realtime.NewSeed()
	cfg.Mons, cfg.Store, cfg.Joins = mons(cluster), id.store, id.joins
	cfg.Auth, cfg.Settings = keys.core, keys.settings
	cfg.Software, cfg.Deployment = daemon.Software("zeph-mon"), s.deployment
	cfg.ElectionTimeout = s.electionTimeout
	if s.plainCrush {
		cfg.TunePlacement = false
	}
	if err := cfg.Validate(); err != nil {
		return fmt.Errorf("cluster file %s: %w", s.Cluster, err)
	}
	var background sync.WaitGroup // tracks background work, which keeps disk I/O off the event loop
	defer background.Wait()
	lines := newArchive(filepath.Join(s.Data, "audit"), s.Logger(stderr).With("mon", s.name))
	ended := make(chan struct{})
	defer close(ended)
	background.Go(func() { lines.run(ended) })
	// Accept tokens issued to any OIDC client (the azp claim), because the trust rules check that claim later.
	checker := login.New().AnyParty()
	checking, stopChecking := context.WithCancel(ctx)
	defer stopChecking()
	file := &identityFile{dir: s.Data, id: id}
	var w *realtime.World
	other := func(e core.Effect) {
		switch e := e.(type) {
		case mon.CheckLogin:
			background.Go(func() { w.Post(checkLogin(checking, checker, e)) })
		case mon.Archive:
			lines.add(e.Records)
		case mon.Enrolled:
			ready()
			background.Go(func() {
				if err := file.update(func(id *identity) { id.joins = false }); err != nil {
					s.Logger(stderr).Warn("cannot record that the monitor is a member; the next start joins again", "mon", s.name, "err", err)
				}
			})
		default:
			panic(fmt.Sprintf("mondaemon: unknown effect %T", e))
		}
	}
	listening := func() { background.Go(func() { s.readyUnlessJoining(id, ready, ended) }) }
	w, err = s.world(m, cluster, file, keys.world, listening, other, stderr)
	if err != nil {
		return err
	}
	defer w.Close()
	background.Go(func() { watchFaults(func(ev core.Event) { w.Post(ev) }, ended) })
	cfg.Reports = announcedReports(w.Addrs(), m.Control)
	if err := s.Hold("lock", "log.db"); err != nil {
		return err
	}
	if err := s.Announce(w.Addrs()); err != nil {
		return err
	}
	s.StopWhenDispensable(ctx, cluster, s.Logger(stderr), "mon ok-to-stop", client.Args{"name": s.name, "claim": "true"})
	return s.noteExcluded(s.serveAtAddress(ctx, m, w, mon.New(cfg), s.Logger(stderr).With("mon", s.name)))
}

func (s *settings) world(m *realtime.ClusterMon, cluster *realtime.Cluster, file *identityFile, keys *realtime.Auth, ready func(), other func(core.Effect), stderr io.Writer) (*realtime.World, error) {
	s.SetName("mon." + s.name)
	transport, err := s.Transport()
	if err != nil {
		return nil, err
	}
	entity, err := wire.ParseEntity("mon." + s.name)
	if err != nil {
		return nil, err
	}
	endpoints := endpointsOf(m)
	for _, name := range listenerNames {
		if at, listed := endpoints[name]; listed && at == "" {
			return nil, fmt.Errorf("cluster file %s: mon.%s: the %s address is missing", s.Cluster, s.name, name)
		}
	}
	cache, err := s.monmapCache()
	if err != nil {
		return nil, err
	}
	listen := s.Endpoints(listenerNames, func(name string) string { return endpoints[name] })
	if listen["reports"] == "" {
		listen["reports"] = s.defaultReports(listen["control"], m.Control, s.Logger(stderr).With("mon", s.name))
	}
	maps.DeleteFunc(listen, func(_, at string) bool { return at == "" })
	store := file.id.store.String()
	return realtime.New(realtime.Config{
		Entity: entity, Auth: keys, FSID: cluster.FSID, Copy: s.Copy(), Transport: transport,
		Listen:   listen,
		Monitors: cluster.Dests(),
		Log: func(ways realtime.LogEnv) (realtime.LogMember, error) {
			deliver := func(ev core.Event) {
				if a, ok := ev.(core.Applied); ok {
					cache(a.State.(*mon.State).Monmap())
					err := file.update(func(id *identity) { id.requires |= a.State.(*mon.State).Requires() })
					if err != nil { // not fatal: the update is retried when the next log entry is applied
						ways.Logger.Warn("cannot record the features that the cluster requires", "err", err)
					}
				}
				ways.Deliver(ev)
			}
			return consensus.Open(consensus.Config{
				Dir: s.Data, Name: s.name, Store: store, Addr: m.Control, Machine: mon.Machine(),
				Call: ways.Call, Deliver: deliver, Log: ways.Logger, WaitForDisk: true, ElectionTimeout: s.electionTimeout,
				SlowDisk: func(write time.Duration) { ways.Deliver(mon.SlowDisk{Commit: write}) },
			})
		},
		LogDests: func(st core.State) []core.Dest { return st.(*mon.State).Dests() },
		Goodbye:  4 * time.Second, WallSkew: s.WallSkew,
		Logger: s.Logger(stderr).With("mon", s.name), Software: daemon.Software("zeph-mon"),
		Ready: ready, Other: other,
	})
}

// monmapCache returns a function that saves each new monmap in a cache on this host. If the data directory is lost, the
// replacement monitor can tell from the cached monmap that the cluster file is outdated.
func (s *settings) monmapCache() (func(wire.Monmap), error) {
	file, err := s.ReadCluster()
	var version uint64
	return func(m wire.Monmap) {
		if m.Version > version {
			version = m.Version
			moncache.Save(file, &m)
		}
	}, err
}

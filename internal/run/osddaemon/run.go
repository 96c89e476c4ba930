package osddaemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/core"
	"zeph/internal/core/osd"
	"zeph/internal/net/buffers"
	"zeph/internal/net/hostaddr"
	"zeph/internal/run/daemon"
	"zeph/internal/run/lastlines"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk"
	"zeph/pkg/wire"
)

const runExample = `  With a monitor running (see zeph-mon --help), and its zeph.yaml in this directory:

  zeph-osd run --mkfs --data disk1 --crush-location host=h1

  By default, a pool needs OSDs on three hosts. On a single machine, give each OSD a host name of its own.`

func runCommand() *cobra.Command {
	s := new(settings)
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the OSD whose store is in the data directory",
		Long: `Run the OSD whose store is in the data directory.

The OSD authenticates with the key in the file "keyring" in its directory. At its first start it generates that key
and registers it using the key of client.bootstrap-osd, whose keyring must be next to the cluster file (for
zeph.yaml, that is zeph.client.bootstrap-osd.keyring). Neither key is needed if the cluster does not require
authentication.

With --adopt, the OSD runs only a store that the monitors know. It leaves the directories of purged and destroyed
OSDs untouched, and exits with an error if its own directory is one of them.`,
		Example: runExample,
		Args:    daemon.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, v := range daemon.Settings(cmd.Flags()) {
				s.started = append(s.started, osd.ShownSetting(v))
			}
			if s.minID < 0 || s.minID >= osdmap.MaxOSDs {
				return daemon.Usage(fmt.Errorf("--min-id %d: expected 0 to %d", s.minID, osdmap.MaxOSDs-1))
			}
			if err := s.complete(); err != nil {
				return err
			}
			return hostaddr.Explain(s.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()), addressAdvice)
		},
	}
	s.flags(cmd.Flags())
	cmd.Flags().BoolVar(&s.make, "mkfs", false, "create the store first if there is none")
	cmd.Flags().Int32Var(&s.minID, "min-id", 0, "the lowest `id` to request for a new store, which leaves lower ids to OSDs with --id")
	cmd.Flags().BoolVar(&s.adopts, "adopt", false, "if there is no store, take over an unused one from a sibling directory")
	return cmd
}

// run runs the OSD until ctx is done or something fails.
func (s *settings) run(ctx context.Context, stdout, stderr io.Writer) (err error) {
	serves := daemon.ReportStart()
	daemon.AddHeapHeadroom()
	daemon.LimitHeapGrowth()
	cluster, err := s.ReadCluster()
	if err != nil {
		return err
	}
	if s.adopts {
		var stop context.CancelCauseFunc
		ctx, stop = context.WithCancelCause(ctx)
		defer func() {
			stop(nil)
			if errors.Is(context.Cause(ctx), errUnknownStore) {
				err = context.Cause(ctx)
			}
		}()
		s.checkOwnStore(ctx, cluster, s.Logger(stderr), stop)
		if ctx.Err() != nil {
			return nil
		}
		if s.siblings, err = lockSiblings(ctx, s.Data); err != nil {
			return err
		}
		defer s.unlockSiblings()
		if err := s.adopt(ctx, cluster, s.Logger(stderr)); err != nil {
			return err
		}
	}
	if err := s.join(ctx, stderr); err != nil {
		return err
	}
	id := osdmap.OSDID(s.id)
	s.SetName(id.String())
	log := s.Logger(stderr).With("osd", int32(id))
	s.WarnOfBuffers(log)
	for _, text := range s.overridden {
		log.Warn(text)
	}
	ready := sync.OnceFunc(func() {
		fmt.Fprintf(stdout, "ready %v\n", id)
		serves()
	})
	for {
		err := s.Supervise(ctx, log, func() error { return s.serve(ctx, cluster, log, ready) })
		if !errors.Is(err, errNewAddress) {
			return err
		}
		if err := s.findAddrs(); err != nil {
			return err
		}
	}
}

// serve opens the store and runs one incarnation of the OSD.
func (s *settings) serve(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, ready func()) (err error) {
	id := osdmap.OSDID(s.id)
	mons, known := s.Monitors(cluster, log)
	size, _ := s.size() // already validated by complete
	cfg := disk.Config{Want: &disk.Identity{FSID: cluster.FSID, OSD: id}, Size: size, Strict: true}
	cfg.ReplaceIndex, cfg.OnPanic = s.Replace, lastlines.OnPanic
	st, err := openStore(s.Data, cfg, log, func() (*osdmap.Map, error) { return s.currentMap(ctx, cluster) })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	s.unlockSiblings() // the store's own lock protects it now
	if _, err := begin(st, st.Identity()); err != nil {
		return err
	}
	if err := s.enroll(ctx, cluster, log, s.register); err != nil {
		return err
	}
	s.MakePrivate(log)
	keys, err := s.Auth(id.String())
	if err != nil {
		return err
	}

	transport, err := s.Transport()
	if err != nil {
		return err
	}
	if n := st.Stats().Damaged; n > 0 {
		log.Warn("the store's index was corrupt and has been repaired: check the disk", "count", n)
	}
	software := daemon.Software("zeph-osd")
	messageBytes, _ := osd.MemoryBudget(daemon.Memory())
	serving, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	booting, endBoot := context.WithCancel(serving)
	defer endBoot()
	var machine *osd.Core
	w, err := realtime.New(realtime.Config{
		Backlogs: true,
		Entity:   osd.Entity(id), Auth: keys, FSID: cluster.FSID, Copy: s.Copy(), Transport: transport,
		Listen:     s.Endpoints(listenerNames, s.endpoint),
		PublicHost: s.publicAddr, ClusterHost: s.clusterHost(),
		Monitors: mons, Hear: []wire.Type{wire.TypeMapHint},
		MoreMonitors: func() []realtime.ClusterMon { return moncache.Current(cluster) },
		Map:          func() *osdmap.Map { return machine.Map() },
		Monmap: func(m *wire.Monmap) {
			if err := s.KeepMonmap(cluster, m); err != nil {
				log.Warn("cannot store the monmap: the next start uses the old monitor addresses", "err", err)
			}
		},
		Store: st, Memory: messageBytes, Logger: log, Software: software, Goodbye: 4 * time.Second, WallSkew: s.WallSkew,
		Ready: func() {
			endBoot()
			if m := machine.Map(); m != nil && m.Crush() != nil {
				for _, text := range s.ignoredOptions(m.Crush()) {
					log.Warn(text)
				}
			}
			err := s.CheckFolder()
			if err == nil {
				err = st.Settle()
			}
			if err != nil {
				log.Warn("cannot record the directory's location: the next start will treat it as moved again", "err", err)
			}
			ready()
		},
	})
	if err != nil {
		return err
	}
	defer w.Close()
	pgs, err := st.PGs()
	warning, err := s.checkLoopback(ctx, w.Addrs(), cluster.Dests(), err == nil && len(pgs) == 0)
	if err != nil {
		return err
	}
	if warning != "" {
		log.Warn(warning)
	} else if err := hostaddr.CheckName(ctx, s.endpoint("public.data")); err != nil && !s.allowsLoopback {
		log.Warn("--public-addr: " + err.Error())
	}
	machine, err = s.core(cluster, mons, known, w, st, keys != nil)
	if err != nil {
		return err
	}
	if err := s.Hold("lock", "kv.db"); err != nil {
		return err
	}
	if err := s.Announce(w.Addrs()); err != nil {
		return err
	}
	s.StopWhenDispensable(ctx, cluster, log, "osd ok-to-stop", client.Args{"id": strconv.Itoa(int(id))})
	var watch sync.WaitGroup
	defer watch.Wait()
	defer stop(nil)
	watch.Go(func() {
		if err := s.watchAddrs(serving, w, log); err != nil {
			stop(err)
		}
	})
	watch.Go(func() {
		if err := s.checkRetired(booting, cluster, st.Identity().Store); err != nil {
			stop(err)
		}
	})
	if err := s.Serve(serving, w, machine); err != nil || ctx.Err() != nil {
		return err
	}
	return context.Cause(serving)
}

// core builds the OSD's core.
func (s *settings) core(cluster *realtime.Cluster, mons []core.Dest, known uint64, w *realtime.World, st *disk.Store, hasKey bool) (*osd.Core, error) {
	cfg := osd.ShippedConfig(daemon.Memory())
	cfg.ID, cfg.FSID, cfg.Seed = osdmap.OSDID(s.id), cluster.FSID, realtime.NewSeed()
	cfg.Mons, cfg.MonmapVersion = mons, known
	cfg.Addrs, cfg.HasKey = w.Addrs(), hasKey
	cfg.Location, cfg.Class = s.crushLocation(), s.class
	cfg.Weight, cfg.ZeroWeight = s.crushWeight(st.Stats().Size), s.hasZeroWeight()
	cfg.Host, cfg.Software, cfg.Started = hostname(), daemon.Software("zeph-osd"), s.started
	cfg.Protocol = wire.Protocol
	cfg.Moved, cfg.VolumeID = st.Moved(), st.VolumeID()
	cfg.ARM64 = runtime.GOARCH == "arm64"
	cfg.Buffer = buffers.Get
	cfg.Sockets = s.sockets()
	for _, n := range st.Orphans() {
		cfg.Orphans = append(cfg.Orphans, wire.Orphans(n))
	}
	if err := cfg.Validate(); err != nil {
		return nil, daemon.Usage(err)
	}
	return osd.New(cfg), nil
}

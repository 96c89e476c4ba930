//go:build linux

// Command soak-watch measures watch and notify on a cluster of real processes, and then kills the primary repeatedly
// while a client sends ten notifies per second.
//
//	make soak-watch                      100 kills, which take about a quarter of an hour
//	make soak-watch ARGS='-kills 0'      only the measurements
//
// The exit code is 1 if a notify failed, was lost or was delivered twice, or if notifies wrote to a store.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/stats"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

const (
	object       = "config"
	osds         = 3
	samples      = 1000
	idleWatchers = 1000
	idleTime     = 5 * time.Second
)

func main() {
	kills := flag.Int("kills", 100, "how often to kill the primary")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *kills); err != nil {
		fmt.Fprintln(os.Stderr, "soak-watch:", err)
		os.Exit(1)
	}
}

// soak is a lab whose pool has a single PG, with one client that watches and one that notifies.
type soak struct {
	lab               *lab.Scratch
	watcher, notifier client.Pool
}

func run(ctx context.Context, kills int) (err error) {
	s := new(soak)
	if s.lab, err = lab.NewScratch(ctx, "soak-watch", lab.Options{Mons: 1, OSDs: osds, NoPool: true}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.lab.End(err != nil && ctx.Err() == nil)) }()
	var clients [2]*client.Client
	for i := range clients {
		if clients[i], err = s.lab.Connect(ctx); err != nil {
			return err
		}
		defer clients[i].Close()
	}
	if s.notifier, err = clients[0].CreatePool(ctx, "demo", client.PoolOptions{PGNum: 1}); err != nil {
		return err
	}
	if s.watcher, err = clients[1].Pool(ctx, "demo"); err != nil {
		return err
	}
	if _, err := s.notifier.Append(ctx, object, []byte("small")); err != nil {
		return err
	}
	return errors.Join(s.measureLatency(ctx), s.measureIdle(ctx), s.killPrimaries(ctx, kills))
}

// watch starts a watch on each object and passes all events to handle. The returned function stops the watches.
func (s *soak) watch(ctx context.Context, handle func(*client.Event), names ...string) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var started, ended sync.WaitGroup
	errs := make([]error, len(names))
	for i, name := range names {
		started.Add(1)
		ended.Go(func() {
			start := sync.OnceFunc(started.Done)
			for ev, err := range s.watcher.Watch(ctx, name) {
				start()
				if err == nil {
					handle(ev)
				} else if ctx.Err() == nil {
					errs[i] = err
				}
			}
		})
	}
	started.Wait()
	return func() error {
		cancel()
		ended.Wait()
		return errors.Join(errs...)
	}
}

// measureLatency compares notifies to one watcher with small reads, and counts the transactions that they cause.
func (s *soak) measureLatency(ctx context.Context) (err error) {
	stop := s.watch(ctx, func(*client.Event) {}, object)
	defer func() { err = errors.Join(err, stop()) }()
	before, err := s.transactions(ctx)
	var reads, notifies []time.Duration
	for i := 0; i < samples && err == nil; i++ {
		began := time.Now()
		_, _, readErr := s.notifier.Get(ctx, object)
		read := time.Now()
		_, err = s.notifier.Notify(ctx, object, []byte("small"))
		reads, notifies = append(reads, read.Sub(began)), append(notifies, time.Since(read))
		err = errors.Join(err, readErr)
	}
	if err != nil {
		return err
	}
	after, err := s.transactions(ctx)
	if err != nil {
		return err
	}
	slices.Sort(reads)
	slices.Sort(notifies)
	read, notify := reads[samples/2], notifies[samples/2]
	fmt.Printf("median read %v, median notify %v: %.1f reads\n", read, notify, float64(notify)/float64(read))
	fmt.Printf("%d store transactions on all OSDs during %d notifies\n", after-before, samples)
	// allow a few transactions, because OSDs also write occasionally to check their disks
	if after-before >= samples/10 {
		return errors.New("notifies write to the store")
	}
	return nil
}

// transactions returns the total number of store transactions of all OSDs.
func (s *soak) transactions(ctx context.Context) (total int, err error) {
	for id := range osdmap.OSDID(osds) {
		var counts struct{ Txns int }
		answer, err := s.notifier.Client().OSDCommand(ctx, id, "osd stats", nil)
		if err == nil {
			err = json.Unmarshal(answer.JSON, &counts)
		}
		if err != nil {
			return 0, err
		}
		total += counts.Txns
	}
	return total, nil
}

// primary returns the daemon that is the primary of the pool's PG.
func (s *soak) primary(ctx context.Context) (lab.Daemon, error) {
	var query struct{ Acting []osdmap.OSDID }
	answer, err := s.notifier.Client().PGCommand(ctx, osdmap.PGID{Pool: s.notifier.ID()}, "pg query", nil)
	if err == nil {
		err = json.Unmarshal(answer.JSON, &query)
	}
	daemons, listErr := s.lab.List()
	if err := errors.Join(err, listErr); err != nil {
		return lab.Daemon{}, err
	}
	return daemons[slices.IndexFunc(daemons, func(d lab.Daemon) bool { return d.Name == query.Acting[0].String() })], nil
}

// measureIdle measures the CPU time of an OSD with many idle watchers.
func (s *soak) measureIdle(ctx context.Context) error {
	primary, err := s.primary(ctx)
	if err != nil {
		return err
	}
	names := make([]string, idleWatchers)
	for i := range names {
		names[i] = fmt.Sprint("idle", i)
	}
	stop := s.watch(ctx, func(*client.Event) {}, names...)
	before, err := stats.CPUTime(primary.Pid)
	err = errors.Join(err, lab.Sleep(ctx, idleTime))
	after, afterErr := stats.CPUTime(primary.Pid)
	fmt.Printf("%d idle watchers: their OSD uses %.1f %% of a core\n", idleWatchers, 100*float64(after-before)/float64(idleTime))
	return errors.Join(err, afterErr, stop())
}

// killPrimaries repeatedly kills the primary while sending ten notifies per second, and checks that each notify arrives
// exactly once.
func (s *soak) killPrimaries(ctx context.Context, kills int) error {
	received, lapses := map[string]int{}, 0
	stop := s.watch(ctx, func(ev *client.Event) {
		if ev.Kind == client.Notified {
			received[string(ev.Payload)]++
		} else if ev.Kind == client.Lapsed {
			lapses++
		}
	}, object)
	killed := make(chan error)
	go func() {
		var err error
		for i := 0; i < kills && err == nil; i++ {
			err = s.killPrimary(ctx)
		}
		killed <- err
	}()
	var notifies sync.WaitGroup
	var mu sync.Mutex
	var failed []error
	sent := 0
	for tick := time.Tick(100 * time.Millisecond); ; sent++ {
		select {
		case <-tick:
			payload := fmt.Append(nil, sent)
			notifies.Go(func() {
				if _, err := s.notifier.Notify(ctx, object, payload); err != nil {
					mu.Lock()
					defer mu.Unlock()
					failed = append(failed, err)
				}
			})
		case err := <-killed:
			notifies.Wait()
			err = errors.Join(err, stop(), errors.Join(failed...))
			lost, repeated := sent-len(received), 0
			for _, times := range received {
				repeated += times - 1
			}
			fmt.Printf("%d kills, %d notifies: %d failed, %d lost, %d repeated, %d lapses\n",
				kills, sent, len(failed), lost, repeated, lapses)
			if lost+repeated > 0 {
				return errors.Join(err, errors.New("not every notify arrived exactly once"))
			}
			return err
		}
	}
}

// killPrimary kills and restarts the primary, and then waits until notifies complete again.
func (s *soak) killPrimary(ctx context.Context) error {
	primary, err := s.primary(ctx)
	if err != nil {
		return err
	}
	err = errors.Join(s.lab.Kill(ctx, primary.Name), lab.Sleep(ctx, time.Second), s.lab.Start(ctx, primary.Name))
	if err == nil {
		_, err = s.notifier.Watchers(ctx, object)
	}
	return errors.Join(err, lab.Sleep(ctx, time.Second))
}

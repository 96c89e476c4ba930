package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// outAfter is how long an OSD may be down in the demo before it is marked out and its data is copied elsewhere. The
// cluster's default is one minute.
const outAfter = 8 * time.Second

// moving returns the timeout for data movement. A loaded machine may move only a few MiB per second.
func (s *story) moving() time.Duration { return time.Minute + time.Duration(s.big>>22)*time.Second }

func (s *story) start(ctx context.Context, dir string) error {
	if _, err := lab.Open(dir); err == nil {
		return fmt.Errorf("%s: a lab already exists there: the demo needs a new directory", dir)
	}
	l, err := lab.Up(ctx, lab.Options{
		Dir: dir, Progress: s, Unlisted: true,
		Config: []lab.Setting{{Who: "mon", Name: "mon_osd_down_out_interval", Value: outAfter.String()}},
	})
	if err != nil {
		return err
	}
	s.lab = l
	if err := s.connect(ctx); err != nil {
		return err
	}
	s.line("data and logs are below %s", l.Dir())
	return nil
}

func (s *story) store(ctx context.Context) error {
	began := time.Now()
	files, bytes, err := s.putDir(ctx)
	if err != nil {
		return err
	}
	s.line("%d files of %s, %s: %s", files, s.directory, size(bytes), pace(bytes, time.Since(began)))
	began = time.Now()
	n, err := s.put(ctx, "big.bin", io.LimitReader(noise(1<<40), s.big))
	if err != nil {
		return err
	}
	s.line("big.bin, %s: %s", size(n), pace(n, time.Since(began)))
	st, err := s.status(ctx)
	if err != nil {
		return err
	}
	s.line("%s", glance(st))
	return nil
}

func pace(bytes uint64, took time.Duration) string {
	return fmt.Sprintf("%.1f s, %s/s", took.Seconds(), size(uint64(float64(bytes)/took.Seconds())))
}

// The OSDs used in the demo: "victim" is killed and "other" is drained.
const (
	victim osdmap.OSDID = 3
	other  osdmap.OSDID = 4
)

func (s *story) kill(ctx context.Context) error {
	s.skipLog(ctx)
	if err := s.startWriter(ctx); err != nil {
		return err
	}
	select { // give the writer time to start
	case <-time.After(time.Second):
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := s.writer.Lap().Err(); err != nil {
		return err
	}
	killed := time.Now()
	s.line("SIGKILL for %v", victim)
	if err := s.lab.Kill(ctx, victim.String()); err != nil {
		return err
	}
	down := func(st *status.Status) bool { return goingOut(st, victim) != nil }
	if _, err := s.until(ctx, "the cluster notices", 15*time.Second, down); err != nil {
		return err
	}
	s.noticed = time.Since(killed)
	s.line("noticed %.1f s after", s.noticed.Seconds())
	s.showLog(ctx)
	st, err := s.until(ctx, "PGs are degraded", 15*time.Second, func(st *status.Status) bool { return st.PGs.Degraded > 0 && serving(st) })
	if err != nil {
		return err
	}
	s.line("degraded: %s", glance(st))
	if err := s.reportWriter(s.writer.Lap()); err != nil {
		return err
	}
	s.line("the OSD may come back for %v; then it is out, and its data is copied", outAfter)
	out := func(st *status.Status) bool {
		g := goingOut(st, victim)
		return g != nil && !g.In
	}
	if _, err := s.until(ctx, "it is marked out", outAfter+20*time.Second, out); err != nil {
		return err
	}
	s.line("marked out %.1f s after", time.Since(killed).Seconds())
	s.showLog(ctx)
	if _, err := s.until(ctx, "all copies are there again", s.moving(), clean); err != nil {
		return err
	}
	s.healed = time.Since(killed)
	s.line("healed %.1f s after: every object has three copies again", s.healed.Seconds())
	s.showLog(ctx)
	return s.reportWriter(s.writer.Lap())
}

// serving reports whether every PG is active.
func serving(st *status.Status) bool {
	return !slices.ContainsFunc(st.PGs.States, func(p status.StateCount) bool { return !strings.HasPrefix(p.State, "active+") })
}

// goingOut returns the status of an OSD that is down, or nil if it is not down.
func goingOut(st *status.Status, id osdmap.OSDID) *status.Going {
	for i := range st.OSDs.Down {
		if st.OSDs.Down[i].OSD == id {
			return &st.OSDs.Down[i]
		}
	}
	return nil
}

// skipLog makes the next showLog call skip the lines that are already in the cluster log.
func (s *story) skipLog(ctx context.Context) {
	lines, err := ask[status.LogLines](ctx, s.client, "log", client.Args{"last": "1"})
	if err == nil && len(lines.Lines) > 0 {
		s.seen = lines.Lines[len(lines.Lines)-1].Seq
	}
}

func (s *story) grow(ctx context.Context) error {
	name, err := s.lab.AddOSD(ctx, 6, "host=h2 rack=r1")
	if err != nil {
		return err
	}
	s.line("%s is up in host h2", name)
	if _, err := s.until(ctx, "the data has moved", s.moving(), func(st *status.Status) bool { return st.OSDs.Up == 6 && clean(st) }); err != nil {
		return err
	}
	use, err := s.use(ctx, 6)
	if err != nil {
		return err
	}
	s.line("it holds %d of 96 PG replicas, %s", use.PGs, size(use.UsedBytes))
	s.showLog(ctx)
	return s.reportWriter(s.writer.Lap())
}

// use returns the disk usage of an OSD.
func (s *story) use(ctx context.Context, id osdmap.OSDID) (*status.OSDUse, error) {
	df, err := ask[status.OSDDF](ctx, s.client, "osd df", nil)
	if err != nil {
		return nil, err
	}
	for i := range df.OSDs {
		if df.OSDs[i].ID == id {
			return &df.OSDs[i], nil
		}
	}
	return nil, fmt.Errorf("osd df does not list %v", id)
}

func (s *story) drain(ctx context.Context) error {
	before, err := s.use(ctx, other)
	if err != nil {
		return err
	}
	s.line("%v holds %d PG replicas, %s", other, before.PGs, size(before.UsedBytes))
	if _, err := s.client.MonCommand(ctx, "osd drain", client.Args{"id": fmt.Sprint(int32(other))}); err != nil {
		return err
	}
	began := time.Now()
	var moved time.Time // when all data finished moving; only cleanup remains after that
	for {
		if _, err := s.until(ctx, "it is empty", s.moving(), clean); err != nil {
			return err
		}
		if moved.IsZero() {
			moved = time.Now()
		}
		safe, err := ask[status.SafeToDestroy](ctx, s.client, "osd safe-to-destroy", client.Args{"ids": fmt.Sprint(int32(other))})
		if err != nil {
			return err
		}
		if safe.Safe {
			break
		}
		if time.Since(moved) > 20*time.Second {
			return fmt.Errorf("%v is not safe to destroy: %s %v", other, safe.Unknown, safe.Bad)
		}
		time.Sleep(look)
	}
	s.line("after %.1f s nothing depends on its data any more: zeph osd safe-to-destroy %d confirms it", time.Since(began).Seconds(), other)
	s.showLog(ctx)
	return s.reportWriter(s.writer.Lap())
}

func (s *story) killLeader(ctx context.Context) error {
	st, err := s.status(ctx)
	if err != nil {
		return err
	}
	leader := strings.TrimPrefix(st.Mons.Leader, "mon.")
	s.line("mon.%s leads, in term %d: SIGKILL", leader, st.Mons.Term)
	killed := time.Now()
	if err := s.lab.Kill(ctx, "mon."+leader); err != nil {
		return err
	}
	next, err := s.until(ctx, "another one leads", 20*time.Second, func(now *status.Status) bool {
		return now.Mons.Leader != "" && now.Mons.Term > st.Mons.Term
	})
	if err != nil {
		return err
	}
	s.line("mon.%s leads %.1f s after, in term %d", strings.TrimPrefix(next.Mons.Leader, "mon."), time.Since(killed).Seconds(), next.Mons.Term)
	return s.reportWriter(s.writer.Lap())
}

func (s *story) restart(ctx context.Context) error {
	if err := s.reportWriter(s.writer.Stop()); err != nil {
		return err
	}
	s.disconnect()
	began := time.Now()
	if err := s.lab.Down(ctx); err != nil {
		return err
	}
	s.line("all daemons stopped in %.1f s", time.Since(began).Seconds())
	if _, err := lab.Up(ctx, lab.Options{Dir: s.lab.Dir(), Progress: s, Unlisted: true, Timeout: s.moving()}); err != nil {
		return err
	}
	return s.connect(ctx)
}

func (s *story) verify(ctx context.Context) error {
	s.stored.mu.Lock()
	var names []string
	for name := range s.stored.objects {
		names = append(names, name)
	}
	s.stored.mu.Unlock()
	slices.Sort(names)
	began := time.Now()
	if err := parallel(ctx, names, s.check); err != nil {
		return err
	}
	s.line("%d objects read back and compared: %s", s.stored.read, pace(s.stored.bytes, time.Since(began)))
	return nil
}

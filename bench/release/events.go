package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/bench/internal/observe"
	"zeph/internal/lab"
	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// event is something that happens to a cluster.
type event struct {
	hosts  int // before the event
	happen func(*cluster, context.Context) error
	kind   eventKind
}

// eventKind decides from when the time until clean counts.
type eventKind int

const (
	outage eventKind = iota // from the daemons' return
	move                    // from the start
	calm                    // not at all, because polling the monitors would cost more than what is measured
)

var events = map[string]event{
	"kill":   {3, (*cluster).killOSD, outage},
	"pause":  {3, (*cluster).pauseOSD, outage},
	"leader": {3, (*cluster).killLeader, outage},
	"join":   {3, (*cluster).join, move},
	"drain":  {4, (*cluster).drain, move},
	"reboot": {3, (*cluster).reboot, outage},
	"idle":   {3, (*cluster).followLog, calm},

	"crush-drain": {4, (*cluster).drainByCrush, move},
}

// run lets the event happen, and returns the time until the cluster is clean.
func (e event) run(ctx context.Context, c *cluster) (time.Duration, error) {
	from := time.Now()
	if err := e.happen(c, ctx); err != nil || e.kind == calm {
		return 0, err
	}
	if e.kind == outage {
		from = time.Now()
	}
	clean, err := c.awaitClean(ctx)
	if err == nil && e.kind == move {
		err = lab.Sleep(ctx, moveWindow-time.Since(from))
	}
	return clean.Sub(from), err
}

const (
	awayTime = 3 * time.Second // how long a daemon stays away after the cluster has noticed
	idleTime = 8 * time.Second

	// moveWindow is how long the clients run at least during a move. Otherwise, the faster build's p99 would rest on
	// fewer requests, and so be closer to its longest wait.
	moveWindow = 12 * time.Second
)

// kill kills a daemon, after reading the counters that are lost with its process.
func (c *cluster) kill(ctx context.Context, name string) error {
	if err := c.meter.sample(ctx, name); err != nil {
		return err
	}
	return c.lab.Kill(ctx, name)
}

func (c *cluster) killOSD(ctx context.Context) error { return c.failOSD(ctx, c.kill, c.lab.Start) }

func (c *cluster) pauseOSD(ctx context.Context) error {
	return c.failOSD(ctx, c.lab.Pause, c.lab.Resume)
}

// failOSD takes an OSD away and brings it back. The OSD has a shard of the popular object without being its primary, so
// that the primary has to peer while requests are queued on it.
func (c *cluster) failOSD(ctx context.Context, inject, undo func(context.Context, string) error) error {
	var at status.PGMap
	object := client.Args{"pool": erasure, "object": popular(erasure).Name(0)}
	if err := observe.Ask(ctx, c.admin, "pg map", object, &at); err != nil {
		return err
	}
	victim := at.Up[1].String()
	if err := inject(ctx, victim); err != nil {
		return err
	}
	isDown := func(s *status.Status) bool { return s.OSDs.Up < c.osds }
	if err := c.stayAway(ctx, victim+" is down", isDown); err != nil {
		return err
	}
	return undo(ctx, victim)
}

// stayAway waits until the cluster has noticed a fault, and then lets it run with the fault for a while.
func (c *cluster) stayAway(ctx context.Context, what string, isNoticed func(*status.Status) bool) error {
	if err := c.await(ctx, what, isNoticed); err != nil {
		return err
	}
	return lab.Sleep(ctx, awayTime)
}

func (c *cluster) killLeader(ctx context.Context) error {
	var before status.Status
	if err := observe.Ask(ctx, c.admin, "status", nil, &before); err != nil {
		return err
	}
	victim := "mon." + strings.TrimPrefix(before.Mons.Leader, "mon.")
	if err := c.kill(ctx, victim); err != nil {
		return err
	}
	isReplaced := func(s *status.Status) bool { return s.Mons.Leader != "" && s.Mons.Leader != before.Mons.Leader }
	if err := c.stayAway(ctx, "another monitor leads", isReplaced); err != nil {
		return err
	}
	return c.lab.Start(ctx, victim)
}

func (c *cluster) join(ctx context.Context) error { return c.growTo(ctx, 4) }

func (c *cluster) drain(ctx context.Context) error { return c.zeph(ctx, "host drain h4") }

func (c *cluster) drainByCrush(ctx context.Context) error {
	if err := c.zeph(ctx, "balancer off"); err != nil {
		return err
	}
	return c.drain(ctx)
}

// reboot keeps a host away past its automatic out. Its replicas have no other host to go to, so ideally nothing moves
// except what clients write in the meantime. It takes the last host, which CRUSH fills least evenly, so that the
// balancer has the most work to lose.
func (c *cluster) reboot(ctx context.Context) error {
	if err := c.zeph(ctx, "config set mon mon_osd_down_out_interval 3s"); err != nil {
		return err
	}
	onHost := func(do func(context.Context, string) error) error {
		return loadgen.Each(ctx, osdsPerHost, osdsPerHost, func(ctx context.Context, i int) error {
			return do(ctx, fmt.Sprint("osd.", c.osds-osdsPerHost+i))
		})
	}
	if err := onHost(c.kill); err != nil {
		return err
	}
	// mon_osd_max_auto_out_ratio keeps the second OSD in.
	isOut := func(s *status.Status) bool { return s.OSDs.In < c.osds }
	if err := c.stayAway(ctx, "an OSD is out", isOut); err != nil {
		return err
	}
	return onHost(c.lab.Start)
}

// followLog changes nothing, so it shows what merely watching a cluster costs.
func (c *cluster) followLog(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, idleTime, errIdleOver)
	defer cancel()
	err := c.zeph(ctx, "log -f")
	if errors.Is(err, errIdleOver) {
		return nil
	}
	return errors.Join(errors.New("zeph log -f exited early"), err)
}

var errIdleOver = errors.New("the idle time is over")

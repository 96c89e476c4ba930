package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/bench/internal/observe"
	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// zephOperator operates a lab.
type zephOperator struct {
	*zeph
	admin *client.Client
	logs  []string // by OSD
}

// createHostPool creates the pool for -changes. As in Ceph, the balancer and scrubs are off.
func (z *zeph) createHostPool(ctx context.Context) error {
	commands := [][]string{{"balancer", "off"}, {"flag", "set", "noscrub"}, {"flag", "set", "nodeep-scrub"}}
	for id := range z.size {
		commands = append(commands, []string{"crush", "weight", fmt.Sprint("osd.", id), "1"})
	}
	return z.runAll(ctx, append(commands, []string{"pool", "create", "demo", "--pg-num", fmt.Sprint(poolPGs)}))
}

func (z *zeph) operate(ctx context.Context) (operator, error) {
	daemons, err := z.lab.List()
	if err != nil {
		return nil, err
	}
	o := &zephOperator{zeph: z}
	for _, d := range daemons {
		if d.Kind == lab.OSD {
			o.logs = append(o.logs, d.Log())
		}
	}
	o.admin, err = z.lab.Connect(ctx)
	return o, err
}

func (o *zephOperator) close() error { return o.admin.Close() }

func (o *zephOperator) setWeight(ctx context.Context, weight int) error {
	return observe.Ask(ctx, o.admin, "crush weight", client.Args{"name": o.last(), "weight": fmt.Sprint(weight)}, nil)
}

func (o *zephOperator) setAffinity(ctx context.Context, affinity int) error {
	return observe.Ask(ctx, o.admin, "osd primary-affinity", client.Args{"id": fmt.Sprint(lastOSD), "weight": fmt.Sprint(affinity)}, nil)
}

func (o *zephOperator) startBalancer(ctx context.Context) error {
	return o.runAll(ctx, [][]string{{"balancer", "on"}})
}

func (o *zephOperator) isBalancerResting(ctx context.Context) (bool, error) {
	var b status.Balancer
	err := observe.Ask(ctx, o.admin, "balancer status", nil, &b)
	return b.State == status.BalancerResting, err
}

// tune does nothing, because Zeph is measured only with its defaults.
func (o *zephOperator) tune(context.Context, tuning) error { return nil }

func (o *zephOperator) revive(ctx context.Context) error { return o.startLast(ctx) }

func (o *zephOperator) osdsUp(ctx context.Context) (int, error) {
	var s status.Status
	err := observe.Ask(ctx, o.admin, "status", nil, &s)
	return s.OSDs.Up, err
}

func (o *zephOperator) pgsOn(ctx context.Context, osd int) (int, error) {
	stats, err := observe.StatsOf(ctx, o.admin, osd)
	return stats.PGs, err
}

func (o *zephOperator) placement(ctx context.Context) (placement, error) {
	var list struct {
		PGs []struct {
			ID string `json:"pg"`
			placedPG
		} `json:"pgs"`
	}
	err := observe.Ask(ctx, o.admin, "pg dump", nil, &list)
	p := placement{}
	for _, pg := range list.PGs {
		p[pg.ID] = pg.placedPG
	}
	return p, err
}

const zephLogTime = "time=" + time.RFC3339

func (o *zephOperator) intervalsOf(osd int) ([]time.Time, error) {
	return logTimes(o.logs[osd], zephLogTime, `msg="pg interval"`)
}

// settledAt returns the time of the last activation. Zeph backfills a new replica, and then peers once more.
func (o *zephOperator) settledAt(context.Context) (time.Time, error) {
	var all []time.Time
	for _, log := range o.logs {
		times, err := logTimes(log, zephLogTime, `msg="pg active"`)
		if err != nil {
			return time.Time{}, err
		}
		all = append(all, times...)
	}
	if len(all) == 0 {
		return time.Time{}, errors.New("the OSDs' logs show no activation")
	}
	return slices.MaxFunc(all, time.Time.Compare), nil
}

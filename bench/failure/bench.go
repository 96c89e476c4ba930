package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"zeph/bench/internal/observe"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// bench holds the local cluster under test and the client that takes the measurements.
type bench struct {
	lab    *lab.Lab
	client *client.Client
	pool   client.Pool
	names  []string // names of objects, spread over all PGs
}

const (
	objects = 256
	osds    = 6
)

var poller = observe.Poller{Every: 10 * time.Millisecond, Timeout: time.Minute}

// prepare connects the client and writes the objects.
func (b *bench) prepare(ctx context.Context) error {
	c, err := b.lab.Connect(ctx)
	if err != nil {
		return err
	}
	b.client = c
	// This benchmark injects more OSD failures than a real cluster sees in a year. The monitors would react by
	// extending the heartbeat grace period (protocol 15.7), so disable that adjustment.
	if _, err := c.MonCommand(ctx, "config set", client.Args{"who": "mon", "name": "mon_osd_adjust_heartbeat_grace", "value": "false"}); err != nil {
		return err
	}
	if b.pool, err = c.Pool(ctx, "demo"); err != nil {
		return err
	}
	for i := range objects {
		name := fmt.Sprintf("o%03d", i)
		if err := b.put(ctx, name); err != nil {
			return err
		}
		b.names = append(b.names, name)
	}
	return nil
}

func (b *bench) put(ctx context.Context, name string) error {
	_, err := b.pool.Put(ctx, name, bytes.NewReader(make([]byte, 4096)), client.PutOptions{})
	return err
}

func (b *bench) status(ctx context.Context) (*status.Status, error) {
	st := &status.Status{}
	return st, observe.Ask(ctx, b.client, "status", nil, st)
}

// settled waits until the cluster has recovered from the last fault.
func (b *bench) settled(ctx context.Context) error {
	return poller.Until(ctx, "healthy", func(ctx context.Context) (bool, error) {
		st, err := b.status(ctx)
		return err == nil && st.Health.Status == status.OK && st.OSDs.Up == osds && len(st.Mons.Quorum) == st.Mons.Total, err
	})
}

// served returns the names of two objects in PGs whose primary is the given OSD.
func (b *bench) served(ctx context.Context, by osdmap.OSDID) ([]string, error) {
	var found []string
	for _, name := range b.names {
		var at status.PGMap
		if err := observe.Ask(ctx, b.client, "pg map", client.Args{"pool": "demo", "object": name}, &at); err != nil {
			return nil, err
		}
		if at.Primary == by {
			if found = append(found, name); len(found) == 2 {
				return found, nil
			}
		}
	}
	return nil, fmt.Errorf("%v is the primary of fewer than two of %d objects", by, len(b.names))
}

func (b *bench) killOSD(ctx context.Context, i int) (sample, error) {
	return b.faultOSD(ctx, i, b.lab.Kill, b.lab.Start)
}

func (b *bench) pauseOSD(ctx context.Context, i int) (sample, error) {
	return b.faultOSD(ctx, i, b.lab.Pause, b.lab.Resume)
}

// cutOSD partitions an OSD by dropping all packets to and from it, and measures the impact.
func (b *bench) cutOSD(ctx context.Context, i int) (sample, error) {
	cut := fault.Fault{Verb: fault.Cut, InFilter: true}
	return b.faultOSD(ctx, i, func(ctx context.Context, name string) error {
		return b.lab.Inject(ctx, cut.On(name))
	}, func(ctx context.Context, name string) error { return b.lab.Undo(ctx, cut.On(name)) })
}

func (b *bench) hangOSD(ctx context.Context, i int) (sample, error) {
	return b.faultOSD(ctx, i, b.lab.Hang, b.lab.Unhang)
}

// victim picks the OSD to fail in round i, in round-robin order, and returns it with two objects for which it is
// primary. Before picking, victim waits until the cluster has recovered from the previous fault.
func (b *bench) victim(ctx context.Context, i int) (osdmap.OSDID, []string, error) {
	id := osdmap.OSDID(i % osds)
	if err := b.settled(ctx); err != nil {
		return id, nil, err
	}
	names, err := b.served(ctx, id)
	return id, names, err
}

// restartOSD stops an OSD and starts it again immediately, as for an upgrade.
func (b *bench) restartOSD(ctx context.Context, i int) (sample, error) {
	id, names, err := b.victim(ctx, i)
	if err != nil {
		return nil, err
	}
	todo := b.use(names)
	todo["all is clean"] = func(ctx context.Context) error {
		if err := b.lab.Stop(ctx, id.String()); err != nil {
			return err
		}
		if err := b.lab.Start(ctx, id.String()); err != nil {
			return err
		}
		return b.settled(ctx)
	}
	return measure(ctx, time.Now(), todo)
}

// faultOSD injects a fault into an OSD and measures how long it takes until the OSD is marked down and clients are
// served again.
func (b *bench) faultOSD(ctx context.Context, i int, fault, mend func(context.Context, string) error) (sample, error) {
	id, names, err := b.victim(ctx, i)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if err := fault(ctx, id.String()); err != nil {
		return nil, err
	}
	todo := b.use(names)
	todo["down in the map"] = func(ctx context.Context) error { return b.down(ctx, id) }
	s, err := measure(ctx, began, todo)
	return s, errors.Join(err, mend(ctx, id.String()))
}

// use returns two tasks to pass to the measure function: one writes an object and the other reads a second object.
func (b *bench) use(names []string) map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"first write": func(ctx context.Context) error { return b.put(ctx, names[0]) },
		"first read": func(ctx context.Context) error {
			_, _, err := b.pool.Get(ctx, names[1])
			return err
		},
	}
}

// down waits for a map in which the OSD is down.
func (b *bench) down(ctx context.Context, id osdmap.OSDID) error {
	return poller.Until(ctx, "down in the map", func(ctx context.Context) (bool, error) {
		m, err := b.client.Map(ctx, client.MapOptions{Fresh: true})
		if err != nil {
			return false, err
		}
		osd, ok := m.OSD(id)
		return ok && !osd.Up, nil
	})
}

// measure runs several tasks in parallel. It returns how long after the start time (began) each task completed.
func measure(ctx context.Context, began time.Time, todo map[string]func(context.Context) error) (sample, error) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	took, failed := make(sample), error(nil)
	for name, do := range todo {
		wg.Go(func() {
			err := do(ctx)
			mu.Lock()
			defer mu.Unlock()
			took[name] = time.Since(began)
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("%s: %w", name, err))
			}
		})
	}
	wg.Wait()
	return took, failed
}

func (b *bench) killLeader(ctx context.Context, _ int) (sample, error) {
	return b.faultMon(ctx, true, b.lab.Kill, b.lab.Start)
}

func (b *bench) pauseLeader(ctx context.Context, _ int) (sample, error) {
	return b.faultMon(ctx, true, b.lab.Pause, b.lab.Resume)
}

func (b *bench) hangLeader(ctx context.Context, _ int) (sample, error) {
	return b.faultMon(ctx, true, b.lab.Hang, b.lab.Unhang)
}

func (b *bench) killFollower(ctx context.Context, _ int) (sample, error) {
	return b.faultMon(ctx, false, b.lab.Kill, b.lab.Start)
}

// faultMon injects a fault into the monitor leader or a follower.
func (b *bench) faultMon(ctx context.Context, leads bool, fault, mend func(context.Context, string) error) (sample, error) {
	if err := b.settled(ctx); err != nil {
		return nil, err
	}
	st, err := b.status(ctx)
	if err != nil {
		return nil, err
	}
	victim := strings.TrimPrefix(st.Mons.Leader, "mon.")
	for _, id := range []string{"a", "b"} {
		if !leads && id != victim {
			victim = id
			break
		}
	}
	victim = "mon." + victim
	writer := loadgen.Load{Workers: 1, Op: func(ctx context.Context, _, n int) error {
		return b.put(ctx, b.names[n%len(b.names)])
	}}.Start(ctx)
	defer writer.Stop()
	began := time.Now()
	if err := fault(ctx, victim); err != nil {
		return nil, err
	}
	s, err := measure(ctx, began, map[string]func(context.Context) error{"next command": b.command})
	writes := writer.Stop()
	s["longest wait of a writer"] = writes.Stall
	return s, errors.Join(err, writes.Err(), mend(ctx, victim))
}

// command sets a cluster flag and clears it again, which succeeds only if the monitors have a leader.
func (b *bench) command(ctx context.Context) error {
	return poller.Until(ctx, "a command completes", func(ctx context.Context) (bool, error) {
		_, err := b.client.MonCommand(ctx, "flag set", client.Args{"flag": "noscrub"})
		if err == nil {
			_, err = b.client.MonCommand(ctx, "flag unset", client.Args{"flag": "noscrub"})
		}
		return err == nil, err
	})
}

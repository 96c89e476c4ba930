package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"zeph/bench/ceph/workload"
	"zeph/bench/internal/observe"
	"zeph/internal/disk/blockio"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// zeph is a local Zeph cluster (lab) that runs the daemons of one build.
type zeph struct {
	build  build
	lab    *lab.Scratch
	size   int    // number of OSDs
	python string // the interpreter for zeph.rados
	hard   hardDisks
}

// startZeph starts a lab with one OSD per host, and a pool named demo.
func startZeph(ctx context.Context, b build, o options, encrypted bool) (*zeph, error) {
	program := func(name string) string { return filepath.Join(b.directory, name) }
	for _, name := range []string{"zeph", "zeph-mon", "zeph-osd"} {
		if _, err := os.Stat(program(name)); err != nil {
			return nil, fmt.Errorf("%w: run make build, or name another directory with -zeph", err)
		}
	}
	opts := lab.Options{Mons: 1, OSDs: o.osds(), Hosts: o.osds(), Racks: 1, NoPool: o.erasure, Auth: encrypted, Open: !encrypted,
		Bin: lab.Binaries{Mon: program("zeph-mon"), OSD: program("zeph-osd")}}
	if o.changes != nil {
		opts.Mons, opts.NoPool, opts.Location = changeMons, true, hostOf
		opts.OSDs, opts.Hosts = 1, 1 // the others join one by one, because the order decides their hosts' ids
	}
	l, err := lab.NewScratch(ctx, "bench-beside", opts)
	if err != nil {
		return nil, err
	}
	z := &zeph{build: b, lab: l, size: o.osds(), python: o.python}
	for id := opts.OSDs; id < z.size && err == nil; id++ {
		_, err = l.AddOSD(ctx, id, hostOf(id))
	}
	if err == nil {
		err = z.restartAsInstalled(ctx)
	}
	if err == nil && o.hardDisks {
		err = z.useHardDisks(ctx)
	}
	if err == nil && o.erasure {
		err = z.createErasurePool(ctx)
	}
	if err == nil && o.changes != nil {
		err = z.createHostPool(ctx)
	}
	if err == nil {
		err = waitFor(ctx, z, isClean)
	}
	if err != nil {
		return nil, errors.Join(err, z.end())
	}
	return z, nil
}

// restartAsInstalled removes the two things that distinguish a lab's daemons from those of the systemd units: a share
// of the CPUs, and the hook for injecting partitions. An empty variable counts as unset.
func (z *zeph) restartAsInstalled(ctx context.Context) error {
	daemons, err := z.lab.List()
	for _, d := range daemons {
		if err == nil {
			err = z.lab.SetEnv(ctx, d.Name, "GOMAXPROCS=", fault.DirEnv+"=")
		}
	}
	return err
}

func (z *zeph) createErasurePool(ctx context.Context) error {
	return z.runAll(ctx, [][]string{
		{"flag", "set", "noout"},
		{"osd", "erasure-code-profile", "set", "bench", fmt.Sprint("k=", dataShards), fmt.Sprint("m=", parityShards)},
		{"pool", "create", "demo", "erasure", "bench", "--pg-num", strconv.Itoa(poolPGs)},
	})
}

// runAll runs zeph commands until one fails.
func (z *zeph) runAll(ctx context.Context, commands [][]string) error {
	for _, args := range commands {
		if err := output(z.command(ctx, args...), nil); err != nil {
			return err
		}
	}
	return nil
}

func (z *zeph) name() string { return z.build.name }

// last returns the name of the OSD with the highest id.
func (z *zeph) last() string { return fmt.Sprint("osd.", z.size-1) }

func (z *zeph) end() (err error) {
	if len(z.hard.disks) > 0 {
		err = errors.Join(z.lab.Down(context.Background()), z.hard.close())
	}
	return errors.Join(err, z.lab.End(false))
}

func (z *zeph) osds() ([]int, error) {
	daemons, err := z.lab.List()
	var pids []int
	for _, d := range daemons {
		if d.Kind == lab.OSD && d.Pid != 0 {
			pids = append(pids, d.Pid)
		}
	}
	return pids, err
}

func (z *zeph) command(ctx context.Context, args ...string) *exec.Cmd {
	return command(ctx, filepath.Join(z.build.directory, "zeph"), append([]string{"--cluster", z.lab.ClusterFile()}, args...)...)
}

func (z *zeph) client(ctx context.Context, j workload.Job) *exec.Cmd {
	j.Config, j.Pool = z.lab.ClusterFile(), "demo"
	return withJob(command(ctx, "/proc/self/exe", clientArgument), j)
}

// dropCaches evicts the block files from the page cache, which is an OSD's only cache. They must have been synced,
// because dirty pages stay.
func (z *zeph) dropCaches(context.Context) error {
	daemons, err := z.lab.List()
	for _, d := range daemons {
		if d.Kind == lab.OSD {
			err = errors.Join(err, blockio.DropCache(filepath.Join(d.Folder, "block")))
		}
	}
	return err
}

func (z *zeph) checkpoints(ctx context.Context) (mean float64, err error) {
	running, err := z.osds()
	if err != nil {
		return 0, err
	}
	c, err := z.lab.Connect(ctx)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	var total uint64
	for id := range running { // only the last OSD is ever stopped
		stats, err := observe.StatsOf(ctx, c, id)
		if err != nil {
			return 0, err
		}
		total += stats.Store.Checkpoints
	}
	return float64(total) / float64(len(running)), nil
}

func (z *zeph) states(ctx context.Context) (pgStates, error) {
	var list status.PGList
	err := output(z.command(ctx, "pg", "ls", "-o", "json"), &list)
	states := make(pgStates)
	for i := range list.PGs {
		states[list.PGs[i].State]++
	}
	return states, err
}

// awaitClean polls the OSDs, because Zeph's PG reports have no timestamps. Recovery has ended when the last
// reservation has been released.
func (z *zeph) awaitClean(ctx context.Context) (ended time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	c, err := z.lab.Connect(ctx)
	if err != nil {
		return time.Time{}, err
	}
	defer c.Close()
	for wasRecovering := false; pause(ctx, 20*time.Millisecond) == nil; {
		recovering, err := z.isRecovering(ctx, c)
		if err != nil {
			return time.Time{}, err
		}
		if wasRecovering {
			ended = time.Now()
		}
		wasRecovering = recovering
		if recovering {
			continue
		}
		if states, err := z.states(ctx); err != nil || isClean(states) {
			return ended, err
		}
	}
	return time.Time{}, fmt.Errorf("wait for recovery: %w", ctx.Err())
}

// isRecovering reports whether any primary holds a recovery reservation.
func (z *zeph) isRecovering(ctx context.Context, c *client.Client) (bool, error) {
	for id := range z.size {
		if stats, err := observe.StatsOf(ctx, c, id); err != nil || stats.Local > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

func (z *zeph) setFlag(ctx context.Context, flag string, on bool) error {
	return output(z.command(ctx, "flag", flagVerb(on), flag), nil)
}

func (z *zeph) stopLast(ctx context.Context) error { return z.lab.Kill(ctx, z.last()) }

func (z *zeph) startLast(ctx context.Context) error { return z.lab.Start(ctx, z.last()) }

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// zeph is a local Zeph cluster (lab) that runs the daemons of one build. That build's zeph binary is the client.
type zeph struct {
	build build
	lab   *lab.Scratch
	size  int // number of OSDs
}

// startZeph starts a lab with one OSD per host, and a pool named demo that has a replica or shard on each OSD.
func startZeph(ctx context.Context, b build, o options) (*zeph, error) {
	program := func(name string) string { return filepath.Join(b.folder, name) }
	for _, name := range []string{"zeph", "zeph-mon", "zeph-osd"} {
		if _, err := os.Stat(program(name)); err != nil {
			return nil, fmt.Errorf("%w: run make build, or name another directory with -zeph", err)
		}
	}
	opts := lab.Options{OSDs: o.osds(), Hosts: o.osds(), Racks: 1, NoPool: o.erasure, Auth: b.strict,
		Bin: lab.Binaries{Mon: program("zeph-mon"), OSD: program("zeph-osd")}}
	l, err := lab.NewScratch(ctx, "bench-beside", opts)
	if err != nil {
		return nil, err
	}
	z := &zeph{b, l, o.osds()}
	if o.erasure {
		if err := z.createErasurePool(ctx); err != nil {
			return nil, errors.Join(err, z.end())
		}
	}
	return z, nil
}

func (z *zeph) createErasurePool(ctx context.Context) error {
	for _, args := range [][]string{
		{"flag", "set", "noout"},
		{"osd", "erasure-code-profile", "set", "bench", fmt.Sprint("k=", dataShards), fmt.Sprint("m=", parityShards)},
		{"pool", "create", "demo", "erasure", "bench", "--pg-num", strconv.Itoa(poolPGs)},
	} {
		if err := output(z.command(ctx, args...), nil); err != nil {
			return err
		}
	}
	return waitFor(ctx, z, isClean)
}

func (z *zeph) name() string { return z.build.name }

// last returns the name of the OSD with the highest id.
func (z *zeph) last() string { return fmt.Sprint("osd.", z.size-1) }

func (z *zeph) end() error { return z.lab.End(false) }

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
	return command(ctx, filepath.Join(z.build.folder, "zeph"), append([]string{"--cluster", z.lab.ClusterFile()}, args...)...)
}

func (z *zeph) bench(ctx context.Context, r row, objects int, seconds float64) *exec.Cmd {
	return z.command(ctx, "bench", r.op, "demo", "--keep", "-o", "json", "--size", strconv.Itoa(r.size), "--threads", strconv.Itoa(r.inFlight),
		"--objects", strconv.Itoa(objects), "--seconds", fmt.Sprint(seconds))
}

func (z *zeph) clear(ctx context.Context, _ int) error {
	return output(z.command(ctx, "rm", "-r", "--yes", "demo/bench-"), nil)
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
		if wasRecovering = recovering; recovering {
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
		answer, err := c.OSDCommand(ctx, osdmap.OSDID(id), "osd stats", nil)
		if err != nil {
			return false, err
		}
		var stats struct {
			Local int `json:"local_slots"`
		}
		if err := json.Unmarshal(answer.JSON, &stats); err != nil || stats.Local > 0 {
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

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"zeph/pkg/lab"
)

// zeph is a local Zeph cluster (lab) that runs the daemons of one build. That build's zeph binary is the client.
type zeph struct {
	build build
	lab   *lab.Scratch
}

func startZeph(ctx context.Context, b build) (*zeph, error) {
	program := func(name string) string { return filepath.Join(b.folder, name) }
	for _, name := range []string{"zeph", "zeph-mon", "zeph-osd"} {
		if _, err := os.Stat(program(name)); err != nil {
			return nil, fmt.Errorf("%w: run make build, or name another directory with -zeph", err)
		}
	}
	l, err := lab.NewScratch(ctx, "bench-beside", lab.Options{OSDs: 3, Hosts: 3, Racks: 1, Bin: lab.Binaries{Mon: program("zeph-mon"), OSD: program("zeph-osd")}})
	if err != nil {
		return nil, err
	}
	return &zeph{b, l}, nil
}

func (z *zeph) name() string { return z.build.name }

func (z *zeph) end() error { return z.lab.End(false) }

func (z *zeph) osds() ([]int, error) {
	daemons, err := z.lab.List()
	var pids []int
	for _, d := range daemons {
		if d.Kind == lab.OSD {
			pids = append(pids, d.Pid)
		}
	}
	return pids, err
}

func (z *zeph) command(ctx context.Context, args ...string) *exec.Cmd {
	return command(ctx, filepath.Join(z.build.folder, "zeph"), append([]string{"--cluster", z.lab.ClusterFile()}, args...)...)
}

func (z *zeph) bench(ctx context.Context, r row, seconds float64) *exec.Cmd {
	return z.command(ctx, "bench", r.op, "demo", "--keep", "-o", "json", "--size", strconv.Itoa(r.size), "--threads", strconv.Itoa(r.inFlight),
		"--objects", strconv.Itoa(r.objects()), "--seconds", fmt.Sprint(seconds))
}

func (z *zeph) clear(ctx context.Context, _ row) error {
	return output(z.command(ctx, "rm", "-r", "--yes", "demo/bench-"), nil)
}

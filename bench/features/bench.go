package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"zeph/bench/internal/observe"
	"zeph/internal/lab"
	"zeph/internal/lab/stats"
)

// bench is a lab with one input. Its directory has the input in "tree", and downloads go to "got".
type bench struct {
	options
	lab  *lab.Lab
	dir  string
	tree tree
	env  []string // for the commands

	servers []int // pids of the servers that are not the lab's daemons
}

// step is one timed use of a feature, or an untimed one if it has no name.
type step struct {
	name string
	do   func(context.Context, *bench) error
}

// measure runs all interfaces on one input.
func measure(ctx context.Context, o options, in input, r *report) (err error) {
	l, err := lab.NewScratch(ctx, "bench-features", lab.Options{
		Auth: true, Unlisted: true, Page: o.has("web"), PageAt: "127.0.0.1:0", S3: o.has("s3"), S3At: "127.0.0.1:0",
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.End(false)) }()
	dir, err := os.MkdirTemp("", "bench-features-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	b := &bench{options: o, lab: l.Lab, dir: dir, env: append(os.Environ(), "ZEPH_CLUSTER="+l.ClusterFile())}
	if err := in.write(b.path("tree")); err != nil {
		return err
	}
	if b.tree, err = survey(b.path("tree")); err != nil {
		return err
	}
	column := r.addInput(in.String(), b.tree)
	for range o.turns {
		for _, s := range o.interfaces {
			if err := b.runSurface(ctx, s, column); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	return nil
}

func (o options) has(name string) bool {
	return slices.ContainsFunc(o.interfaces, func(s surface) bool { return s.name == name })
}

func (b *bench) path(name string) string { return filepath.Join(b.dir, name) }

func (b *bench) runSurface(ctx context.Context, s surface, c *column) error {
	if s.start != nil {
		stop, err := s.start(ctx, b)
		if err != nil {
			return err
		}
		defer stop()
	}
	for _, st := range s.steps {
		if st.name != "" {
			if err := b.settle(ctx); err != nil {
				return fmt.Errorf("before %s: %w", st.name, err)
			}
		}
		began, used := time.Now(), b.cpuTime()
		if err := st.do(ctx, b); err != nil {
			return fmt.Errorf("%s: %w", st.name, err)
		}
		if st.name != "" {
			t := timing{time.Since(began).Seconds(), (b.cpuTime() - used).Seconds()}
			fmt.Fprintf(os.Stderr, "%s, %s, %s: %.2f s, and %.2f s of CPU\n", c.input, s.name, st.name, t.wall, t.cpu)
			c.add(row{s.name, st.name}, t)
		}
	}
	return nil
}

// settle waits for the work that earlier steps have left behind, such as dirty pages and the removal of a pool, so that
// the next step does not pay for it.
func (b *bench) settle(ctx context.Context) error {
	const window = 200 * time.Millisecond
	syscall.Sync()
	last := time.Duration(-1 << 62)
	return observe.Poller{Every: window, Timeout: 10 * time.Minute}.Until(ctx, "idle servers", func(context.Context) (bool, error) {
		before := last
		last = b.cpuTime()
		return last-before < window/5, nil
	})
}

// cpuTime returns the CPU time that this process, its finished commands and the servers have used.
func (b *bench) cpuTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		if syscall.Getrusage(who, &usage) == nil {
			total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		}
	}
	pids := slices.Clone(b.servers)
	daemons, _ := b.lab.List() // a lab that cannot be read fails the step
	for _, d := range daemons {
		pids = append(pids, d.Pid)
	}
	for _, pid := range pids {
		used, _ := stats.CPUTime(pid) // zero except on Linux
		total += used
	}
	return total
}

// output runs a command in the bench's directory.
func (b *bench) output(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = b.dir, b.env
	out, err := cmd.Output()
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		err = fmt.Errorf("%s: %w: %s", cmd, err, exit.Stderr)
	}
	return string(out), err
}

// checkDownload is an untimed step that compares the directory "got" with the input, and removes it.
var checkDownload = step{do: func(ctx context.Context, b *bench) error {
	if out, err := b.output(ctx, "diff", "-rq", "tree", "got"); err != nil {
		return fmt.Errorf("the download differs: %.200s: %w", out, err)
	}
	return os.RemoveAll(b.path("got"))
}}

// checkCount returns an error unless a listing has had every file.
func (b *bench) checkCount(n int) error {
	if n != len(b.tree.names) {
		return fmt.Errorf("%d of %d files were listed", n, len(b.tree.names))
	}
	return nil
}

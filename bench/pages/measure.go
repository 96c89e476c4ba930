//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"time"

	"zeph/bench/internal/figures"
	"zeph/internal/disk/durable"
)

// measure runs the selected parts. It saves each part that succeeds, so a later failure does not waste it.
func measure(ctx context.Context, o options, progress io.Writer) error {
	if len(o.parts) == 0 {
		return nil
	}
	if err := prepare(ctx, o, progress); err != nil {
		return err
	}
	began := time.Now()
	for i, p := range o.parts {
		fmt.Fprintf(progress, "\n== %s (part %d of %d), after %v\n", p.name, i+1, len(o.parts), time.Since(began).Round(time.Second))
		if err := p.measure(ctx, o, progress); err != nil {
			if ctx.Err() != nil {
				err = errors.New("interrupted")
			}
			return fmt.Errorf("%s: %w; to continue, pass -parts %s", p.name, err, namesOf(o.parts[i:]))
		}
	}
	fmt.Fprintf(progress, "\n== done after %v\n", time.Since(began).Round(time.Second))
	return nil
}

// prepare checks what the parts need, and installs Ceph while the network is still reachable.
func prepare(ctx context.Context, o options, progress io.Writer) error {
	if os.Geteuid() != 0 {
		return errors.New("measuring needs root, because the servers run without an uplink")
	}
	for _, p := range o.parts {
		for _, tool := range p.tools {
			if _, err := exec.LookPath(tool); err != nil {
				return fmt.Errorf("%s: %w; bench/README.md lists what to install", p.name, err)
			}
		}
	}
	if slices.ContainsFunc(o.parts, func(p part) bool { return p.ceph }) {
		if _, err := output(ctx, progress, "bin/bench-ceph", "radosgw", "install"); err != nil {
			return err
		}
	}
	return os.MkdirAll(o.dir(), 0o755)
}

func (p part) measure(ctx context.Context, o options, progress io.Writer) error {
	s, err := p.stamp(ctx, progress)
	if err != nil {
		return err
	}
	out, err := output(ctx, progress, "scripts/no-uplink.sh", p.commandLine(o.quick)...)
	if err != nil {
		return err
	}
	first, _ := json.Marshal(s) // cannot fail for this type
	return durable.WriteFile(p.file(o.dir()), slices.Concat(first, []byte("\n"), out), 0o644)
}

// stamp describes the software and the machine that the part is about to measure.
func (p part) stamp(ctx context.Context, progress io.Writer) (stamp, error) {
	s := stamp{Processor: figures.Processor(), Cores: runtime.NumCPU(), Machine: figures.Machine()}
	var err error
	if s.Version, err = versionOf(ctx, progress, "zeph %s", "bin/zeph", "version"); err != nil {
		return s, err
	}
	if slices.Contains(p.tools, "minio") {
		s.MinIO, err = versionOf(ctx, progress, "minio version %s", "minio", "--version")
	}
	return s, err
}

// versionOf returns the word in a command's output that the format selects.
func versionOf(ctx context.Context, progress io.Writer, format, program, argument string) (version string, _ error) {
	out, err := output(ctx, progress, program, argument)
	if err != nil {
		return "", err
	}
	if _, err := fmt.Fscanf(bytes.NewReader(out), format, &version); err != nil {
		return "", fmt.Errorf("%s %s: %w in its output %q", program, argument, err, out)
	}
	return string(bytes.TrimSuffix([]byte(version), []byte(","))), nil
}

// output runs a command, and returns what it prints to stdout. When ctx is done, all of the command's processes get one
// SIGINT, as from a terminal, and output waits until they have cleaned up.
func output(ctx context.Context, progress io.Writer, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = progress
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cmd, err)
	}
	return out, nil
}

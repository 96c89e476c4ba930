package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// row is a workload of zeph bench.
type row struct{ operation, size, inFlight string }

var rowSyntax = regexp.MustCompile(`^(read|write):([1-9]\d*[KM]?):([1-9]\d*)$`)

func parseRow(text string) (row, error) {
	m := rowSyntax.FindStringSubmatch(text)
	if m == nil {
		return row{}, fmt.Errorf("workload %q: expected read or write, a size and the operations in flight, as in read:64K:16", text)
	}
	return row{m[1], m[2], m[3]}, nil
}

func (r row) String() string {
	return fmt.Sprintf("%s %s, %s in flight", r.operation, r.size, r.inFlight)
}

// lab is a local cluster that is run and measured by its own build of zeph.
type lab struct{ binaries, dir string }

func (l lab) zeph(ctx context.Context, args ...string) ([]byte, error) {
	return output(ctx, filepath.Join(l.binaries, "zeph"), args...)
}

func (l lab) start(ctx context.Context) error {
	_, err := l.zeph(ctx, "lab", "up", "--dir", l.dir, "--osds", "3", "--hosts", "3", "--racks", "1", "--auth", "cephx", "--no-page")
	return err
}

func (l lab) stop() error {
	if _, err := os.Stat(l.dir); err != nil {
		return nil // it has not started
	}
	_, err := l.zeph(context.Background(), "lab", "down", "--dir", l.dir, "--rm")
	return err
}

// measure returns the operations per second of one run.
func (l lab) measure(ctx context.Context, r row, seconds int) (float64, error) {
	out, err := l.zeph(ctx, "--cluster", filepath.Join(l.dir, "zeph.yaml"), "bench", r.operation, "demo",
		"--size", r.size, "--threads", r.inFlight, "--seconds", strconv.Itoa(seconds), "-o", "json")
	if err != nil {
		return 0, err
	}
	var report struct {
		Read, Write struct {
			Rate float64 `json:"ops_per_second"`
		}
	}
	if err := json.Unmarshal(out, &report); err != nil {
		return 0, fmt.Errorf("output of zeph bench: %w", err)
	}
	rate := report.Read.Rate
	if r.operation == "write" {
		rate = report.Write.Rate
	}
	if rate == 0 {
		return 0, fmt.Errorf("%v: no operation completed; raise -seconds", r)
	}
	return rate, nil
}

// output runs a command. If ctx ends, it interrupts the command, and gives it time to clean up.
func output(ctx context.Context, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	// Without this variable, a lab gives each daemon a share of the CPUs, whereas an installed daemon uses all of them.
	cmd.Env = append(os.Environ(), "GOMAXPROCS="+strconv.Itoa(runtime.GOMAXPROCS(0)))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", cmd, err, &log)
	}
	return out, nil
}

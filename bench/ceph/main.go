// Ceph benchmarks Zeph against a real Ceph cluster on this machine, alternating between them. See the README in this
// directory.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"zeph/bench/internal/figures"
)

func main() {
	runtime.LockOSThread() // pin main to its thread: a child process is killed when the thread that started it exits
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-ceph:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	if len(args) == 1 && args[0] == clientArgument {
		return serveJob(ctx)
	}
	if len(args) > 0 && args[0] == radosgwArgument {
		return runRadosgw(ctx, args[1:], stderr)
	}
	o, err := parseOptions(args, stderr)
	if err != nil {
		return err
	}
	if o.from != "" {
		r, err := readReport(o.from)
		if err != nil {
			return err
		}
		return r.show(stdout, o.format)
	}
	r := &report{header: header{Command: commandLine(args), Machine: figures.Machine(), Seconds: o.seconds}}
	r.Erasure, r.HardDisks, r.Long = o.erasure, o.hardDisks, o.long.Seconds()
	r.Changes = o.changes != nil
	save := func(any) error { return nil }
	if o.format == "json" {
		save = json.NewEncoder(stdout).Encode
	}
	err = r.measure(ctx, o, save, stderr)
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if o.format == "json" || r.isEmpty() {
		return err
	}
	return errors.Join(r.show(stdout, o.format), err)
}

func commandLine(args []string) string {
	if len(args) == 0 {
		return "make bench-ceph"
	}
	return fmt.Sprintf("make bench-ceph ARGS=%q", strings.Join(args, " "))
}

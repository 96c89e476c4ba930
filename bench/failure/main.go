// Command bench-failure measures how long clients are delayed when one daemon fails, using real processes.
//
//	make bench-failure                    ten of each OSD fault, five of each monitor fault
//	make bench-failure ARGS='-n 3 -json'
//	make bench-failure ARGS='-only cut'   the faults with that word in their names
//
// An OSD is killed (SIGKILL), paused (SIGSTOP) or partitioned, or its disk hangs while the process keeps running.
// Partitions need root and iptables, and hanging disks need strace; faults that this machine does not support are
// skipped with a message. The command measures the time from a fault until a map marks the OSD down, and until a write
// and a read succeed on a PG for which the OSD was primary. The client issues both operations at the moment of the
// fault, so it has to detect the fault itself.
//
// In the restart test, an OSD is shut down gracefully (SIGTERM) and started again immediately. That test also measures
// the time until all PGs are clean.
//
// For a monitor fault, the command measures the time until the next monitor command completes, and the longest stall of
// a client that writes continuously. It prints the median and the worst value of each measurement.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"zeph/internal/lab"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "bench-failure:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	n := flag.Int("n", 10, "how often to inject each fault of an OSD")
	mons := flag.Int("mons", 5, "how often to inject each fault of a monitor")
	only := flag.String("only", "", "only faults with this `WORD` in their names")
	asJSON := flag.Bool("json", false, "print JSON")
	keep := flag.Bool("keep", false, "keep the logs")
	flag.Parse()
	uncuttable := lab.CanCut("127.0.0.1")
	l, err := lab.NewScratch(ctx, "bench-failure", lab.Options{Open: true, Progress: os.Stderr, Cuts: uncuttable == nil})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.End(*keep)) }()
	b := &bench{lab: l.Lab}
	if err := b.prepare(ctx); err != nil {
		return err
	}
	defer b.client.Close()
	var all []faultResult
	for _, f := range []struct {
		name        string
		times       int
		do          func(context.Context, int) (sample, error)
		unsupported error // why this fault cannot be injected on this machine; nil if it can
	}{
		{"OSD killed (SIGKILL)", *n, b.killOSD, nil},
		{"OSD paused (SIGSTOP)", *n, b.pauseOSD, nil},
		{"OSD cut off in silence", *n, b.cutOSD, uncuttable},
		{"OSD whose disk hangs", *n, b.hangOSD, lab.CanHang()},
		{"OSD restarted (SIGTERM, started at once)", *n, b.restartOSD, nil},
		{"leading monitor killed (SIGKILL)", *mons, b.killLeader, nil},
		{"leading monitor paused (SIGSTOP)", *mons, b.pauseLeader, nil},
		{"leading monitor whose disk hangs", *mons, b.hangLeader, lab.CanHang()},
		{"another monitor killed (SIGKILL)", *mons, b.killFollower, nil},
	} {
		if !strings.Contains(f.name, *only) {
			continue
		}
		if f.unsupported != nil {
			fmt.Fprintf(os.Stderr, "%s: left out: %v\n", f.name, f.unsupported)
			continue
		}
		result := faultResult{Name: f.name}
		for i := range f.times {
			s, err := f.do(ctx, i)
			if err != nil {
				return fmt.Errorf("%s, number %d: %w", f.name, i+1, err)
			}
			fmt.Fprintf(os.Stderr, "%s %d of %d: %v\n", f.name, i+1, f.times, s)
			result.add(s)
		}
		all = append(all, result)
	}
	if *asJSON {
		return json.NewEncoder(os.Stdout).Encode(all)
	}
	for _, f := range all {
		f.print(os.Stdout)
	}
	return nil
}

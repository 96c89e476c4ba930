// Command soak-heartbeat saturates a cluster of real processes, and checks that the load does not cause any OSD to be
// marked down.
//
//	make soak-heartbeat                     ten minutes
//	make soak-heartbeat ARGS='-for 1m'
//
// Writers and readers keep all OSDs busy, and a busy loop runs on every core. A false failure report shows up in the
// cluster log, or as an OSD that was marked down and came up again. The exit code is 1 if there was a false report or
// an operation failed.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "soak-heartbeat:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	long := flag.Duration("for", 10*time.Minute, "duration of the load")
	flag.Parse()
	l, err := lab.NewScratch(ctx, "soak-heartbeat", lab.Options{Progress: os.Stderr})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.End(err != nil && ctx.Err() == nil)) }()
	c, err := l.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	before, err := look(ctx, c)
	if err != nil {
		return err
	}
	r, err := saturate(ctx, c, *long)
	if err != nil {
		return err
	}
	after, err := look(ctx, c)
	if err != nil {
		return err
	}
	fmt.Printf("%v of full load on %d CPUs: %d writes and reads of %d KiB, p99 %v, %d failed\n",
		*long, runtime.NumCPU(), r.Latency.Count(), objectSize>>10, r.Latency.Percentile(99).Round(time.Millisecond), r.Failed)
	return errors.Join(r.Err(), after.compare(before))
}

// sight is a snapshot of the OSD list and the cluster log, the two places where a false OSD failure report would show
// up.
type sight struct {
	osds status.OSDList
	log  status.LogLines
}

func look(ctx context.Context, c *client.Client) (*sight, error) {
	s := &sight{}
	for name, value := range map[string]any{"osd ls": &s.osds, "log": &s.log} {
		args := client.Args{}
		if name == "log" {
			args["last"] = "1000"
		}
		answer, err := c.MonCommand(ctx, name, args)
		if err == nil {
			err = json.Unmarshal(answer.JSON, value)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return s, nil
}

// compare returns an error for each sign of a false failure report since the earlier snapshot.
func (s *sight) compare(before *sight) error {
	var newest uint64
	for _, l := range before.log.Lines {
		newest = l.Seq
	}
	var wrong []error
	for _, l := range s.log.Lines {
		if l.Seq > newest && (l.Level != "info" || strings.Contains(l.Text, "down")) {
			wrong = append(wrong, fmt.Errorf("cluster log: %s %s", l.Who, l.Text))
		}
	}
	for i, o := range s.osds.OSDs {
		if i >= len(before.osds.OSDs) || o.UpFrom != before.osds.OSDs[i].UpFrom || !o.Up {
			wrong = append(wrong, fmt.Errorf("%v: %s, up from epoch %d", o.ID, o.State, o.UpFrom))
		}
	}
	if len(wrong) == 0 {
		fmt.Println("no false report")
	}
	return errors.Join(wrong...)
}

const (
	objectSize = 64 << 10
	names      = 256
	tasks      = 16
)

// saturate keeps the cluster and every CPU busy. Each operation writes an object and reads it back.
func saturate(ctx context.Context, c *client.Client, long time.Duration) (*loadgen.Result, error) {
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		return nil, err
	}
	spinning, stop := context.WithCancel(ctx)
	defer stop()
	for range runtime.NumCPU() {
		go func() {
			for spinning.Err() == nil { // polling the context keeps the CPU busy
			}
		}()
	}
	r := loadgen.Load{Workers: tasks, Op: func(ctx context.Context, _, n int) error {
		name := fmt.Sprintf("o%03d", n%names)
		_, err := pool.Put(ctx, name, bytes.NewReader(make([]byte, objectSize)), client.PutOptions{})
		if err == nil {
			_, _, err = pool.Get(ctx, name)
		}
		if err != nil {
			return fmt.Errorf("at %s: %w", time.Now().Format("15:04:05.000"), err)
		}
		return nil
	}}.Run(ctx, long)
	return r, context.Cause(ctx)
}

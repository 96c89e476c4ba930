package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"zeph/bench/ceph/workload"
)

// lightReads is the reads per second of each worker in a rebuild-light row.
const lightReads = 50

// bystanders is the client that runs during a rebuild or a change. finish and abort accept a nil value.
type bystanders struct {
	cmd            *exec.Cmd
	period         *io.PipeWriter // nil once the client has exited
	stdout, stderr bytes.Buffer
}

// startBystanders starts the client of a rebuild row, if it has one. The client uses 4 KiB objects that need no recovery.
func (s *subject) startBystanders(ctx context.Context, r row) (*bystanders, error) {
	if r.op == "rebuild" {
		return nil, nil
	}
	return s.startOpenJob(ctx, bystanderJob(r))
}

// startOpenJob starts a client whose job waits for a period.
func (s *subject) startOpenJob(ctx context.Context, j workload.Job) (*bystanders, error) {
	b := &bystanders{cmd: s.client(ctx, j)}
	var period io.Reader
	period, b.period = io.Pipe()
	b.cmd.Stdin, b.cmd.Stdout, b.cmd.Stderr = io.MultiReader(b.cmd.Stdin, period), &b.stdout, &b.stderr
	return b, b.cmd.Start()
}

// bystanderJob returns the job of a rebuild row's client.
func bystanderJob(r row) workload.Job {
	j := row{"mixed", 4 << 10, r.inFlight}.job(0)
	j.Open = true
	if r.op == "rebuild-light" {
		j.Op, j.Interval = workload.Read, time.Second/lightReads
	}
	return j
}

// finish stops the client, and adds what it has seen during the rebuild to the reading.
func (b *bystanders) finish(p workload.Period, got *reading) error {
	if b == nil {
		return nil
	}
	b.send(p)
	result, err := b.result()
	if err != nil {
		return err
	}
	got.P50, got.P99, got.P999, got.Max = result.P50, result.P99, result.P999, result.Max
	if got.Op == "rebuild-busy" && result.OpsBefore > 0 {
		got.Kept = 100 * float64(result.Ops) / result.Seconds / float64(result.OpsBefore)
	}
	return nil
}

// send tells the client which period to measure.
func (b *bystanders) send(p workload.Period) {
	go func(w *io.PipeWriter) { w.CloseWithError(json.NewEncoder(w).Encode(p)) }(b.period)
}

// result waits until the client has finished.
func (b *bystanders) result() (workload.Result, error) {
	err := b.cmd.Wait()
	b.period.Close() // ends the write, if the client has exited early
	b.period = nil
	result, parseErr := parseOutput(b.stdout.Bytes())
	if err := errors.Join(err, parseErr); err != nil {
		return result, fmt.Errorf("client: %w: %s", err, bytes.TrimSpace(b.stderr.Bytes()))
	}
	return result, nil
}

// abort stops the client, unless it has finished.
func (b *bystanders) abort() {
	if b != nil && b.period != nil {
		b.period.Close()
		_ = b.cmd.Wait() // it fails, because it gets no period
	}
}

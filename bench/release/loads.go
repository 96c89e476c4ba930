package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"

	"zeph/bench/internal/process"
	"zeph/bench/release/traffic"
)

// The names of the pools.
const (
	replicated = "replicated"
	erasure    = "erasure"
)

func small(pool string) traffic.Objects { return traffic.Objects{Pool: pool, Count: 64, Size: 4 << 10} }
func medium(pool string) traffic.Objects {
	return traffic.Objects{Pool: pool, Count: 96, Size: 512 << 10}
}
func large(pool string) traffic.Objects { return traffic.Objects{Pool: pool, Count: 10, Size: 4 << 20} }

// popular is one large object. Its readers all queue on one OSD, and exhaust that OSD's memory for replies.
func popular(pool string) traffic.Objects {
	return traffic.Objects{Pool: pool, Count: 1, Size: 4 << 20}
}

// loads are the clients that can run during an event. Writes have a fixed rate and only replace objects, so that both
// builds have the same amount of data to write and to move.
var loads = map[string]traffic.Job{
	"none": nil,
	"light": {{
		{Objects: small(replicated), InFlight: 16, Rate: 20},
		{Objects: small(erasure), InFlight: 16, Rate: 20},
		{Objects: small(replicated), InFlight: 16, Rate: 20, Writes: true},
		{Objects: small(erasure), InFlight: 16, Rate: 20, Writes: true},
	}},
	"reads": slices.Concat(
		slices.Repeat(traffic.Job{{{Objects: popular(erasure), InFlight: 3}}}, 7),
		traffic.Job{{{Objects: popular(replicated), InFlight: 3}}},
	),
	"writes": {{
		{Objects: large(replicated), InFlight: 2, Rate: 2, Writes: true},
		{Objects: large(erasure), InFlight: 2, Rate: 2, Writes: true},
	}},
}

// bystander runs beside every load, in a process of its own.
var bystander = traffic.Job{{
	{Objects: small(replicated), InFlight: 16, Rate: 20},
	{Objects: small(erasure), InFlight: 16, Rate: 20},
	{Objects: medium(replicated), InFlight: 8, Rate: 10},
	{Objects: medium(erasure), InFlight: 8, Rate: 10},
}}

// clientProcess is a running ./client.
type clientProcess struct {
	cmd     *exec.Cmd
	input   io.WriteCloser
	replies *json.Decoder
}

// startClient starts a job, and waits until its clients have connected.
func (c *cluster) startClient(ctx context.Context, job traffic.Job) (*clientProcess, error) {
	cmd := exec.CommandContext(ctx, c.build.tool("client"))
	cmd.Env = append(os.Environ(), "ZEPH_CLUSTER="+c.lab.ClusterFile())
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, process.Daemon
	input, inputErr := cmd.StdinPipe()
	replies, repliesErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, repliesErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &clientProcess{cmd, input, json.NewDecoder(replies)}
	if err := errors.Join(json.NewEncoder(input).Encode(job), p.replies.Decode(new(bool))); err != nil {
		p.close()
		return nil, fmt.Errorf("start the client: %w", err)
	}
	return p, nil
}

// stop tells the client to start no more requests.
func (p *clientProcess) stop() error { return p.input.Close() }

// result waits for the last requests of a stopped client.
func (p *clientProcess) result() (r traffic.Result, _ error) {
	if err := p.replies.Decode(&r); err != nil {
		return r, fmt.Errorf("read the client's result: %w", err)
	}
	if r.Failed > 0 {
		fmt.Fprintf(os.Stderr, "  %d of %d requests failed, such as: %s\n", r.Failed, r.Requests, r.FirstError)
	}
	return r, nil
}

// close kills the process, unless it has exited.
func (p *clientProcess) close() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

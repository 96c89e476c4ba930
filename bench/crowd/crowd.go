package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
)

// crowd is the set of processes that run the clients.
type crowd struct{ processes []*process }

type process struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *json.Decoder
}

// startCrowd starts the processes. Their clients do not connect yet.
func startCrowd(ctx context.Context, clusterFile string, o options) (*crowd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &crowd{}
	for i := range o.processes {
		n := o.clients*(i+1)/o.processes - o.clients*i/o.processes
		p := &process{cmd: exec.CommandContext(ctx, cmp.Or(o.program, self),
			"-join", clusterFile, "-clients", strconv.Itoa(n), "-every", o.every.String())}
		p.cmd.Stderr = os.Stderr
		var out io.Reader
		if p.in, err = p.cmd.StdinPipe(); err == nil {
			out, err = p.cmd.StdoutPipe()
		}
		if err == nil {
			err = p.cmd.Start()
		}
		if err != nil {
			return nil, errors.Join(err, c.end())
		}
		p.out = json.NewDecoder(out)
		c.processes = append(c.processes, p)
	}
	return c, nil
}

// ask sends a request to all clients, and waits until each has been served or has given up.
func (c *crowd) ask(question string) (answers, error) {
	for _, p := range c.processes {
		if _, err := fmt.Fprintln(p.in, question); err != nil {
			return answers{}, err
		}
	}
	var all answers
	for _, p := range c.processes {
		var s answers
		if err := p.out.Decode(&s); err != nil {
			return all, fmt.Errorf("%s: %w", question, err)
		}
		all.After = append(all.After, s.After...)
		all.Failed += s.Failed
		all.Cause = cmp.Or(all.Cause, s.Cause)
	}
	return all, nil
}

func (c *crowd) end() error {
	var errs []error
	for _, p := range c.processes {
		p.in.Close()
		errs = append(errs, p.cmd.Wait())
	}
	return errors.Join(errs...)
}

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// process is a child process that runs the client or server of a measurement.
type process struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Scanner
	errors bytes.Buffer
}

// start starts a client or server process, which is killed when ctx is done.
func start(ctx context.Context, v *variant, args ...string) (*process, error) {
	p := &process{cmd: v.end(ctx, args...)}
	p.cmd.Stderr = &p.errors
	p.cmd.WaitDelay = time.Second
	var err error
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewScanner(out)
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("%s %s: %w", v.name, args[0], err)
	}
	return p, nil
}

// end returns the command that runs this binary as the variant's client or server.
func (v *variant) end(ctx context.Context, args ...string) *exec.Cmd {
	self, err := os.Executable()
	if err != nil {
		self = os.Args[0]
	}
	return exec.CommandContext(ctx, self, append([]string{childArg, args[0], v.name}, args[1:]...)...)
}

// readLine reads a line that starts with word, and returns the rest of it.
func (p *process) readLine(word string) (string, error) {
	if !p.out.Scan() {
		p.cmd.Wait()
		return "", fmt.Errorf("exited before %q: %s %s", word, p.cmd.ProcessState, strings.TrimSpace(p.errors.String()))
	}
	got, rest, _ := strings.Cut(p.out.Text(), " ")
	if got != word {
		return "", fmt.Errorf("printed %q, expected %q", p.out.Text(), word)
	}
	return rest, nil
}

func (p *process) readJSON(word string, into any) error {
	line, err := p.readLine(word)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(line), into)
}

// usage returns the resources that a server process has used so far.
func (p *process) usage() (usage, error) {
	if _, err := io.WriteString(p.in, "usage\n"); err != nil {
		return usage{}, err
	}
	var u usage
	return u, p.readJSON("usage", &u)
}

// end tells the process to exit, and kills it if it is still running a second later.
func (p *process) end() {
	p.in.Close()
	timer := time.AfterFunc(time.Second, func() { p.cmd.Process.Kill() })
	defer timer.Stop()
	p.cmd.Wait()
}

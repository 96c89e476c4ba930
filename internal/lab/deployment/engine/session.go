package engine

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"time"
)

// Session is a command that is running in a container. It sees the end of its input if this process dies.
type Session struct {
	Stdin  io.WriteCloser
	Stdout io.Reader
	Kill   func() // ends the session without waiting for the command

	cmd    *exec.Cmd
	stderr bytes.Buffer
}

// Exec starts a command in a container. The caller must call Close.
func Exec(id string, args ...string) (*Session, error) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Session{Kill: cancel, cmd: command(ctx, "docker", append([]string{"exec", "--interactive", id}, args...)...)}
	s.cmd.Stderr = &s.stderr
	var err error
	if s.Stdin, err = s.cmd.StdinPipe(); err == nil {
		s.Stdout, err = s.cmd.StdoutPipe()
	}
	if err == nil {
		err = s.cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("docker exec: %w", err)
	}
	return s, nil
}

// exitTimeout is how long a command may take to exit at the end of its input.
const exitTimeout = 5 * time.Second

// Close ends the command's input, and waits for it to exit.
func (s *Session) Close() error {
	defer s.Kill()
	defer time.AfterFunc(exitTimeout, s.Kill).Stop()
	s.Stdin.Close()
	if err := s.cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %.500s", err, bytes.TrimSpace(s.stderr.Bytes()))
	}
	return nil
}

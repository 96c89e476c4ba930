package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"zeph/internal/stats"
	"zeph/pkg/messenger"
	"zeph/pkg/messenger/zmq"
	"zeph/pkg/wire"
)

// serveRestarted runs the server for the recovery benchmark at the given endpoint. It prints "listening TIME ADDRS",
// where TIME is the Unix time in nanoseconds.
func serveRestarted(endpoint string, in io.Reader, out io.Writer) error {
	m, err := listenZeph(zmq.New(zmq.Settings{}), endpoint, nil)
	if err != nil {
		return err
	}
	writeLine(out, "listening", strconv.FormatInt(time.Now().UnixNano(), 10)+" "+toJSON(m.Addrs()))
	_, err = io.Copy(io.Discard, in)
	return err
}

// restarted is the argument that makes a child process run serveRestarted.
const restarted = "restarted"

// recoveryClient is a client that measures how quickly calls succeed again after its server is restarted or paused.
type recoveryClient struct {
	m    *messenger.Messenger
	link *messenger.Link
	srv  *process
	addr string // endpoint of the server's data class
}

// measureRecovery kills and restarts a server several times, and then pauses and resumes it several times.
func measureRecovery(ctx context.Context, restarts, stops int) (*recovery, error) {
	p, err := newRecoveryClient(ctx)
	if err != nil {
		return nil, err
	}
	defer p.close(ctx)
	var killed, stopped []float64
	for i := range restarts {
		ms, err := p.restart(ctx, time.Duration(i%10)*10*time.Millisecond)
		if err != nil {
			return nil, fmt.Errorf("restart %d: %w", i+1, err)
		}
		killed = append(killed, ms)
	}
	for i := range stops {
		ms, err := p.pause(ctx)
		if err != nil {
			return nil, fmt.Errorf("stop %d: %w", i+1, err)
		}
		stopped = append(stopped, ms)
	}
	return &recovery{
		Restarts: restarts, RestartP50: stats.Median(killed), RestartWorst: slices.Max(killed),
		Stops: stops, ContP50: stats.Median(stopped), ContWorst: slices.Max(stopped),
	}, nil
}

func newRecoveryClient(ctx context.Context) (*recoveryClient, error) {
	p := &recoveryClient{addr: "tcp://127.0.0.1:0"}
	if _, err := p.start(ctx); err != nil {
		return nil, err
	}
	var err error
	if p.m, err = newZeph("client.bench", messenger.Config{Transport: zmq.New(zmq.Settings{})}, nil); err != nil {
		p.srv.end()
		return nil, err
	}
	p.link = p.m.Link(messenger.Peer{Addrs: map[string]string{"data": p.addr}}, wire.Data)
	if _, err := p.answered(ctx); err != nil {
		p.close(ctx)
		return nil, err
	}
	return p, nil
}

func (p *recoveryClient) close(ctx context.Context) {
	p.m.Close(ctx)
	p.srv.end()
}

// start starts the server, at its previous endpoint if there is one. It returns the time at which the server started
// listening.
func (p *recoveryClient) start(ctx context.Context) (time.Time, error) {
	srv, err := start(ctx, zeph, restarted, p.addr)
	if err != nil {
		return time.Time{}, err
	}
	p.srv = srv
	line, err := srv.readLine("listening")
	if err != nil {
		srv.end()
		return time.Time{}, fmt.Errorf("server %w", err)
	}
	when, addrs, _ := strings.Cut(line, " ")
	ns, err := strconv.ParseInt(when, 10, 64)
	if err != nil {
		return time.Time{}, err
	}
	to, err := zephPeer(addrs)
	p.addr = to.Addrs["data"]
	return time.Unix(0, ns), err
}

// restart kills the server and starts it again after the delay given by dead. It returns the milliseconds between the
// new server starting to listen and the first successful call.
func (p *recoveryClient) restart(ctx context.Context, dead time.Duration) (float64, error) {
	p.srv.cmd.Process.Kill()
	p.srv.cmd.Wait()
	first := p.callUntilAnswered(ctx)
	time.Sleep(dead)
	listened, err := p.start(ctx)
	if err != nil {
		return 0, err
	}
	return first.since(listened)
}

// pause suspends the server until a call has timed out, and then resumes it. It returns the milliseconds from
// resumption to the first successful call.
func (p *recoveryClient) pause(ctx context.Context) (float64, error) {
	if err := p.srv.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return 0, err
	}
	for {
		err := p.call(ctx, 100*time.Millisecond)
		if errors.Is(err, context.DeadlineExceeded) {
			break
		}
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
	}
	first := p.callUntilAnswered(ctx)
	time.Sleep(50 * time.Millisecond)
	continued := time.Now()
	if err := p.srv.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		return 0, err
	}
	return first.since(continued)
}

// firstAnswer delivers the time of the first reply, or an error.
type firstAnswer struct {
	at  chan time.Time
	err chan error
}

// callUntilAnswered makes calls on another goroutine until one succeeds.
func (p *recoveryClient) callUntilAnswered(ctx context.Context) firstAnswer {
	f := firstAnswer{make(chan time.Time, 1), make(chan error, 1)}
	go func() {
		at, err := p.answered(ctx)
		f.at <- at
		f.err <- err
	}()
	return f
}

func (f firstAnswer) since(t time.Time) (ms float64, err error) {
	return float64((<-f.at).Sub(t)) / 1e6, <-f.err
}

// answered makes calls until one succeeds, and returns the time of the reply.
func (p *recoveryClient) answered(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	for {
		err := p.call(ctx, 100*time.Millisecond)
		if err == nil {
			return time.Now(), nil
		}
		select {
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("no reply: the last call failed with %w", err)
		case <-time.After(time.Millisecond):
		}
	}
}

func (p *recoveryClient) call(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var s zephSlot
	s.fill(nil)
	m, err := p.link.Call(ctx, s.ready())
	if err != nil {
		return err
	}
	m.Release()
	return nil
}

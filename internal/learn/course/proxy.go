//go:build !windows

package course

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

const (
	// mostRequests bounds the requests in flight, so that a busy child cannot tie up the web UI's connections.
	mostRequests = 128
	// mostIdle is how long the child, and with it every paused run, outlives the last request.
	mostIdle = time.Hour
	// niceness lets the daemons on the same machine go first.
	niceness = 5
)

// Proxy passes requests to the child process, which it starts on demand.
type Proxy struct {
	command  []string
	stderr   io.Writer
	requests chan struct{} // holds one element for each request in flight

	mu     sync.Mutex
	child  *child // the latest one, which may have exited; nil before the first request
	closed bool
}

// child is a process that runs Serve.
type child struct {
	http.Handler
	kill   func()
	idle   *time.Timer // kills it
	exited chan struct{}
}

// NewProxy returns a proxy. command must call Serve with the listener on file descriptor 3, and stderr gets its errors.
func NewProxy(stderr io.Writer, command ...string) *Proxy {
	return &Proxy{command: command, stderr: stderr, requests: make(chan struct{}, mostRequests)}
}

func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case p.requests <- struct{}{}:
		defer func() { <-p.requests }()
	default:
		unavailable(w, "the course has too many visitors: try again in a moment")
		return
	}
	c, err := p.use()
	if err != nil {
		unavailable(w, fmt.Sprintf("the course's simulator did not start: %v", err))
		return
	}
	c.ServeHTTP(w, r)
}

// Close stops the child, and waits until it has exited.
func (p *Proxy) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if p.child != nil {
		p.child.kill()
		<-p.child.exited
	}
}

// use returns a running child, and postpones its idle timeout.
func (p *Proxy) use() (*child, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, http.ErrServerClosed
	}
	if p.child == nil || p.child.hasExited() {
		c, err := p.start()
		if err != nil {
			return nil, err
		}
		p.child = c
	}
	p.child.idle.Reset(mostIdle)
	return p.child, nil
}

// start starts a child. Its socket is already listening, so requests wait in the backlog until it is ready.
func (p *Proxy) start() (*child, error) {
	at, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, err
	}
	defer at.Close()
	socket, err := at.File()
	if err != nil {
		return nil, err
	}
	defer socket.Close()

	ctx, kill := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, p.command[0], p.command[1:]...)
	cmd.Dir, cmd.Stderr, cmd.ExtraFiles = "/", p.stderr, []*os.File{socket}
	cmd.Env = []string{"GOTRACEBACK=none"} // running out of memory is no reason to fill the log with stacks
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err = cmd.StdinPipe(); err == nil { // the pipe stays open until cmd.Wait returns or this process exits
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}
	// On Linux, each thread has its own priority, and only a process group names them all. The call fails if the child
	// has already exited or has a lower priority, and neither matters.
	_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, niceness)

	transport := &http.Transport{MaxIdleConnsPerHost: mostRequests}
	c := &child{Handler: forward(at.Addr(), transport), kill: kill, exited: make(chan struct{})}
	c.idle = time.AfterFunc(mostIdle, kill)
	go func() {
		_ = cmd.Wait() // the child prints why it failed
		close(c.exited)
		c.idle.Stop()
		kill()
		transport.CloseIdleConnections()
	}()
	return c, nil
}

func (c *child) hasExited() bool {
	select {
	case <-c.exited:
		return true
	default:
		return false
	}
}

// forward returns a handler that passes requests to the child at an address.
func forward(to net.Addr, transport http.RoundTripper) http.Handler {
	return &httputil.ReverseProxy{
		Transport: transport,
		ErrorLog:  log.New(io.Discard, "", 0), // a visitor's broken connection is not the operator's problem
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: to.String()})
			// The transport reads once more after the last byte. If the response has started by then, the server has closed
			// the body, and the error would make the transport cut the response short.
			if length := r.Out.ContentLength; length > 0 {
				r.Out.Body = io.NopCloser(io.LimitReader(r.Out.Body, length))
			}
		},
		ModifyResponse: func(r *http.Response) error {
			r.Header.Del("Cross-Origin-Resource-Policy") // the web UI sets it too, and browsers ignore it if it is repeated
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			unavailable(w, "the course's simulator has stopped, probably because a run needed too much memory: reload the page")
		},
	}
}

// unavailable responds with an error in the form that the web UI displays.
func unavailable(w http.ResponseWriter, why string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_ = json.NewEncoder(w).Encode(map[string]string{"error": why})
}

package lab

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
	"zeph/internal/run/logcap"
	"zeph/internal/run/runninglab"
)

// newBeside returns a new sidecar. A sidecar is an HTTP server that runs alongside the cluster: the web UI or the S3
// gateway. Sidecars are not cluster daemons, so List omits them.
func (l *Lab) newBeside(k Kind) *Daemon {
	return &Daemon{Name: string(k), Kind: k, State: Stopped, Folder: filepath.Join(l.dir, string(k)), Addresses: noAddresses(k)}
}

// startBeside starts a sidecar, passing its listening socket as descriptor 3. It does not wait for the process to be
// ready, because the lab has already opened the socket and the kernel queues connections.
func (d *Daemon) startBeside(cmd *exec.Cmd, socks *sockets) error {
	if err := durable.MkdirPrivate(d.Folder); err != nil {
		return err
	}
	log, err := os.OpenFile(d.Log(), os.O_CREATE|os.O_WRONLY|os.O_TRUNC|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	// Allocate the space for its address now, because a sidecar that cannot print it would seem to hang.
	if err := diskspace.Overwrite(d.stdout(), paddedToFile([]byte("\n"), d.stdout()), 0o666); err != nil {
		return err
	}
	out, err := os.OpenFile(d.stdout(), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer out.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = d.Folder, out, log, socks.files
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := d.start(cmd); err != nil {
		return err
	}
	d.Addresses = socks.addrs
	return nil
}

// start starts the daemon's process and records its pid.
func (d *Daemon) start(cmd *exec.Cmd) error {
	cmd.Env = append(cmd.Environ(), logcap.Env+"="+d.Log())
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%s: %w", d.Name, err)
	}
	d.Pid, d.State = cmd.Process.Pid, Running
	if p, ok := runninglab.FindProcess(d.Pid); ok { // the pid cannot be reused before cmd.Wait
		d.Began = p.Began
	}
	go cmd.Wait() // reap the daemon if it exits before this process does
	return nil
}

// bindBeside opens the listening socket of a sidecar (the web UI or the S3 gateway). The at argument is the address to
// listen on. If it is empty, bindBeside listens on loopback, trying the sidecar's previous port first, then the port
// argument if it is set, and finally any free port.
func (d *Daemon) bindBeside(at, port string) (*sockets, error) {
	none := noAddresses(d.Kind)
	if at != "" {
		return bind("", []Address{{Name: none[0].Name, Addr: at}}, "")
	}
	if host, _, _ := net.SplitHostPort(d.Addresses[0].hostPort()); host == "127.0.0.1" {
		if socks, err := bind(host, d.Addresses, ""); err == nil {
			return socks, nil
		}
	}
	if port != "" {
		if socks, err := bind("127.0.0.1", none, port); err == nil {
			return socks, nil
		}
	}
	return bind("127.0.0.1", none, "")
}

// hostPort returns the address without its scheme.
func (a Address) hostPort() string { return strings.TrimPrefix(a.Addr, "tcp://") }

// url returns a sidecar's URL as seen from this machine, such as http://127.0.0.1:12345.
func (d *Daemon) url() string {
	at := d.Addresses[0].hostPort()
	if host, port, err := net.SplitHostPort(at); err == nil && net.ParseIP(host).IsUnspecified() {
		at = net.JoinHostPort("localhost", port)
	}
	return "http://" + at
}

// beside returns the sidecars (the web UI and the S3 gateway), whether or not they are running.
func (s *state) beside() []*Daemon { return append(s.page(), s.s3()...) }

// page returns a slice holding the web UI process, or an empty slice if the web UI was never started.
func (s *state) page() []*Daemon {
	if s.Page == nil {
		return nil
	}
	return []*Daemon{s.Page}
}

// s3 returns a slice holding the S3 gateway process, or an empty slice if the gateway was never started.
func (s *state) s3() []*Daemon {
	if s.S3 == nil {
		return nil
	}
	return []*Daemon{&s.S3.Daemon}
}

// withProcess returns the daemons whose process has not exited.
func withProcess(daemons []*Daemon) []*Daemon {
	var some []*Daemon
	for _, d := range daemons {
		if !d.hasExited() {
			some = append(some, d)
		}
	}
	return some
}

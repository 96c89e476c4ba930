package zmq

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// socketFile is the file of a Unix socket that this process listens on.
type socketFile struct {
	path string
	made os.FileInfo // identifies the file that this process created
	dir  string      // directory that was created for the file, if any
}

// listenIPC listens on a path or on an abstract name. If path is empty, it creates a directory for the socket.
func listenIPC(path string) (net.Listener, *socketFile, error) {
	if path != "" && path[0] == '@' {
		sock, err := listenUnix(path)
		return sock, nil, err
	}
	file := &socketFile{path: path}
	if path == "" {
		dir, err := os.MkdirTemp(socketParent(), "zeph-")
		if err != nil {
			return nil, nil, err
		}
		file.dir, file.path = dir, filepath.Join(dir, "socket")
	}
	sock, err := file.listen()
	if err != nil {
		return nil, nil, errors.Join(err, file.removeDir())
	}
	return sock, file, nil
}

// socketParent returns the temporary directory, or /tmp if a socket's path in the former would be too long.
func socketParent() string {
	if dir := os.TempDir(); len(dir)+len("/zeph-4294967295/socket") <= maxSocketPath {
		return dir
	}
	return "/tmp"
}

// listen creates the socket file, replacing a stale one that no process listens on. It holds a lock on the directory
// while doing so, because otherwise two processes that start at the same time could each mistake the other's new socket
// for a stale one.
func (f *socketFile) listen() (net.Listener, error) {
	defer lockDir(filepath.Dir(f.path))()
	sock, err := listenUnix(f.path)
	if errors.Is(err, syscall.EADDRINUSE) {
		if err := removeStale(f.path); err != nil {
			return nil, err
		}
		sock, err = listenUnix(f.path)
	}
	if err != nil {
		return nil, err
	}
	f.made, err = makePrivate(f.path)
	if err != nil {
		return nil, errors.Join(err, sock.Close(), os.Remove(f.path))
	}
	return sock, nil
}

// listenUnix listens on a path. It does not remove the file on close, because socketFile does that.
func listenUnix(path string) (net.Listener, error) {
	lc := net.ListenConfig{Control: restrictMode}
	sock, err := lc.Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	sock.(*net.UnixListener).SetUnlinkOnClose(false)
	return sock, nil
}

// makePrivate restricts the socket at path to its owner. It returns the file's information.
func makePrivate(path string) (os.FileInfo, error) {
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, err
	}
	return os.Lstat(path)
}

// answerTimeout is the timeout for the test connection that checks whether a socket file is stale. The kernel completes
// the connection on the listener's behalf, so a busy listener does not cause a timeout.
const answerTimeout = time.Second

// removeStale removes a socket file on which no process is listening. It returns an error if the socket is in use or
// the file is not a socket.
func removeStale(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("%w: the file there is not a socket", syscall.EADDRINUSE)
	}
	nc, err := net.DialTimeout("unix", path, answerTimeout)
	switch {
	case err == nil:
		return errors.Join(fmt.Errorf("%w: another process is listening there", syscall.EADDRINUSE), nc.Close())
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, syscall.ECONNREFUSED):
		return os.Remove(path)
	}
	return fmt.Errorf("%w: cannot tell whether a process is listening there: %w", syscall.EADDRINUSE, withoutAddress(err))
}

// remove deletes the socket file, unless it has since been replaced by another file.
func (f *socketFile) remove() error {
	if f == nil {
		return nil
	}
	now, err := os.Lstat(f.path)
	if err == nil && os.SameFile(now, f.made) {
		err = os.Remove(f.path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, f.removeDir())
}

func (f *socketFile) removeDir() error {
	if f.dir == "" {
		return nil
	}
	return os.Remove(f.dir)
}

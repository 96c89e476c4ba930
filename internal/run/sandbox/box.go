//go:build !windows

package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
)

// homeDir is the directory of a box that all of its programs can write.
const homeDir = "home"

// Box holds the files and processes of one answer. It is safe for concurrent use.
type Box struct {
	sandbox *Sandbox
	dir     string
	plan    string // encoded
	link           // to its launchers

	mu           sync.Mutex
	err          error // the first reason to distrust the results of its programs
	triedNetwork bool
}

// LimitError reports that the programs of a box were killed, because one of them used too much.
type LimitError struct{ What string }

func (e *LimitError) Error() string { return "the program used more than " + e.What }

// ErrDisturbed reports that a program in another box started so many processes that this box may have got none.
var ErrDisturbed = errors.New("another program exhausted the user's processes")

// NewBox creates an empty box. The caller must call Close.
func (s *Sandbox) NewBox() (_ *Box, err error) {
	dir, err := os.MkdirTemp("", "zeph-sandbox-")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(dir)
		}
	}()
	b := &Box{sandbox: s}
	if b.dir, err = resolve(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Join(b.Home(), "tmp"), 0o700); err != nil {
		return nil, err
	}
	p := plan{Box: b.dir, Readable: s.readable}
	if err := b.connect(&p); err != nil {
		return nil, err
	}
	encoded, _ := json.Marshal(p) // it consists of strings and numbers
	b.plan = string(encoded)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.boxes[b] = true
	return b, nil
}

// Dir returns the directory in which the caller creates the programs' working directories. A program can read all of
// them, but write only the one in which it starts.
func (b *Box) Dir() string { return b.dir }

// Home returns the home directory of the box's programs.
func (b *Box) Home() string { return filepath.Join(b.dir, homeDir) }

// Command returns a command that runs in the box, as the leader of a process group. The caller may add to its
// environment, and may set its directory to any one below Dir.
func (b *Box) Command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, b.sandbox.executable, words...)
	cmd.Args[0], cmd.Dir = launcherName, b.Home()
	cmd.Env = append(b.sandbox.Env(), "HOME="+b.Home(), "TMPDIR="+filepath.Join(b.Home(), "tmp"), planVariable+"="+b.plan)
	cmd.ExtraFiles = b.inherited()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// Withholds reports whether a path is absolute and exists, but the box's programs cannot read it.
func (b *Box) Withholds(path string) bool {
	holds := func(tree string) bool { return contains(tree, path) }
	return filepath.IsAbs(path) && exists(path) && !holds(b.dir) && !slices.ContainsFunc(b.sandbox.readable, holds)
}

// TriedNetwork reports whether a program is known to have tried to connect or send to an address.
func (b *Box) TriedNetwork() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.triedNetwork
}

// fail records a reason to distrust the results of the box's programs.
func (b *Box) fail(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err == nil || b.err == ErrDisturbed {
		b.err = err
	}
}

// Close kills the box's processes and removes its files. An error means that the results of its programs do not count.
// It is a *LimitError if they are at fault.
func (b *Box) Close() error {
	b.disconnect()
	b.sandbox.mu.Lock()
	delete(b.sandbox.boxes, b)
	b.sandbox.mu.Unlock()
	err := os.RemoveAll(b.dir)
	if err != nil {
		walk(b.dir, func(fs.FileInfo) bool { return true })
		if err = os.RemoveAll(b.dir); err != nil {
			err = fmt.Errorf("remove the program's files: %w", err)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return cmp.Or(b.err, err)
}

// walk visits a tree until visit returns false. It unlocks the directories that a program has made inaccessible, and
// cannot be led out of the tree by a program that is still changing it.
func walk(dir string, visit func(fs.FileInfo) bool) {
	_ = os.Chmod(dir, 0o700) // a program can lock this directory, but not replace it
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close()
	for pending := []string{"."}; len(pending) > 0; pending = pending[1:] {
		f, err := root.OpenFile(pending[0], os.O_RDONLY|syscall.O_DIRECTORY, 0) // opening a FIFO would block
		if err != nil {
			continue // it has been removed
		}
		entries, _ := f.Readdir(0)
		_ = f.Close()
		for _, info := range entries {
			if !visit(info) {
				return
			}
			if info.IsDir() {
				name := filepath.Join(pending[0], info.Name())
				if info.Mode()&0o700 != 0o700 {
					_ = root.Chmod(name, 0o700)
				}
				pending = append(pending, name)
			}
		}
	}
}

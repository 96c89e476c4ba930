package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// Scratch is a throwaway lab, in its own directory, for one run of a test or benchmark.
type Scratch struct {
	*Lab
	dir   string
	owner *os.File // locked as long as the owning process is alive
}

const scratchEnd = 30 * time.Second

// NewScratch starts a lab for the named program, after cleaning up the processes, faults and directories of earlier
// runs that were killed. It overrides opts.Dir.
func NewScratch(ctx context.Context, program string, opts Options) (*Scratch, error) {
	if err := removeScratch(program); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", scratchName(program))
	if err != nil {
		return nil, err
	}
	s := &Scratch{dir: dir}
	if s.owner, err = lockOwner(dir, os.O_CREATE); err == nil {
		opts.Dir = filepath.Join(dir, "lab")
		s.Lab, err = Up(ctx, opts)
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return s, nil
}

// End takes the lab down and removes its directory. If keep is set, it keeps the directory and prints where the logs
// are.
func (s *Scratch) End(keep bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), scratchEnd)
	defer cancel()
	defer s.owner.Close()
	if err := s.Down(ctx); err != nil {
		return err
	}
	if !keep {
		return os.RemoveAll(s.dir)
	}
	fmt.Fprintln(os.Stderr, "logs:", s.Dir())
	return os.Remove(s.owner.Name()) // later runs only clean up directories that have an owner file
}

// scratchName returns the name pattern of a program's scratch directories. A directory whose owner file exists but is
// not locked was left behind by a killed run.
func scratchName(program string) string { return "zeph-" + program + "-*" }

func lockOwner(dir string, flag int) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, "owner"), flag|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func removeScratch(program string) error {
	dirs, err := filepath.Glob(filepath.Join(os.TempDir(), scratchName(program)))
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		owner, err := lockOwner(dir, 0)
		if err != nil {
			continue // its owner is still running, End has kept it, or it is not a scratch directory
		}
		if _, err := os.Stat(owner.Name()); err != nil { // End has kept it just now
			owner.Close()
			continue
		}
		err = removeLab(filepath.Join(dir, "lab"))
		if err == nil {
			err = os.RemoveAll(dir)
		}
		owner.Close()
		if err != nil {
			return fmt.Errorf("%s, left by an earlier run: %w", dir, err)
		}
	}
	return nil
}

// removeLab takes down the lab in a directory, if there is one.
func removeLab(dir string) error {
	l, err := Open(dir)
	if errors.Is(err, ErrNoLab) {
		return nil
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), scratchEnd)
	defer cancel()
	return l.Down(ctx)
}

package runninglab

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/text/shell"
)

// AmbiguousError means that a call could be meant for a lab or for the installed cluster.
type AmbiguousError struct {
	Installed string   // the installed cluster's file
	Labs      []string // directories of the labs
	IsRunning bool     // the labs are running; otherwise they have stopped
}

// Error names the clusters.
func (e *AmbiguousError) Error() string {
	state := "stopped"
	if e.IsRunning {
		state = "running"
	}
	return fmt.Sprintf("no cluster is selected, and this could mean the installed one (%s) or the %s lab in %s",
		e.Installed, state, strings.Join(e.Labs, " or "))
}

// Advice says how to select a cluster.
func (e *AmbiguousError) Advice() string {
	return fmt.Sprintf("select one: export ZEPH_CLUSTER=%s, or export ZEPH_CLUSTER=%s; or delete the lab: zeph lab down --rm --dir %s",
		shell.Quote(e.Installed), shell.Quote(ClusterFile(e.Labs[0])), shell.Quote(e.Labs[0]))
}

// Choose returns the cluster file for a call that has selected none: the running lab's, or the file installed. If the
// machine has both clusters, the error is an *AmbiguousError. A lab that has stopped counts only for a destructive
// call, so that it does not break unattended jobs. The error is ErrNone if there is no cluster.
func Choose(installed string, isDestructive bool) (string, error) {
	if _, err := os.Stat(installed); err != nil {
		dir, err := Lab()
		if err != nil {
			return "", err
		}
		return ClusterFile(dir), nil
	}
	running, err := Labs()
	if err != nil {
		return "", err
	}
	if others := rivalsOf(installed, running); len(others) > 0 {
		return "", &AmbiguousError{installed, others, true}
	}
	if !isDestructive {
		return installed, nil
	}
	all, err := existing()
	if others := rivalsOf(installed, all); len(others) > 0 {
		return "", &AmbiguousError{installed, others, false}
	}
	return installed, err
}

// HasRival reports whether the file installed exists, and is for another cluster than the lab in dir.
func HasRival(dir, installed string) bool {
	if _, err := os.Stat(installed); err != nil {
		return false
	}
	theirs, theirErr := os.ReadFile(installed)
	ours, ourErr := os.ReadFile(ClusterFile(dir))
	return errors.Join(theirErr, ourErr) != nil || !bytes.Equal(theirs, ours)
}

// rivalsOf leaves out the lab whose own cluster file has been installed.
func rivalsOf(installed string, labs []string) []string {
	return slices.DeleteFunc(labs, func(dir string) bool { return !HasRival(dir, installed) })
}

// existing returns the directories of the user's labs that have not been removed.
func existing() ([]string, error) {
	dirs, err := registered()
	dirs = slices.DeleteFunc(dirs, isRemoved)
	// Older releases unregister a lab when it stops. Without a registration, only a visible file shows that there is
	// one, because $HOME may belong to another user.
	if dir, unknown := DefaultDir(); unknown == nil && !slices.Contains(dirs, dir) {
		if _, missing := os.Stat(filepath.Join(dir, "lab.json")); missing == nil {
			dirs = append(dirs, dir)
		}
	}
	return dirs, err
}

// DefaultDir returns the lab directory to use when the user does not name one.
func DefaultDir() (string, error) {
	dir, err := StateDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(dir, "lab"), nil
}

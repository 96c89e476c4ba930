// Package runninglab finds the user's running labs on this machine and identifies their processes. Clients use it to
// connect to the running lab. Package lab starts and stops labs.
//
//	running.go    Labs and Lab: the directories of the running labs
//	choice.go     Choose: a lab, or the installed cluster
//	registry.go   where labs are registered until they are removed
//	process_*.go  what the OS reports about a process
//	ps.go         how a process is identified outside Linux
//	folder*.go    directory ids, which tell a copy from the original
package runninglab

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/text/textfile"
)

// ErrNone means that none of the user's labs is running.
var ErrNone = errors.New("no lab is running")

// Lab returns the directory of the user's running lab. It is an error if several are running.
func Lab() (string, error) {
	dirs, err := Labs()
	switch {
	case err != nil:
		return "", err
	case len(dirs) == 0:
		return "", ErrNone
	case len(dirs) > 1:
		return "", fmt.Errorf("%d labs are running: %s", len(dirs), strings.Join(dirs, ", "))
	}
	return dirs[0], nil
}

// ClusterFile returns the path of the cluster file for the lab in dir.
func ClusterFile(dir string) string { return filepath.Join(dir, "zeph.yaml") }

// Labs returns the directories of the user's labs that have a running daemon, sorted by FolderHash.
func Labs() ([]string, error) {
	registered, err := registered()
	var dirs []string
	for _, dir := range registered {
		if hasDaemon(dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs, err
}

// hasDaemon reports whether any daemon of the lab in dir may be running or paused.
func hasDaemon(dir string) bool {
	var lab struct { // a subset of lab.json
		Home    FolderID
		Daemons []struct {
			Name, Began string
			Pid         int
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "lab.json"))
	if err != nil || json.Unmarshal(textfile.Decode(text), &lab) != nil {
		return false
	}
	if id, err := FolderIDOf(dir); err != nil || (lab.Home != (FolderID{}) && lab.Home != id) {
		return false // a copied directory; the processes belong to the original lab
	}
	for _, d := range lab.Daemons {
		if _, err := IdentifyDaemon(d.Pid, d.Began, filepath.Join(dir, d.Name)); !errors.Is(err, os.ErrProcessDone) {
			return true
		}
	}
	return false
}

// FindDaemon returns a daemon's process if it has not exited. The start time and the working directory distinguish it
// from another process that has reused the pid. The directory is not checked if folder is empty.
func FindDaemon(pid int, began, dir string) (Process, bool) {
	p, err := IdentifyDaemon(pid, began, dir)
	return p, err == nil
}

// IdentifyDaemon is like FindDaemon, but tells two failures apart. The error is os.ErrProcessDone if the daemon has
// exited. Any other error means that the process with this pid may or may not be the daemon.
func IdentifyDaemon(pid int, began, dir string) (Process, error) {
	if pid <= 0 {
		return Process{}, os.ErrProcessDone
	}
	p, err := identify(pid, began, dir)
	if p.Exited {
		err = os.ErrProcessDone
	}
	if err != nil {
		return Process{}, err
	}
	return p, nil
}

package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/run/runninglab"
)

// State is the state of a daemon's process.
type State string

// The states of a process.
const (
	Running State = "running"
	Paused  State = "paused"  // suspended by SIGSTOP
	Stopped State = "stopped" // exited on request
	Dead    State = "dead"    // killed, or exited on its own
)

// Kind is the type of a daemon.
type Kind string

// The kinds of daemons.
const (
	Mon Kind = "mon"
	OSD Kind = "osd"
)

// Daemon describes one of the lab's daemons and its process.
type Daemon struct {
	Name  string `json:"name"` // entity name: mon.a, osd.3
	Kind  Kind   `json:"kind"`
	State State  `json:"state"`
	Pid   int    `json:"pid,omitempty"`
	// Began is the process's start time as reported by the OS, used to detect a reused pid.
	Began     string    `json:"began,omitempty"`
	Addresses []Address `json:"addresses,omitempty"`
	Folder    string    `json:"folder"`
	Location  string    `json:"location,omitempty"` // CRUSH location of an OSD, such as "host=h1 rack=r1"
	Store     string    `json:"store,omitempty"`    // id of a monitor's store

	Unmade   bool     `json:"unmade,omitempty"`   // the OSD was just added, and mkfs may not have finished
	Capacity uint64   `json:"capacity,omitempty"` // OSD capacity in bytes; 0 means the lab's default
	Env      []string `json:"env,omitempty"`      // additional environment variables
	Twin     *Daemon  `json:"twin,omitempty"`     // a second OSD running from a copy of the directory, if any
	// Detour is the port of the proxy that duplicates this daemon's messages (see Repeat), or 0 if there is none.
	Detour int `json:"detour,omitempty"`

	// Adder is the pid of the process that is adding an Unmade OSD, or 0 if there is none.
	Adder      int    `json:"adder,omitempty"`
	AdderBegan string `json:"adder_began,omitempty"` // start time of that process, to detect a reused pid

	// Strace is the pid of the strace process that hangs or slows the daemon's disk, or 0 if there is none.
	Strace      int    `json:"strace,omitempty"`
	StraceBegan string `json:"strace_began,omitempty"` // start time of the strace process, to detect a reused pid
	Slow        bool   `json:"slow,omitempty"`         // whether strace slows the disk rather than hanging it

	Faults []string `json:"faults,omitempty"` // active faults, such as "disk hangs" or "partitioned from mon.a"
}

// Address is the address of one of a daemon's listeners.
type Address struct {
	Name string `json:"name"` // such as control or public.data
	Addr string `json:"addr"` // such as tcp://127.0.0.1:41001
}

// allAddresses returns d.Addresses plus, for a running monitor, the address of its reports listener. The lab does not
// configure that listener, because the monitor opens it on its own.
func (d *Daemon) allAddresses() []Address {
	if d.Kind != Mon || d.Pid == 0 {
		return d.Addresses
	}
	var announced map[string]string
	text, _ := os.ReadFile(filepath.Join(d.Folder, "addrs.json")) // missing until the monitor listens
	if json.Unmarshal(text, &announced) != nil || announced["reports"] == "" {
		return d.Addresses
	}
	return append(slices.Clip(d.Addresses), Address{"reports", announced["reports"]})
}

// The disk faults that appear in Daemon.Faults.
const (
	DiskHangs = "disk hangs"
	DiskSlow  = "disk is slow"
)

// faults describes what is wrong with the daemon's process and directory.
func (d *Daemon) faults() []string {
	var all []string
	switch {
	case d.hasExited() || !d.isDiskHeld():
	case d.Slow:
		all = append(all, DiskSlow)
	default:
		all = append(all, DiskHangs)
	}
	if d.isDirMissing() {
		all = append(all, "its folder does not exist")
	}
	if d.Twin != nil {
		all = append(all, "a copy of it runs")
	}
	if d.Detour > 0 {
		all = append(all, "sends some messages twice")
	}
	return append(all, d.Env...)
}

// IsBeingAdded reports whether AddOSD is still creating the daemon. Unmade alone does not show that, because it remains
// set if the adding process is killed.
func (d *Daemon) IsBeingAdded() bool {
	p, ok := runninglab.FindProcess(d.Adder)
	return d.Unmade && d.Adder > 0 && ok && !p.Exited && p.Began == d.AdderBegan
}

// ID returns the daemon's name without the type prefix, such as "a" for mon.a or "3" for osd.3.
func (d *Daemon) ID() string { return strings.TrimPrefix(d.Name, string(d.Kind)+".") }

// Log returns the path of the file that receives the daemon's stderr.
func (d *Daemon) Log() string { return filepath.Join(d.Folder, "log") }

// stdout returns the path of the file that receives the daemon's stdout, where it writes "ready NAME" once it is ready.
func (d *Daemon) stdout() string { return filepath.Join(d.Folder, "stdout") }

// hasStore reports whether the daemon's directory contains a complete store, by looking for the file that mkfs writes
// last.
func (d *Daemon) hasStore() bool {
	_, err := os.Stat(d.identityFile())
	return !errors.Is(err, fs.ErrNotExist)
}

// identityFile returns the path of the file that names the daemon's store and cluster.
func (d *Daemon) identityFile() string {
	if d.Kind == Mon {
		return filepath.Join(d.Folder, "monitor")
	}
	return filepath.Join(d.Folder, "super")
}

// currentState returns the actual state of the process, whereas d.State is its state when lab.json was written. A
// process that cannot be identified counts as running, although signal does not touch it.
func (d *Daemon) currentState() State {
	if d.Pid == 0 {
		return d.State
	}
	p, err := runninglab.IdentifyDaemon(d.Pid, d.Began, d.Folder)
	switch {
	case errors.Is(err, os.ErrProcessDone):
		return Dead
	case p.Stopped:
		return Paused
	}
	return Running
}

// setMade records that the daemon is no longer being created.
func (d *Daemon) setMade() { d.Unmade, d.Adder, d.AdderBegan = false, 0, "" }

// setExited records that the process has exited.
func (d *Daemon) setExited(how State) { d.State, d.Pid, d.Began = how, 0, "" }

// number returns an OSD's id as a number.
func number(id string) int {
	n, _ := strconv.Atoi(id)
	return n
}

// listeners returns the listener names for daemons of kind k.
func (k Kind) listeners() []string {
	switch k {
	case Mon:
		return []string{"control", "bulk", "hints"}
	case pageKind, s3Kind:
		return []string{"http"}
	}
	return []string{"public.control", "public.data", "cluster.control", "cluster.data", "cluster.bulk", "cluster.heartbeat"}
}

// monName returns the name of monitor i: a, b, …, z, m26, …
func monName(i int) string {
	if i < 26 {
		return string(rune('a' + i))
	}
	return "m" + strconv.Itoa(i)
}

func osdName(id int) string { return fmt.Sprintf("osd.%d", id) }

package deployment

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/run/realtime"
)

// Deployment is what runs a cluster's daemons. Its methods may be called concurrently, except for Inject and Undo on
// the same daemon.
type Deployment interface {
	fmt.Stringer

	// Daemons returns the daemons, monitors first. It returns nil inside a container, where they cannot be seen.
	Daemons(ctx context.Context) ([]Daemon, error)
	// Inspect returns the current state of one daemon, or ErrRemoved.
	Inspect(ctx context.Context, daemon string) (Daemon, error)
	// Log returns what a daemon has logged since the given time, and possibly some earlier lines.
	Log(ctx context.Context, daemon string, since time.Time) ([]byte, error)
	// ClusterFile returns a cluster file for clients on this machine.
	ClusterFile(ctx context.Context) (*realtime.Cluster, error)
	// IsRemoved reports whether the stores of all monitors are known to be gone.
	IsRemoved(ctx context.Context) bool

	// List returns the list of faults. To read it, use Faults.
	List() List
	// Faults returns the active faults, after it has ended the ones whose effect is gone.
	Faults(ctx context.Context) ([]fault.Fault, error)
	// Can returns nil if a verb's faults can be injected, and otherwise says what is missing.
	Can(verb string) error
	// CheckGates returns an error unless the given daemons obey the list. A fault of the gates would otherwise be
	// incomplete, even if it names other daemons, because the side that dials a connection enforces it.
	CheckGates(daemons []string) error
	// Inject makes and lists a fault that the gates do not make. Only a network fault may have several daemons.
	Inject(ctx context.Context, f fault.Fault) error
	// Undo undoes Inject, and returns nil if the fault is no longer active. After a run's kill or stop, it waits until
	// the daemon is ready, but does not block other daemons from starting, because an OSD needs the monitors.
	Undo(ctx context.Context, f fault.Fault) error
	// Release ends all faults that leave their daemons running, whoever has injected them, even if the list is corrupt.
	Release(ctx context.Context) error

	// Close releases this process's resources. Faults stay.
	Close()
}

// List is a cluster's list of faults. Its methods are described at fault.Dir.
type List interface {
	List() ([]fault.Fault, error)
	Start(faults []fault.Fault, duration time.Duration) error
	Renew(faults []fault.Fault, lease time.Duration) error
	End(faults []fault.Fault) error
	Clear() error
	Ungated(daemons []string) ([]string, error)
}

// ErrRemoved means that a daemon's store or container no longer exists.
var ErrRemoved = errors.New("the daemon has been removed")

// Daemon is a monitor or OSD, as the lab or the container engine knows it.
type Daemon struct {
	Name        string // such as "mon.a" or "osd.3"
	State       State
	Location    string // the CRUSH location that an OSD was started with, such as "host=h1 rack=r1"
	Log         string // path of the log file, or a command that prints the log
	Incarnation string // identifies its current or last process; empty if that is unknown
}

// IsOSD reports whether a daemon's name is an OSD's.
func IsOSD(daemon string) bool { return strings.HasPrefix(daemon, "osd.") }

// IsOSD reports whether the daemon is an OSD.
func (d *Daemon) IsOSD() bool { return IsOSD(d.Name) }

// NamesOf returns the names of the daemons.
func NamesOf(daemons []Daemon) (names []string) {
	for i := range daemons {
		names = append(names, daemons[i].Name)
	}
	return names
}

// State is the state of a daemon's process.
type State string

// The states of a process.
const (
	Running State = "running"
	Paused  State = "paused"
	Gone    State = "gone" // killed, stopped, or exited on its own
)

func checkGates(list List, daemons []string, advice string) error {
	ungated, err := list.Ungated(daemons)
	if err != nil || len(ungated) == 0 {
		return err
	}
	return fmt.Errorf("no process with the gate for partitions and delays is running for %s, "+
		"which needs release 0.14 or later; %s", strings.Join(ungated, ", "), advice)
}

// Package policy is the contract between a policy, which manages a cluster as a manager daemon would, and the worlds
// that host it: the simulator and a lab. It does no I/O. Package policyproc implements Policy with a user's program.
package policy

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Timeout is how long a command or request may take, in the cluster's time.
const Timeout = 10 * time.Second

// Policy manages a cluster during the measured part of a run.
type Policy interface {
	// Start is called when the workload starts, and end when the measurements end.
	Start(Cluster) (end func())
}

// Cluster is all that a policy has of a run. Start, end and the callbacks run one at a time, and never from within one
// of these methods. No callback runs after end.
type Cluster interface {
	Now() time.Duration // since the workload started
	After(d time.Duration, then func())
	Command(c *Command, then func(Answer, error))
	Request(r *Request, then func(Object, error))
	Narrate(text string) // adds a line to the run's story, if it has one
	Abort(why string)    // ends the run, which has failed
}

// Command is an operator's command.
type Command struct {
	Name     string
	Args     []wire.Setting
	PG       osdmap.PGID // the PG whose primary executes it; zero for the monitors
	IsChange bool
}

// Answer is the reply to a Command.
type Answer struct {
	Text  string
	JSON  []byte       // may be empty
	Epoch osdmap.Epoch // for a query, of the map from which the monitors have answered
}

// Op is what a Request does.
type Op string

// The operations on an object.
const (
	Read   Op = "read"
	Stat   Op = "stat"
	Write  Op = "write" // replaces the data, and creates a missing object
	Append Op = "append"
	Remove Op = "remove"
)

// Modifies reports whether the operation can change an object.
func (op Op) Modifies() bool { return op != Read && op != Stat }

// Request is a client request on one object.
type Request struct {
	Op                    Op
	Pool, Namespace, Name string
	Data                  []byte // immutable

	// The conditions of an operation that modifies.
	IfAbsent  bool
	IfVersion *wire.PGVersion
}

// Object is the reply to a Request.
type Object struct {
	Version wire.PGVersion
	Size    uint64 // only for Read and Stat
	Data    []byte // only for Read
}

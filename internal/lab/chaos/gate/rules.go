package gate

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/net/cutgate"
)

// Rules is a cluster's list of faults. Its methods are described at cutgate.Dir.
type Rules interface {
	List() ([]cutgate.Fault, error)
	Start(faults []cutgate.Fault, duration time.Duration) error
	Renew(faults []cutgate.Fault, lease time.Duration) error
	End(faults []cutgate.Fault) error
	Clear() error
	Ungated(daemons []string) ([]string, error)
}

// What to do about daemons without a gate.
const (
	UpdateCompose = "to update the containers: docker compose up -d --build, with each --profile that you use"
	UpdateLab     = "to restart the lab with this release: zeph lab down, and then zeph lab up"
)

// Makes reports whether the gate can make the faults of a scenario's verb.
func Makes(verb string) bool { return verb == "cut" || verb == "delay" }

// CheckObeyed returns an error unless all the given daemons are running with a gate. A fault would otherwise be
// incomplete, even if it names other daemons, because the side that dials a connection enforces it.
func CheckObeyed(r Rules, daemons []string, advice string) error {
	ungated, err := r.Ungated(daemons)
	if err != nil || len(ungated) == 0 {
		return err
	}
	return fmt.Errorf("no process with the gate for partitions and delays is running for %s, "+
		"which needs release 0.12 or later; %s", strings.Join(ungated, ", "), advice)
}

// FaultOf returns the fault of one daemon. A delay of 0 makes it a partition.
func FaultOf(daemon string, from []string, way string, delay time.Duration) cutgate.Fault {
	return cutgate.Fault{Side: []string{daemon}, From: from, Way: way, Delay: delay}
}

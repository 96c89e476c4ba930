package targets

import (
	"zeph/internal/lab"
	"zeph/internal/sim/scenario"
)

// netnsTarget is a lab whose daemons each run in a network namespace with its own address. Partitions are implemented
// by the packet filter of a router that connects the namespaces. A client can run in a daemon's namespace, and is then
// partitioned along with the daemon.
type netnsTarget struct{ *labTarget }

func openNetns(o Options) (Target, error) { return netnsTarget{newLabTarget(o, true)}, nil }

func (t netnsTarget) Can(verb string) error {
	if err := lab.CanNetns(); err != nil {
		return err // without network namespaces, no verb works
	}
	if !Supports(scenario.Netns, verb) {
		return ErrCannot
	}
	return t.labTarget.Can(verb)
}

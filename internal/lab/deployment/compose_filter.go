package deployment

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/lab"
)

// The network faults of OwnProject are rules in the DOCKER-USER chain of the host's packet filter, which the container
// engine never modifies. Packets between containers on the same network traverse that chain as they cross a bridge on
// the host. A container has an address in each of its networks, and may get a new one when it restarts, so the rules
// are regenerated after a restart. A client that runs in a daemon's network namespace shares that daemon's addresses.

// checkBridgeFilter returns an error if bridged packets bypass the packet filter.
func checkBridgeFilter() error {
	text, err := os.ReadFile("/proc/sys/net/bridge/bridge-nf-call-iptables")
	if err == nil && strings.TrimSpace(string(text)) == "1" {
		return nil
	}
	return errors.New("packets between containers do not pass iptables: modprobe br_netfilter; sysctl net.bridge.bridge-nf-call-iptables=1")
}

func (c *Compose) filter() lab.Filter {
	return lab.Filter{Hook: "DOCKER-USER", Owner: "zeph chaos " + c.Project}
}

// RefreshFilter generates the packet filter's rules from the list of faults and the containers' current addresses. It
// also brings LastContainers up to date.
func (c *Compose) RefreshFilter(ctx context.Context) error {
	if !c.isOwn() {
		return nil
	}
	c.filterMu.Lock()
	defer c.filterMu.Unlock()
	daemons, errDaemons := c.Daemons(ctx)
	listed, errList := c.List().List()
	if err := cmp.Or(errDaemons, errList); err != nil {
		return err
	}
	cuts := lab.Cuts(listed, NamesOf(daemons))
	if len(cuts) == 0 {
		return c.removeFilter()
	}
	var rules lab.CutRules
	for _, cut := range cuts {
		rules.Add(cut, bridgeRules(cut, c.LastContainers()))
	}
	return c.filter().Set(rules.All())
}

func (c *Compose) removeFilter() error {
	if lab.CanCut("") != nil { // then there are no rules
		return nil
	}
	return c.filter().Remove()
}

// bridgeRules returns rules that match the packets of a partition, in both networks.
func bridgeRules(cut fault.Fault, containers []Container) []string {
	var rules []string
	for _, network := range []string{"public", "cluster"} {
		addresses := make(map[string]string)
		for _, c := range containers {
			if a := c.Address(network); a != "" {
				addresses[c.Daemon] = a // "" is the client container
			}
		}
		of := addresses[cut.Daemon()]
		if of == "" {
			continue // the container is not running, or is not in this network
		}
		for _, other := range peerAddresses(cut, addresses) {
			if cut.Way != fault.In {
				rules = append(rules, "-p tcp -s "+of+" -d "+other)
			}
			if cut.Way != fault.Out {
				rules = append(rules, "-p tcp -s "+other+" -d "+of)
			}
		}
	}
	return rules
}

// peerAddresses returns the addresses on the other side of a partition.
func peerAddresses(cut fault.Fault, addresses map[string]string) []string {
	if len(cut.From) == 0 {
		return []string{"0.0.0.0/0"}
	}
	var all []string
	for _, name := range cut.From {
		if name == fault.Clients {
			name = ""
		}
		if a := addresses[name]; a != "" {
			all = append(all, a)
		}
	}
	return all
}

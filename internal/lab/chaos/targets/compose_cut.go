package targets

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"zeph/internal/lab"
)

// Partitions are implemented as rules in the DOCKER-USER chain of the host's packet filter, which the container engine
// never modifies. Packets between containers on the same network traverse that chain as they cross a bridge on the
// host. A container has an address in each of its networks, and may get a new one when it restarts, so the rules are
// regenerated after a restart. A client that runs in a daemon's network namespace shares that daemon's addresses.

// checkBridgeFilter returns an error if bridged packets bypass the packet filter.
func checkBridgeFilter() error {
	text, err := os.ReadFile("/proc/sys/net/bridge/bridge-nf-call-iptables")
	if err == nil && strings.TrimSpace(string(text)) == "1" {
		return nil
	}
	return errors.New("packets between containers do not pass iptables: modprobe br_netfilter; sysctl net.bridge.bridge-nf-call-iptables=1")
}

func (t *composeTarget) filter() lab.Filter {
	return lab.Filter{Hook: "DOCKER-USER", Owner: "zeph chaos " + t.current().Project}
}

// addCut adds a partition.
func (t *composeTarget) addCut(ctx context.Context, cut lab.Cut) error {
	t.networkMu.Lock()
	defer t.networkMu.Unlock()
	if err := t.update(func(c *composeState) { c.Cuts = append(slices.Clone(c.Cuts), cut) }); err != nil {
		return err
	}
	return t.applyCuts(ctx)
}

// addDelay injects a delay fault. It delays the same packets that a partition between the same daemons would drop.
func (t *composeTarget) addDelay(ctx context.Context, f Fault) error {
	q, err := lab.OpenQueue("", f.By)
	if err != nil {
		return err
	}
	t.delays.add(f, q)
	cut := f.labCut()
	cut.Queue = q.Number
	return t.addCut(ctx, cut)
}

// removeCut removes a partition, if there is one.
func (t *composeTarget) removeCut(ctx context.Context, cut lab.Cut) error {
	t.networkMu.Lock()
	defer t.networkMu.Unlock()
	before := t.current().Cuts
	left := cut.RemoveFrom(before)
	if len(left) == len(before) {
		return nil
	}
	if len(left) == 0 {
		if err := t.filter().Remove(); err != nil {
			return err
		}
	}
	if err := t.update(func(c *composeState) { c.Cuts = left }); err != nil {
		return err
	}
	return t.applyCuts(ctx)
}

// updateAddresses reapplies the partitions after a container has started, as its addresses may be new.
func (t *composeTarget) updateAddresses(ctx context.Context) error {
	t.networkMu.Lock()
	defer t.networkMu.Unlock()
	return t.applyCuts(ctx)
}

// applyCuts generates the packet filter's rules from the partitions and the containers' current addresses. The caller
// holds networkMu.
func (t *composeTarget) applyCuts(ctx context.Context) error {
	containers, err := t.inspect(ctx)
	cuts := t.current().Cuts
	if err != nil || len(cuts) == 0 {
		return err
	}
	var rules lab.CutRules
	for _, c := range cuts {
		rules.Add(c, bridgeRules(c, containers))
	}
	return t.filter().Set(rules.All())
}

// bridgeRules returns rules that match the packets of a partition, in both networks.
func bridgeRules(cut lab.Cut, containers []container) []string {
	var rules []string
	for _, network := range []string{"public", "cluster"} {
		addresses := make(map[string]string)
		for _, c := range containers {
			if a := c.Address(network); a != "" {
				addresses[c.daemon] = a // "" is the client container
			}
		}
		of := addresses[cut.Daemon]
		if of == "" {
			continue // the container is not running, or is not in this network
		}
		for _, other := range peerAddresses(cut, addresses) {
			if cut.Direction != lab.In {
				rules = append(rules, "-p tcp -s "+of+" -d "+other)
			}
			if cut.Direction != lab.Out {
				rules = append(rules, "-p tcp -s "+other+" -d "+of)
			}
		}
	}
	return rules
}

// peerAddresses returns the addresses on the other side of a partition.
func peerAddresses(cut lab.Cut, addresses map[string]string) []string {
	if len(cut.From) == 0 {
		return []string{"0.0.0.0/0"}
	}
	var all []string
	for _, name := range cut.From {
		if name == lab.Clients {
			name = ""
		}
		if a := addresses[name]; a != "" {
			all = append(all, a)
		}
	}
	return all
}

package lab

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"zeph/internal/fault"
)

// hasFilter reports whether the lab has a packet filter, which takes Options.Cuts or Options.Netns.
func (s *state) hasFilter() bool { return s.Groups != 0 || s.Netns }

// CanCut returns nil if this lab has a packet filter that works, and otherwise an error that explains why not.
func (l *Lab) CanCut() error {
	s, err := l.load()
	switch {
	case err != nil:
		return err
	case !s.hasFilter():
		return ErrNoCuts
	}
	return CanCut(s.Host)
}

// addToFilter starts a fault in the packet filter. It lasts until it is undone, even across restarts of its daemons.
func (l *Lab) addToFilter(s *state, f fault.Fault) error {
	if err := s.checkSides(&f); err != nil {
		return err
	}
	if !s.hasFilter() {
		return fmt.Errorf("%s: %w", l.dir, ErrNoCuts)
	}
	if err := l.startFaults(f); err != nil {
		return err
	}
	if err := l.applyFilter(s); err != nil {
		return errors.Join(err, l.FaultList().End([]fault.Fault{f}))
	}
	return nil
}

// CheckSides returns an error if the sides of a fault do not fit the lab.
func (l *Lab) CheckSides(f *fault.Fault) error {
	s, err := l.load()
	if err != nil {
		return err
	}
	return s.checkSides(f)
}

// checkSides returns an error if a fault names a daemon, client or port that the lab does not have. It may name
// an individual client only if the lab uses network namespaces.
func (s *state) checkSides(f *fault.Fault) error {
	for _, name := range slices.Concat(f.Side, fault.Without(f.From, fault.Others, fault.Clients)) {
		isClient := s.Netns && (name == fault.Clients || strings.HasPrefix(name, clientPrefix))
		if _, err := s.find(name); err != nil && !isClient {
			return err
		}
	}
	if len(f.Side) == 1 && slices.Contains(f.From, f.Daemon()) {
		return fmt.Errorf("%s: cannot be cut off from itself", f.Daemon())
	}
	for _, name := range f.Side {
		if _, err := s.portOf(f.On(name)); err != nil && f.Port != "" {
			return err
		}
	}
	return nil
}

// cuts returns the listed faults that the packet filter makes, as one for each daemon. An unreadable list has none.
func (l *Lab) cuts(s *state) []fault.Fault {
	var names []string
	for _, d := range s.Daemons {
		names = append(names, d.Name)
	}
	listed, _ := l.FaultList().List()
	return Cuts(listed, names)
}

// applyFilter replaces the rules of the packet filter with the ones for the listed faults.
func (l *Lab) applyFilter(s *state) error {
	if !s.hasFilter() {
		return nil
	}
	if !s.Netns {
		return l.filter().Set(s.filterRules(l.cuts(s)))
	}
	rules, err := s.routerRules(l.cuts(s))
	if err != nil {
		return err
	}
	return l.setRouterRules(rules)
}

// refreshFilter is applyFilter after a daemon has got new ports.
func (l *Lab) refreshFilter(s *state) error {
	if !s.hasFilter() || len(l.cuts(s)) == 0 {
		return nil
	}
	return l.applyFilter(s)
}

// setUpNetwork prepares the lab's network. It must run before any connection is opened, so that the packet filter can
// tell which daemon each connection belongs to.
func (l *Lab) setUpNetwork(s *state) error {
	if s.Netns {
		if err := l.createNetwork(s); err != nil {
			return err
		}
		return l.applyFilter(s)
	}
	if s.Groups == 0 {
		return nil
	}
	if err := CanCut(s.Host); err != nil {
		return err
	}
	if err := removeStaleRules(); err != nil {
		return err
	}
	return errors.Join(l.applyFilter(s), l.applyDetours(s))
}

// removeFilter removes the lab's packet filter rules and proxy redirections (detours). Their faults stay listed.
func (l *Lab) removeFilter(s *state) error {
	s.clearRules()
	if s.Netns {
		return l.setRouterRules(nil)
	}
	if s.Groups == 0 {
		return nil
	}
	return errors.Join(l.filter().Remove(), l.applyDetours(s))
}

// clearRules removes the proxy redirections (detours), and an old release's cuts, from the lab's state.
func (s *state) clearRules() {
	s.OldCuts = nil
	for _, d := range s.Daemons {
		d.Detour = 0
	}
}

// filterRules returns the packet filter rules for a lab on loopback. Each connection is marked with the group id of the
// daemon that opened it, and the other end is identified by its listening port.
func (s *state) filterRules(all []fault.Fault) []string {
	var mark []string
	var cuts CutRules
	for _, d := range s.Daemons {
		opens := fmt.Sprintf("-p tcp -m owner --gid-owner %d -m conntrack --ctdir ORIGINAL", s.group(d))
		mark = append(mark, fmt.Sprint(opens, " -j CONNMARK --set-mark ", s.group(d)))
		if d.Detour > 0 {
			// Connections that the daemon opened before it was redirected still bypass the proxy. Reset them so that
			// the daemon reconnects through the proxy.
			cuts.Add(fault.Fault{Verb: fault.Refuse}, []string{opens + " ! --ctstate DNAT"})
		}
	}
	for _, c := range all {
		cuts.Add(c, s.narrowMatch(c, s.matchCut(c)))
	}
	if len(cuts.refuse) > 0 {
		// The RST packets sent to refuse a connection would themselves match the cut's rules, so exempt them.
		cuts.drop = append(cuts.drop, "-p tcp --tcp-flags RST RST -j RETURN")
	}
	return append(mark, cuts.All()...)
}

// matchCut returns the iptables match expressions for packets between the two sides of a cut.
func (s *state) matchCut(c fault.Fault) []string {
	of, err := s.find(c.Daemon())
	if err != nil {
		return nil
	}
	var rules []string
	if len(c.From) == 0 {
		if c.Way != fault.In {
			rules = append(rules, s.matchOpened(of, "ORIGINAL"), "-p tcp"+ports("s", of))
		}
		if c.Way != fault.Out {
			rules = append(rules, s.matchOpened(of, "REPLY"), "-p tcp"+ports("d", of))
		}
	}
	for _, name := range c.From {
		if name == fault.Clients {
			rules = append(rules, s.matchClients(c.Way, of)...)
			continue
		}
		from, err := s.find(name)
		if err != nil {
			continue
		}
		if c.Way != fault.In {
			rules = append(rules, s.matchOpened(of, "ORIGINAL")+ports("d", from), s.matchOpened(from, "REPLY")+ports("s", of))
		}
		if c.Way != fault.Out {
			rules = append(rules, s.matchOpened(from, "ORIGINAL")+ports("d", of), s.matchOpened(of, "REPLY")+ports("s", from))
		}
	}
	return rules
}

// matchClients returns the iptables match expressions for packets between a daemon and clients. Connections opened by
// clients are recognized by having no connmark.
func (s *state) matchClients(way string, of *Daemon) []string {
	var rules []string
	if way != fault.In {
		rules = append(rules, "-p tcp -m connmark --mark 0 -m conntrack --ctdir REPLY"+ports("s", of))
	}
	if way != fault.Out {
		rules = append(rules, "-p tcp -m connmark --mark 0 -m conntrack --ctdir ORIGINAL"+ports("d", of))
	}
	return rules
}

// portOf returns the port number for the listener named in c.
func (s *state) portOf(c fault.Fault) (string, error) {
	d, err := s.find(c.Daemon())
	if err != nil {
		return "", err
	}
	var names []string
	for _, a := range d.allAddresses() {
		if a.Name != c.Port {
			names = append(names, a.Name)
		} else if _, port, err := net.SplitHostPort(strings.TrimPrefix(a.Addr, "tcp://")); err == nil {
			return port, nil
		}
	}
	return "", fmt.Errorf("%s has no port %q: expected one of: %s", c.Daemon(), c.Port, strings.Join(names, ", "))
}

// narrowMatch restricts a cut's match expressions to one port or to large packets, if the cut asks for that.
func (s *state) narrowMatch(c fault.Fault, packets []string) []string {
	if c.Port != "" {
		port, err := s.portOf(c)
		if err != nil {
			return nil
		}
		packets = []string{"-p tcp --dport " + port}
		if s.Netns {
			of, _ := s.address(c.Daemon())
			packets[0] += " -d " + of
		}
	}
	if c.Verb != fault.Shrink {
		return packets
	}
	large := make([]string, len(packets))
	for i, p := range packets {
		large[i] = p + " -m length --length 1001:65535"
	}
	return large
}

// matchOpened returns an iptables match expression for packets on the connections that d opened. direction is the
// conntrack direction: ORIGINAL for packets that d sends, REPLY for packets that it receives.
func (s *state) matchOpened(d *Daemon, direction string) string {
	return fmt.Sprintf("-p tcp -m connmark --mark %d -m conntrack --ctdir %s", s.group(d), direction)
}

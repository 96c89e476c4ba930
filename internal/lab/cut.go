package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// Cut is a network partition: packets between a daemon and other nodes are lost.
type Cut struct {
	Daemon    string    `json:"of"`               // the daemon's name
	From      []string  `json:"from,omitempty"`   // daemon names or Clients; empty means all daemons and clients
	Direction Direction `json:"way,omitempty"`    // which packets are lost; empty means both ways
	Refuse    bool      `json:"refuse,omitempty"` // reset and refuse connections instead of silently dropping packets
	Large     bool      `json:"large,omitempty"`  // drop only packets over 1,000 bytes, like an MTU mismatch
	Port      string    `json:"port,omitempty"`   // drop only packets for this listener, such as cluster.data
	// Queue, if nonzero, is the number of a netfilter queue that receives the packets, which are then not dropped; see
	// Delay.
	Queue int `json:"queue,omitempty"`
	// Loss, if nonzero, is how many of a million packets are lost, at random, instead of all.
	Loss int `json:"loss,omitempty"`
}

// Direction selects the packets that a cut affects, from the point of view of the cut's daemon.
type Direction string

// The packet directions.
const (
	Both Direction = ""
	Out  Direction = "out" // packets that the daemon sends
	In   Direction = "in"  // packets that the daemon receives
)

func (c Cut) String() string {
	text := "cut off"
	if c.Queue > 0 {
		text = "delayed"
	}
	if c.Loss > 0 {
		text = fmt.Sprintf("loses %g %% of its packets", float64(c.Loss)/1e4)
	}
	if c.Large {
		text = "loses large packets"
	}
	if c.Port != "" {
		text = "blocked at " + c.Port
	}
	if c.Direction != Both {
		text += " (" + string(c.Direction) + ")"
	}
	if len(c.From) > 0 {
		text += " from " + strings.Join(c.From, ", ")
	}
	if c.Refuse {
		text += ", refused"
	}
	return text
}

// Cut creates a partition, which lasts until it is healed, even across restarts of the daemon. It uses the packet filter
// if the lab was created with Options.Cuts or Options.Netns. Otherwise it uses the gates, and c must not need a filter.
func (l *Lab) Cut(ctx context.Context, c Cut) error {
	return l.update(ctx, func(s *state) error {
		if err := s.checkCut(c); err != nil {
			return err
		}
		if !s.supportsCuts() {
			return l.cutAtGates(c)
		}
		if c.Port != "" {
			if _, err := s.portOf(c); err != nil {
				return err
			}
		}
		s.Cuts = append(s.Cuts, c)
		err := l.applyCuts(s)
		if err != nil {
			s.Cuts = s.Cuts[:len(s.Cuts)-1]
		}
		return err
	})
}

// supportsCuts reports whether the lab has a packet filter.
func (s *state) supportsCuts() bool { return s.Groups != 0 || s.Netns }

// CanCut returns nil if this lab supports every kind of Cut, and otherwise an error that explains why not.
func (l *Lab) CanCut() error {
	s, err := l.load()
	switch {
	case err != nil:
		return err
	case !s.supportsCuts():
		return ErrNoCuts
	}
	return CanCut(s.Host)
}

// Heal removes the first active cut that equals c. It is not an error if there is no such cut.
func (l *Lab) Heal(ctx context.Context, c Cut) error {
	return l.update(ctx, func(s *state) error {
		if !s.supportsCuts() {
			return l.healAtGates(c)
		}
		left := c.RemoveFrom(s.Cuts)
		if len(left) == len(s.Cuts) {
			return nil
		}
		s.Cuts = left
		return l.applyCuts(s)
	})
}

// RemoveFrom returns the cuts slice with the first element that equals c removed.
func (c Cut) RemoveFrom(cuts []Cut) []Cut {
	for i, o := range cuts {
		hasSameEffect := c.Refuse == o.Refuse && c.Queue == o.Queue && c.Loss == o.Loss
		if c.Daemon == o.Daemon && c.Direction == o.Direction && hasSameEffect && slices.Equal(c.From, o.From) {
			return slices.Concat(cuts[:i], cuts[i+1:])
		}
	}
	return cuts
}

// CheckCut returns an error if the sides of a cut do not fit the lab.
func (l *Lab) CheckCut(c Cut) error {
	s, err := l.load()
	if err != nil {
		return err
	}
	return s.checkCut(c)
}

// checkCut returns an error if a cut names a daemon or client that the lab does not have. A cut may name an individual
// client only if the lab uses network namespaces.
func (s *state) checkCut(c Cut) error {
	if slices.Contains(c.From, c.Daemon) {
		return fmt.Errorf("%s: cannot be cut off from itself", c.Daemon)
	}
	for i, name := range append([]string{c.Daemon}, c.From...) {
		if (name == Clients && (i > 0 || s.Netns)) || (s.Netns && strings.HasPrefix(name, clientPrefix)) {
			continue
		}
		if _, err := s.find(name); err != nil {
			return err
		}
	}
	return nil
}

// applyCuts installs the rules for the cuts in s, replacing all previously installed rules.
func (l *Lab) applyCuts(s *state) error {
	if !s.supportsCuts() {
		return nil
	}
	if !s.Netns {
		return l.filter().Set(s.filterRules())
	}
	rules, err := s.routerRules()
	if err != nil {
		return err
	}
	return l.setRouterRules(rules)
}

// setUpNetwork prepares the lab's network. It must run before any connection is opened, so that the packet filter can
// tell which daemon each connection belongs to.
func (l *Lab) setUpNetwork(s *state) error {
	if s.Netns {
		if err := l.createNetwork(s); err != nil {
			return err
		}
		return l.applyCuts(s)
	}
	if s.Groups == 0 {
		l.syncFaults(s)
		return nil
	}
	if err := CanCut(s.Host); err != nil {
		return err
	}
	if err := removeStaleRules(); err != nil {
		return err
	}
	return errors.Join(l.filter().Set(s.filterRules()), l.applyDetours(s))
}

// removeNetworkFaults removes all cuts and proxy redirections (detours), along with the lab's packet filter rules.
func (l *Lab) removeNetworkFaults(s *state) error {
	s.clearRules()
	if s.Netns {
		return l.setRouterRules(nil)
	}
	if s.Groups == 0 {
		return nil
	}
	return errors.Join(l.filter().Remove(), l.applyDetours(s))
}

// clearRules removes all cuts and proxy redirections (detours) from the lab's state.
func (s *state) clearRules() {
	s.Cuts = nil
	for _, d := range s.Daemons {
		d.Detour = 0
	}
}

// filterRules returns the packet filter rules for a lab on loopback. Each connection is marked with the group id of the
// daemon that opened it, and the other end is identified by its listening port.
func (s *state) filterRules() []string {
	var mark []string
	var cuts CutRules
	for _, d := range s.Daemons {
		opens := fmt.Sprintf("-p tcp -m owner --gid-owner %d -m conntrack --ctdir ORIGINAL", s.group(d))
		mark = append(mark, fmt.Sprint(opens, " -j CONNMARK --set-mark ", s.group(d)))
		if d.Detour > 0 {
			// Connections that the daemon opened before it was redirected still bypass the proxy. Reset them so that
			// the daemon reconnects through the proxy.
			cuts.Add(Cut{Refuse: true}, []string{opens + " ! --ctstate DNAT"})
		}
	}
	for _, c := range s.Cuts {
		cuts.Add(c, s.narrowMatch(c, s.matchCut(c)))
	}
	if len(cuts.refuse) > 0 {
		// The RST packets sent to refuse a connection would themselves match the cut's rules, so exempt them.
		cuts.drop = append(cuts.drop, "-p tcp --tcp-flags RST RST -j RETURN")
	}
	return append(mark, cuts.All()...)
}

// matchCut returns the iptables match expressions for packets between the two sides of a cut.
func (s *state) matchCut(c Cut) []string {
	of, err := s.find(c.Daemon)
	if err != nil {
		return nil
	}
	var rules []string
	if len(c.From) == 0 {
		if c.Direction != In {
			rules = append(rules, s.matchOpened(of, "ORIGINAL"), "-p tcp"+ports("s", of))
		}
		if c.Direction != Out {
			rules = append(rules, s.matchOpened(of, "REPLY"), "-p tcp"+ports("d", of))
		}
	}
	for _, name := range c.From {
		if name == Clients {
			rules = append(rules, s.matchClients(c.Direction, of)...)
			continue
		}
		from, err := s.find(name)
		if err != nil {
			continue
		}
		if c.Direction != In {
			rules = append(rules, s.matchOpened(of, "ORIGINAL")+ports("d", from), s.matchOpened(from, "REPLY")+ports("s", of))
		}
		if c.Direction != Out {
			rules = append(rules, s.matchOpened(from, "ORIGINAL")+ports("d", of), s.matchOpened(of, "REPLY")+ports("s", from))
		}
	}
	return rules
}

// matchClients returns the iptables match expressions for packets between a daemon and clients. Connections opened by
// clients are recognized by having no connmark.
func (s *state) matchClients(way Direction, of *Daemon) []string {
	var rules []string
	if way != In {
		rules = append(rules, "-p tcp -m connmark --mark 0 -m conntrack --ctdir REPLY"+ports("s", of))
	}
	if way != Out {
		rules = append(rules, "-p tcp -m connmark --mark 0 -m conntrack --ctdir ORIGINAL"+ports("d", of))
	}
	return rules
}

// portOf returns the port number for the listener named in c.
func (s *state) portOf(c Cut) (string, error) {
	d, err := s.find(c.Daemon)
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
	return "", fmt.Errorf("%s has no port %q: expected one of: %s", c.Daemon, c.Port, strings.Join(names, ", "))
}

// narrowMatch restricts a cut's match expressions to one port or to large packets, if the cut asks for that.
func (s *state) narrowMatch(c Cut, packets []string) []string {
	if c.Port != "" {
		port, err := s.portOf(c)
		if err != nil {
			return nil
		}
		packets = []string{"-p tcp --dport " + port}
		if s.Netns {
			of, _ := s.address(c.Daemon)
			packets[0] += " -d " + of
		}
	}
	if !c.Large {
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

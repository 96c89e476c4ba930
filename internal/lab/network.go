package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/run/runninglab"
)

// A lab can have its own network (Options.Netns). Each daemon and each client then lives in a network namespace with
// its own address and a link to a router, which is another namespace. Partitions are implemented by the router's packet
// filter, and the host's network is left untouched.
//
//	mon.a    10.77.0.0 ──┐            ┌── osd.0 10.77.2.0
//	                     ├── router ──┤
//	client.0 10.77.1.0 ──┘            └── osd.1 10.77.2.1
//
// A namespace outlives the processes in it, so a partitioned daemon is still partitioned after a restart.

const (
	router  = "router"
	gateway = "10.77.255.1" // the router's address on every link

	// In a lab with its own network, individual clients are named clientPrefix followed by a number from 0 to 255.
	clientPrefix  = "client."
	clientsSubnet = "10.77.1.0/24"
	FirstClient   = clientPrefix + "0" // the network node from which Connect connects
)

// CanNetns returns nil if this machine can give a lab its own network, and otherwise an error that explains why not.
func CanNetns() error {
	if os.Getuid() != 0 {
		return errors.New("a lab with its own network requires root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return errors.New("a lab with its own network requires ip: apt-get install iproute2")
	}
	return CanCut("")
}

// address returns a daemon's or client's IP address, for labs that have their own network.
func (s *state) address(name string) (string, error) {
	kind, id, _ := strings.Cut(name, ".")
	n, err := strconv.ParseUint(id, 10, 16)
	switch {
	case kind == string(Mon):
		for i, m := range s.daemonsOf(Mon) {
			if m.Name == name && i < 256 {
				return fmt.Sprintf("10.77.0.%d", i), nil
			}
		}
	case kind == string(OSD) && err == nil && n < 200*256:
		return fmt.Sprintf("10.77.%d.%d", 2+n/256, n%256), nil
	case kind+"." == clientPrefix && err == nil && n < 256:
		return fmt.Sprintf("10.77.1.%d", n), nil
	}
	return "", fmt.Errorf("the lab's network has no address for %s", name)
}

// host returns the address that a daemon listens on.
func (s *state) host(d *Daemon) (string, error) {
	if !s.Netns {
		return s.Host, nil
	}
	return s.address(d.Name)
}

// namespace returns the name of a node's namespace, as used by the ip command. A node is a daemon, a client or the
// router.
func (l *Lab) namespace(node string) string {
	return namespacePrefix + runninglab.FolderHash(l.dir)[:8] + "-" + node
}

const (
	namespacePrefix = "zeph-"
	namespaces      = "/run/netns"
)

// createNetwork creates the missing parts of the lab's network.
func (l *Lab) createNetwork(s *state) error {
	if err := CanNetns(); err != nil {
		return err
	}
	if err := removeStaleNetworks(); err != nil {
		return err
	}
	r := l.namespace(router)
	if _, err := os.Stat(filepath.Join(namespaces, r)); err != nil {
		if err := run("", "ip", "netns", "add", r); err != nil {
			return err
		}
		if err := run("", "ip", "-n", r, "link", "set", "lo", "up", "alias", ownerPrefix+l.dir); err != nil {
			return err
		}
		err := inNamespace(r, func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) })
		if err != nil {
			return err
		}
	}
	for _, d := range s.Daemons {
		if err := l.connectNode(s, d.Name); err != nil {
			return err
		}
	}
	return l.connectNode(s, FirstClient)
}

// connectNode creates the namespace of a daemon or client and its link to the router, if they do not exist.
func (l *Lab) connectNode(s *state, node string) error {
	ns, r := l.namespace(node), l.namespace(router)
	if _, err := os.Stat(filepath.Join(namespaces, ns)); err == nil {
		return nil
	}
	addr, err := s.address(node)
	if err != nil {
		return err
	}
	end := "to-" + node
	if len(end) > 15 { // the kernel's limit on interface names
		end = end[:15]
	}
	for _, step := range []struct{ ns, commands string }{
		{"", "netns add " + ns},
		{r, "link add " + end + " type veth peer name eth0 netns " + ns},
		{r, "addr add " + gateway + "/32 dev " + end + "\nlink set " + end + " up\nroute add " + addr + "/32 dev " + end},
		{ns, "link set lo up\naddr add " + addr + "/32 dev eth0\nlink set eth0 up\nroute add default via " + gateway + " dev eth0 onlink"},
	} {
		args := []string{"-batch", "-"}
		if step.ns != "" {
			args = append([]string{"-n", step.ns}, args...)
		}
		if err := run(step.commands+"\n", "ip", args...); err != nil {
			return errors.Join(fmt.Errorf("network of %s: %w", node, err), run("", "ip", "netns", "del", ns))
		}
	}
	return nil
}

// removeNetwork removes the lab's namespaces, and with them the links, addresses and cuts. It returns nil if there are
// none.
func (l *Lab) removeNetwork() error {
	found, err := filepath.Glob(filepath.Join(namespaces, l.namespace("*")))
	for _, path := range found {
		e := run("", "ip", "netns", "del", filepath.Base(path))
		// ignore the error if another process already removed the namespace
		if _, there := os.Stat(path); there == nil {
			err = errors.Join(err, e)
		}
	}
	return err
}

// ownerPrefix is the start of the alias of the router's loopback interface; the rest is the lab's directory. The alias
// records which lab owns the network, so that orphaned networks can be found and removed.
const ownerPrefix = "zeph lab "

// removeStaleNetworks removes networks left behind by labs that have no running daemon.
func removeStaleNetworks() error {
	routers, err := filepath.Glob(filepath.Join(namespaces, namespacePrefix+"*-"+router))
	if err != nil {
		return err
	}
	for _, path := range routers {
		dir := labOfRouter(filepath.Base(path))
		if dir == "" {
			continue // no owner: another process is creating or removing this network
		}
		if err := removeStaleNetwork(&Lab{dir: dir}); err != nil {
			return err
		}
	}
	return nil
}

// labOfRouter returns the directory of the lab that a router belongs to, or "".
func labOfRouter(routerNS string) string {
	out, err := exec.Command("ip", "-n", routerNS, "-j", "link", "show", "lo").Output()
	var links []struct{ IfAlias string }
	if err != nil || json.Unmarshal(out, &links) != nil || len(links) == 0 {
		return ""
	}
	dir, _ := strings.CutPrefix(links[0].IfAlias, ownerPrefix)
	return dir
}

// removeStaleNetwork removes a lab's network, unless another process is changing the lab or one of its daemons is
// running.
func removeStaleNetwork(l *Lab) error {
	if _, err := os.Stat(l.dir); err == nil {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		unlock, err := l.lock(ended) // does not block; fails if another process holds the lock
		if err != nil {
			return nil
		}
		defer unlock()
		if s, err := l.load(); err == nil && len(s.running()) > 0 {
			return nil
		}
	}
	return l.removeNetwork()
}

// routerRules returns the router's rules for the cuts. Every packet between two nodes passes through the router, where
// its addresses identify the sender and the receiver.
func (s *state) routerRules(cuts []fault.Fault) ([]string, error) {
	var all CutRules
	for _, c := range cuts {
		packets, err := s.matchRouted(c)
		if err != nil {
			return nil, err
		}
		all.Add(c, s.narrowMatch(c, packets))
	}
	return all.All(), nil
}

func (s *state) matchRouted(c fault.Fault) ([]string, error) {
	of, err := s.cutAddress(c.Daemon())
	if err != nil {
		return nil, err
	}
	others := []string{"0.0.0.0/0"}
	if len(c.From) > 0 {
		others = nil
	}
	for _, name := range c.From {
		other, err := s.cutAddress(name)
		if err != nil {
			return nil, err
		}
		others = append(others, other)
	}
	var rules []string
	for _, other := range others {
		if c.Way != fault.In {
			rules = append(rules, "-p tcp -s "+of+" -d "+other)
		}
		if c.Way != fault.Out {
			rules = append(rules, "-p tcp -s "+other+" -d "+of)
		}
	}
	return rules, nil
}

// cutAddress returns the address for one side of a cut.
func (s *state) cutAddress(name string) (string, error) {
	if name == fault.Clients {
		return clientsSubnet, nil
	}
	return s.address(name)
}

// setRouterRules atomically replaces the router's rules. If there are no rules, the router need not exist.
func (l *Lab) setRouterRules(rules []string) error {
	if _, err := os.Stat(filepath.Join(namespaces, l.namespace(router))); err != nil && len(rules) == 0 {
		return nil
	}
	text := "*filter\n:FORWARD ACCEPT [0:0]\n"
	for _, r := range rules {
		text += "-A FORWARD " + r + "\n"
	}
	return inNamespace(l.namespace(router), func() error {
		return run(text+"COMMIT\n", "iptables-restore", "-w", "10")
	})
}

// DialFrom returns a function that dials from a network namespace. The namespace is either a name known to the ip
// command or a path such as /proc/PID/ns/net.
func DialFrom(namespace string) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (c net.Conn, err error) {
		err = inNamespace(namespace, func() (err error) {
			d := net.Dialer{KeepAlive: -1}
			c, err = d.DialContext(ctx, network, addr)
			return err
		})
		return c, err
	}
}

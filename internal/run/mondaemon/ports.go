package mondaemon

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/run/moncache"
)

const (
	monPorts = 3  // consecutive ports that a monitor listens on
	portStep = 10 // between the first ports that assignPorts tries
)

// portRange is the ports of one monitor.
type portRange struct {
	name, host string
	first      int
}

func (r portRange) overlaps(other portRange) bool {
	return isSameHost(r.host, other.host) && r.first < other.first+monPorts && other.first < r.first+monPorts
}

// assignPorts takes the arguments of new-cluster, and adds a port to those whose default ports are taken. It returns an
// error for each explicit port that collides with another. It leaves malformed arguments to the caller.
func assignPorts(args []string) (assigned []string, errs []error) {
	assigned = slices.Clone(args)
	var taken []portRange
	for _, arg := range args {
		r, hasPort, ok := portsOf(arg)
		if !ok || !hasPort {
			continue
		}
		if i := slices.IndexFunc(taken, r.overlaps); i >= 0 {
			errs = append(errs, fmt.Errorf("%q: mon.%s uses ports %d to %d on that host; choose ports that are at least "+
				"%d apart, or leave them out", arg, taken[i].name, taken[i].first, taken[i].first+monPorts-1, monPorts))
		}
		taken = append(taken, r)
	}
	for i, arg := range args {
		r, hasPort, ok := portsOf(arg)
		if !ok || hasPort {
			continue
		}
		for slices.ContainsFunc(taken, r.overlaps) {
			r.first += portStep
			assigned[i] = r.name + "=" + net.JoinHostPort(r.host, strconv.Itoa(r.first))
		}
		taken = append(taken, r)
	}
	return assigned, errs
}

// portsOf parses NAME=HOST[:PORT].
func portsOf(arg string) (r portRange, hasPort, ok bool) {
	name, at, _ := strings.Cut(arg, "=")
	m, err := moncache.At(name, at)
	if err != nil {
		return r, false, false
	}
	host, port, _ := splitTCP(m.Control)
	first, _ := strconv.Atoi(port) // At has validated it
	_, _, err = net.SplitHostPort(at)
	return portRange{name, host, first}, err == nil, true
}

// isSameHost reports whether two hosts are the same, as far as that shows without DNS, which may not know them yet.
func isSameHost(a, b string) bool {
	return slices.ContainsFunc(aliases(a), func(alias string) bool { return slices.Contains(aliases(b), alias) })
}

func aliases(host string) []string {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []string{ip.Unmap().String()}
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if host == "localhost" {
		return []string{"127.0.0.1", "::1"}
	}
	return []string{host}
}

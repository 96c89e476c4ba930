package osddaemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"zeph/internal/core"
	"zeph/internal/core/osd"
	"zeph/internal/net/hostaddr"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An OSD listens on loopback by default. That works as long as the whole cluster is on one machine, regardless of the
// monitors' addresses. The OSD checks this itself, because it knows its machine's addresses, and can stop before it
// creates a store. Behind NAT the check can be wrong, so --allow-loopback overrides it.

// checkLoopback compares the addresses that the OSD advertises with the addresses of other daemons. It returns a
// warning if the OSD advertises a loopback address and some other daemon does not. If the OSD is new and that daemon is
// on another machine, it returns an error instead. An OSD that already has data is never rejected, because its
// configuration has worked so far.
func (s *settings) checkLoopback(ctx context.Context, addrs []osdmap.Addr, others []core.Dest, isNew bool) (warning string, err error) {
	if s.allowsLoopback {
		return "", nil
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return "", nil // without this machine's addresses, every daemon would seem to be remote
	}
	var mine osdmap.Addr
	for _, a := range addrs {
		if !isPublic(mine) && hostaddr.DistanceOf(ctx, a.Addr, own) == hostaddr.Loopback {
			mine = a
		}
	}
	if mine.Name == "" {
		return "", nil
	}
	for _, other := range others {
		for _, a := range other.Addrs {
			far := hostaddr.DistanceOf(ctx, a.Addr, own)
			if far <= hostaddr.Loopback {
				continue
			}
			text := fmt.Sprintf("this OSD's %s address %s is on loopback, which other machines cannot reach, but %v is at %s: %s",
				mine.Name, hostaddr.Host(mine.Addr), other.Entity, hostaddr.Host(a.Addr), s.loopbackAdvice(mine.Name))
			// A loopback address on the cluster network is acceptable even if a monitor is remote, because only OSDs
			// use that network and they may all be on this machine.
			if far == hostaddr.OtherMachine && isNew && (isPublic(mine) || other.Entity.Kind() == wire.OSD) {
				// This is no usage error, because the other daemon may be on this machine, at an address that is late.
				return "", errors.New(text)
			}
			warning = cmp.Or(warning, text)
		}
	}
	return warning, nil
}

func isPublic(a osdmap.Addr) bool { return strings.HasPrefix(a.Name, "public.") }

// loopbackAdvice returns advice on which setting to change so that a listener no longer uses loopback.
func (s *settings) loopbackAdvice(name string) string {
	advice := "set --public-network (ZEPH_PUBLIC_NETWORK) or --public-addr"
	if at := s.pinned(name); at != "" && !isWildcard(at) {
		advice = "change --listen " + name + "=" + at
	} else if strings.HasPrefix(name, "cluster.") && s.clusterAddr != "" {
		advice = "change --cluster-network or --cluster-addr"
	}
	return advice + "; if all OSDs and clients run on this machine, pass --allow-loopback"
}

// pinned returns the endpoint that --listen gives a listener, or "" if there is none.
func (s *settings) pinned(name string) string {
	for _, l := range s.Listen {
		if at, ok := strings.CutPrefix(l, name+"="); ok {
			return at
		}
	}
	return ""
}

func isWildcard(endpoint string) bool {
	ip, err := netip.ParseAddr(hostaddr.Host(endpoint))
	return err == nil && ip.IsUnspecified()
}

// plannedAddrs predicts the addresses that the OSD will advertise. The OSD is not listening yet, so only the host part
// of each address is meaningful.
func (s *settings) plannedAddrs() []osdmap.Addr {
	var addrs []osdmap.Addr
	for _, name := range listenerNames {
		at := s.pinned(name)
		if at == "" || isWildcard(at) {
			at = s.endpoint(name)
		}
		addrs = append(addrs, osdmap.Addr{Name: name, Addr: at})
	}
	return addrs
}

// upOSDs returns the OSDs that are up, each with its heartbeat address.
func upOSDs(m *osdmap.Map) []core.Dest {
	var all []core.Dest
	for id, o := range m.OSDs() {
		if at, ok := o.Addr("cluster.heartbeat"); ok && o.Up {
			all = append(all, core.Dest{Peer: core.Peer{Entity: osd.Entity(id)}, Addrs: []osdmap.Addr{{Addr: at}}})
		}
	}
	return all
}

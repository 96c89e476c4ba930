package osddaemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"zeph/internal/core/osd"
	"zeph/internal/net/hostaddr"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
)

// A socket keeps listening after its address has been removed from the machine, for example by DHCP. The OSD can still
// connect to its peers then, but they cannot connect to it, which looks like the work of a firewall.

// addressAdvice says how to give an OSD a new address.
const addressAdvice = "correct --public-addr, --cluster-addr or --listen, or use --public-network (ZEPH_PUBLIC_NETWORK)"

// checkAddrsEvery is how often a running OSD checks that its machine still has its addresses.
const checkAddrsEvery = 3 * time.Second

// errNewAddress ends an incarnation whose settings now lead to another address.
var errNewAddress = errors.New("the machine's address has changed")

// watchAddrs tells the core while one of its addresses is missing from the machine. It returns errNewAddress once a
// restart would give the OSD working addresses, and nil when ctx is done. The OSD does not exit, because the address
// may come back and there may be no supervisor.
func (s *settings) watchAddrs(ctx context.Context, w *realtime.World, log *slog.Logger) error {
	// Skip loopback, names, and addresses that the machine never had, such as the outer address of a NAT.
	watched := slices.DeleteFunc(w.Addrs(), func(a osdmap.Addr) bool {
		ip, err := netip.ParseAddr(hostaddr.Host(a.Addr))
		return err != nil || ip.IsLoopback() || isMissing(a)
	})
	if len(watched) == 0 {
		return nil
	}
	tick := time.NewTicker(checkAddrsEvery)
	defer tick.Stop()
	for reported := ""; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		lost := ""
		if i := slices.IndexFunc(watched, isMissing); i >= 0 {
			lost = hostaddr.Host(watched[i].Addr)
		}
		if lost != "" && s.hasAddrsFor(ctx, watched) {
			log.Warn("this machine's address has changed: restarting with the new one", "old", lost)
			return errNewAddress
		}
		if lost == reported {
			continue
		}
		if lost == "" {
			log.Info("this machine has the OSD's address again", "addr", reported)
		} else {
			log.Warn("this machine no longer has the OSD's address, so nobody can connect to it: restore the address, or "+
				addressAdvice+" and restart", "addr", lost)
		}
		reported = lost
		w.Post(osd.AddressLost{Addr: lost})
	}
}

func isMissing(a osdmap.Addr) bool { return hostaddr.IsMissing(hostaddr.Host(a.Addr)) }

// hasAddrsFor reports whether a restart would put each of the listeners on an address that other machines can reach.
func (s *settings) hasAddrsFor(ctx context.Context, listeners []osdmap.Addr) bool {
	next := settings{
		Common:     daemon.Common{Listen: s.Listen},
		publicAddr: s.publicAddr, clusterAddr: s.clusterAddr, publicNet: s.publicNet, clusterNet: s.clusterNet,
	}
	own, err := net.InterfaceAddrs()
	if err != nil || next.findAddrs() != nil {
		return false
	}
	for _, a := range next.plannedAddrs() {
		isListed := slices.ContainsFunc(listeners, func(l osdmap.Addr) bool { return l.Name == a.Name })
		if isListed && (hostaddr.DistanceOf(ctx, a.Addr, own) != hostaddr.ThisMachine || isMissing(a)) {
			return false
		}
	}
	return true
}

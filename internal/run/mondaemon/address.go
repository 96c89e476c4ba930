package mondaemon

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/hostaddr"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
)

// A socket keeps listening after its address has been removed from the machine, for example by DHCP. The other monitors
// then cannot connect to this one.

const (
	checkAddrEvery = 3 * time.Second
	checkNameEvery = 15 * time.Second // while the machine still has the address
)

// errNewAddress ends an incarnation whose name now leads to another address.
var errNewAddress = errors.New("the monitor's name has a new address")

// serveAtAddress runs the monitor m. It returns errNewAddress if the monitor must restart to follow its name.
func (s *settings) serveAtAddress(ctx context.Context, m *realtime.ClusterMon, w *realtime.World, c core.Core, log *slog.Logger) error {
	listen := s.Endpoints(listenerNames, func(name string) string { return endpointsOf(m)[name] })
	addrs := w.Addrs()
	control := addrs[slices.IndexFunc(addrs, func(a osdmap.Addr) bool { return a.Name == "control" })]
	bound, err := netip.ParseAddr(hostaddr.Host(control.Addr))
	host, _, isTCP := splitTCP(listen["control"])
	if err != nil || !isTCP || bound.IsLoopback() || bound.IsUnspecified() {
		return s.Serve(ctx, w, c)
	}
	serving, stop := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	watch.Go(func() { stop(watchAddress(serving, host, bound, log)) })
	err = s.Serve(serving, w, c)
	stop(nil)
	watch.Wait()
	if err == nil && ctx.Err() == nil && errors.Is(context.Cause(serving), errNewAddress) {
		return errNewAddress
	}
	return err
}

// watchAddress warns if the machine loses the address to which host was bound. It returns errNewAddress once host leads
// to another address of this machine, and nil when ctx is done.
func watchAddress(ctx context.Context, host string, bound netip.Addr, log *slog.Logger) error {
	advice := "point the name " + host + " to a stable address of this machine"
	if _, err := netip.ParseAddr(host); err == nil {
		advice = "give the monitor a stable address or a name in the cluster file on every host, and restart it"
	}
	if hostaddr.IsTemporary(bound) {
		log.Warn("the monitor's address is temporary: "+advice, "addr", bound)
	}
	tick := time.NewTicker(checkAddrEvery)
	defer tick.Stop()
	wasLost, askedAt := false, time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		isLost := hostaddr.IsMissing(bound.String())
		if isLost || time.Since(askedAt) >= checkNameEvery {
			askedAt = time.Now()
			if next, ok := successor(ctx, host, bound, isLost); ok {
				log.Warn("the monitor's name has a new address: restarting with it", "name", host, "old", bound, "new", next)
				return errNewAddress
			}
		}
		switch {
		case isLost && !wasLost:
			log.Warn("this machine no longer has the monitor's address, so nobody can connect to it: restore the address, or "+
				advice, "addr", bound)
		case wasLost && !isLost:
			log.Info("this machine has the monitor's address again", "addr", bound)
		}
		wasLost = isLost
	}
}

// successor returns the address of this machine that has replaced bound as the address of host, if there is one.
func successor(ctx context.Context, host string, bound netip.Addr, isLost bool) (netip.Addr, bool) {
	ips, err := hostaddr.LookUp(ctx, host)
	isStillValid := !isLost && slices.Contains(ips, bound)
	if err != nil || isStillValid {
		return netip.Addr{}, false
	}
	next := hostaddr.ToListenOn(ips)
	return next, next != bound && next.IsGlobalUnicast() && !hostaddr.IsMissing(next.String())
}

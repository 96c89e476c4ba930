package mondaemon

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"zeph/internal/net/hostaddr"
	"zeph/internal/run/realtime"
)

// A monitor whose name resolves to loopback does not listen on all interfaces instead, because that could expose a
// cluster without authentication.

// checkLoopback returns an error if a monitor's host name makes it listen on loopback.
func (s *settings) checkLoopback(ctx context.Context, m *realtime.ClusterMon) error {
	if slices.ContainsFunc(s.Listen, func(l string) bool { return strings.HasPrefix(l, "control=") }) {
		return nil
	}
	if err := hostaddr.CheckName(ctx, m.Control); err != nil {
		return fmt.Errorf("mon.%s: %w", m.Name, err)
	}
	return nil
}

// checkReachable is the check for a new monitor. It tolerates loopback unless another monitor is on another machine,
// because the two could never form a quorum.
func (s *settings) checkReachable(ctx context.Context, m *realtime.ClusterMon, cluster *realtime.Cluster) error {
	loopback := s.checkLoopback(ctx, m)
	own, err := net.InterfaceAddrs()
	if loopback == nil || err != nil {
		return nil
	}
	for _, other := range cluster.Mons {
		if other.Name != m.Name && hostaddr.DistanceOf(ctx, other.Control, own) == hostaddr.OtherMachine {
			return fmt.Errorf("%w; mon.%s, at %s, must reach this monitor", loopback, other.Name, hostOf(other))
		}
	}
	return nil
}

package mondaemon

import (
	"log/slog"
	"net"
	"net/netip"
	"strings"

	"zeph/internal/net/messenger"
	"zeph/internal/run/daemon"
	"zeph/pkg/osdmap"
)

// defaultReports returns the endpoint on which the monitor collects reports when no --listen flag names one. control is
// the monitor's control endpoint, and listed is its control address in the cluster file. If the endpoint is
// unavailable, defaultReports logs the failure and returns "", because the monitor can run without reports.
func (s *settings) defaultReports(control, listed string, log *slog.Logger) string {
	if strings.HasPrefix(control, daemon.Inherited) {
		control = listed
	}
	at := control + ".reports"
	if host, _, ok := splitTCP(control); ok {
		at = "tcp://" + net.JoinHostPort(host, "0")
	}
	if err := s.TryListen(map[string]string{messenger.Reports: at}); err != nil {
		log.Warn("zeph top will not work while this monitor leads; set an endpoint with --listen reports=ENDPOINT",
			"err", err)
		return ""
	}
	return at
}

// announcedReports returns the address at which OSDs reach the reports listener among addrs, or "" if there is none. A
// listener on all interfaces is announced under the host of the monitor's listed control address.
func announcedReports(addrs []osdmap.Addr, listed string) string {
	for _, a := range addrs {
		if a.Name != messenger.Reports {
			continue
		}
		host, port, _ := splitTCP(a.Addr)
		public, _, ok := splitTCP(listed)
		if ip, err := netip.ParseAddr(host); ok && err == nil && ip.IsUnspecified() {
			return "tcp://" + net.JoinHostPort(public, port)
		}
		return a.Addr
	}
	return ""
}

// splitTCP splits an endpoint such as tcp://10.0.0.1:7100. It returns false for other kinds of endpoint.
func splitTCP(endpoint string) (host, port string, ok bool) {
	at, ok := strings.CutPrefix(endpoint, "tcp://")
	host, port, err := net.SplitHostPort(at)
	return host, port, ok && err == nil
}

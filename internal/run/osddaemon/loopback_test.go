package osddaemon

import (
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/internal/core/osd"
	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
)

// TestCheckLoopback tests the check for loopback addresses. It only compares addresses, and opens no sockets.
func TestCheckLoopback(t *testing.T) {
	t.Parallel()
	const public, remote = "2001:db8::5", "tcp://[2001:db8::9]:1"
	mon := func(at string) core.Dest { return (&realtime.ClusterMon{Name: "a", Control: at}).Dest() }
	peer := core.Dest{Peer: core.Peer{Entity: osd.Entity(1)}, Addrs: []osdmap.Addr{{Addr: remote}}}
	listen := func(l string) daemon.Common { return daemon.Common{Listen: []string{l}} }
	for _, tt := range []struct {
		name string
		settings
		other core.Dest
		isNew bool
		want  string // the outcome, followed by the setting that the message must name
	}{
		{"all on loopback", settings{publicAddr: defaultAddr}, mon("tcp://127.0.0.1:1"), true, "ok"},
		{"none on loopback", settings{publicAddr: public}, mon(remote), true, "ok"},
		{"default", settings{publicAddr: defaultAddr}, mon(remote), true, "error --public-addr"},
		{"has data", settings{publicAddr: defaultAddr}, mon(remote), false, "warning --public-addr"},
		{"allowed", settings{publicAddr: defaultAddr, allowsLoopback: true}, mon(remote), true, "ok"},
		{"wildcard", settings{Common: listen("public.data=tcp://0.0.0.0:1"), publicAddr: "::1"}, mon(remote), true, "error --public-addr"},
		{"pinned", settings{Common: listen("public.data=tcp://127.0.0.1:1"), publicAddr: public}, mon(remote), true, "error --listen public.data"},
		{"cluster network", settings{publicAddr: public, clusterAddr: "localhost"}, mon(remote), true, "warning --cluster-addr"},
		{"cluster network and a peer", settings{publicAddr: public, clusterAddr: "localhost"}, peer, true, "error --cluster-addr"},
	} {
		text, err := tt.checkLoopback(t.Context(), tt.plannedAddrs(), []core.Dest{tt.other}, tt.isNew)
		got := "ok"
		if err != nil {
			got, text = "error", err.Error()
		} else if text != "" {
			got = "warning"
		}
		if want, setting, _ := strings.Cut(tt.want, " "); got != want || !strings.Contains(text, setting) {
			t.Errorf("%s: got %s %q, want %s", tt.name, got, text, tt.want)
		}
	}
}

package mondaemon

import (
	"testing"

	"zeph/pkg/osdmap"
)

func TestAnnouncedReports(t *testing.T) {
	for _, c := range []struct{ listening, listed, want string }{
		{"tcp://10.0.0.1:4000", "tcp://mon-a:7100", "tcp://10.0.0.1:4000"},
		{"tcp://0.0.0.0:4000", "tcp://mon-a:7100", "tcp://mon-a:4000"},
		{"tcp://[::]:4000", "tcp://[fd00::1]:7100", "tcp://[fd00::1]:4000"},
		{"ipc:///run/a.reports", "ipc:///run/a", "ipc:///run/a.reports"},
	} {
		addrs := []osdmap.Addr{{Name: "control", Addr: c.listed}, {Name: "reports", Addr: c.listening}}
		if got := announcedReports(addrs, c.listed); got != c.want {
			t.Errorf("listening on %s: announced %s, want %s", c.listening, got, c.want)
		}
	}
}

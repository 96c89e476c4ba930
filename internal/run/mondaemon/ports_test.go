package mondaemon

import (
	"strings"
	"testing"
)

func TestMonitorsGetTheirOwnPorts(t *testing.T) {
	for args, want := range map[string]string{
		"a=localhost b=localhost c=localhost": "localhost:7100 localhost:7110 localhost:7120",
		"a=localhost b=127.0.0.1 c=127.0.0.2": "localhost:7100 127.0.0.1:7110 127.0.0.2:7100",
		"a=h1 b=H1:7102 c=h2":                 "h1:7110 H1:7102 h2:7100",
		"a=::1 b=0::1":                        "[::1]:7100 [0::1]:7110",
		"a=h1:7100 b=h1:7103":                 "h1:7100 h1:7103",
		"a=h1:7100 b=h1:7102":                 `"b=h1:7102": mon.a uses ports 7100 to 7102`,
		"a=localhost:7102 b=[::1]:7100":       `"b=[::1]:7100": mon.a uses ports 7102 to 7104`,
	} {
		var got string
		if c, err := newCluster(strings.Fields(args)); err != nil {
			got = err.Error()
		} else {
			for _, m := range c.Mons {
				got += strings.TrimPrefix(m.Control, "tcp://") + " "
			}
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}

package osddaemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/zephtest"
)

// TestInvalidSettingsCreateNothing checks that each invalid setting is detected before a store or key is created.
func TestInvalidSettingsCreateNothing(t *testing.T) {
	t.Parallel()
	for _, tt := range [][3]string{
		{"--class", "fast ssd", "--class"},
		{"--crush-location", "host=a/b", "--crush-location"},
		{"--crush-location", "host=a host=b", "the type host is repeated"},
		{"--capacity", "100", "expected at least"},
		{"--listen", "public.data=udp://127.0.0.1:0", "listen for public.data"},
	} {
		data := filepath.Join(t.TempDir(), "osd")
		out, code := zephOSD(t, "run", "--mkfs", "--id", "3", "--data", data, "--cluster", clusterFile(t, fsid), tt[0], tt[1])
		if _, err := os.Stat(data); code == 0 || !strings.Contains(out, tt[2]) || err == nil {
			t.Errorf("%q: exit code %d, data directory: %v: %s", tt, code, err, out)
		}
	}
}

func TestCheckWithCluster(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 2).Client()
	for _, tt := range []struct {
		settings
		want string
	}{
		{settings{id: 2, location: "rack=new host=newer"}, "<nil>"},
		{settings{id: 1}, "osd.1 is already up at host="},
		{settings{id: 1}, "the next free id is 2"},
		{settings{id: -1, location: "hots=h"}, `no bucket type "hots"`},
		{settings{id: 2, location: "host=default"}, "is not a host"},
	} {
		if err := tt.checkWithCluster(t.Context(), c); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("id %d at %q: %v, want %s", tt.id, tt.location, err, tt.want)
		}
	}
}

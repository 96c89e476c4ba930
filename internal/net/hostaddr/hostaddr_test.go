package hostaddr

import (
	"net"
	"testing"

	_ "zeph/internal/test/testenv"
)

func TestDistanceOf(t *testing.T) {
	t.Parallel()
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.1")}, &net.IPNet{IP: net.ParseIP("2001:db8::1")}}
	for endpoint, want := range map[string]Distance{
		"tcp://127.0.1.1:1": Loopback, "tcp://[::1]:1": Loopback, "tcp://localhost:1": Loopback, "tcp://0.0.0.0:1": Loopback,
		"tcp://[::ffff:127.0.0.1]:1": Loopback, "ipc:///run/a": Loopback, "fd://3": Unresolved,
		"tcp://192.0.2.1:1": ThisMachine, "tcp://[2001:db8::1]:1": ThisMachine,
		"tcp://192.0.2.2:1": OtherMachine, "tcp://[2001:db8::2]:1": OtherMachine,
	} {
		if got := DistanceOf(t.Context(), endpoint, own); got != want {
			t.Errorf("%s: got %d, want %d", endpoint, got, want)
		}
	}
}

func TestDeliberateLoopbackIsAccepted(t *testing.T) {
	t.Parallel()
	for _, endpoint := range []string{"tcp://127.0.1.1:1", "tcp://[::1]:1", "tcp://localhost:1", "ipc:///run/a", "fd://3", ""} {
		if err := CheckName(t.Context(), endpoint); err != nil {
			t.Errorf("%s: %v", endpoint, err)
		}
	}
}

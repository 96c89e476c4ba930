package tcptune

import (
	"net"
	"syscall"
	"testing"

	_ "zeph/internal/testenv"
)

func TestIsLocal(t *testing.T) {
	for remote, want := range map[string]bool{"127.0.0.2": true, "::1": true, "192.0.2.1": true, "192.0.2.2": false} {
		if got := isLocal(&net.TCPAddr{IP: net.ParseIP("192.0.2.1")}, &net.TCPAddr{IP: net.ParseIP(remote)}); got != want {
			t.Errorf("a peer at %s is local: %v, want %v", remote, got, want)
		}
	}
}

func TestListener(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	c, err := Listener{l}.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var name [4]byte
	var unsent int
	control(c.(*net.TCPConn), func(fd int) (err error) {
		// syscall has no getsockopt for strings, so use the IPv4 variant to read the first four bytes of the name.
		name, _ = syscall.GetsockoptInet4Addr(fd, syscall.IPPROTO_TCP, syscall.TCP_CONGESTION)
		unsent, err = syscall.GetsockoptInt(fd, syscall.IPPROTO_TCP, notSentLowWater)
		return err
	})
	if string(name[:]) != "reno" || unsent != maxUnsent {
		t.Errorf("congestion control %q and %d unsent bytes, want reno and %d", name, unsent, maxUnsent)
	}
}

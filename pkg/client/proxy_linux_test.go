package client

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
)

// Linux drops the connection requests that exceed a listener's backlog, so most of these dials time out.
func TestSlowProxyIsNotCalledDown(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(err)
	defer syscall.Close(fd)
	must(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	addr, err := syscall.Getsockname(fd)
	must(err)
	url := fmt.Sprintf("socks5://127.0.0.1:%d", addr.(*syscall.SockaddrInet4).Port)
	must(syscall.Listen(fd, 0))
	var probes sync.WaitGroup
	for range 50 {
		probes.Go(func() {
			if why := whyProxyIsDown(url); why != "" {
				t.Error(why)
			}
		})
	}
	probes.Wait()
}

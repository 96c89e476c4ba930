//go:build amd64 || arm64

package zmq

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"zeph/internal/net/messenger"
)

// A near peer keeps its small buffer for a file. In every other buffer, a stalled peer pins few bytes.
func TestSendBufferFitsPeer(t *testing.T) {
	t.Parallel()
	const fileSize = 16 << 20
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(fileSize); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		setting   int
		isDistant bool
		fixedAt   int // 0 for autotuning
	}{
		"near":                   {0, false, NearSendBuffer},
		"distant":                {0, true, 0},
		"kernel":                 {KernelSize, false, 0},
		"as large as by default": {NearSendBuffer, false, NearSendBuffer},
		"large and distant":      {4 << 20, true, 4 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			l := listen(t, Settings{}, "tcp://127.0.0.1:0", messenger.Router) // never reads
			c := dial(t, Settings{SendBuffer: tt.setting}, l.Endpoint(), messenger.Dealer).(*conn)
			c.fitSendBuffer(tt.isDistant)
			if _, err := c.SendFile(nil, file, 0, fileSize, false); err != nil {
				t.Fatal(err)
			}
			onTCPSocket(c.net, func(fd int) {
				locks, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK) // since Linux 5.14
				if isFixed := locks != 0; err == nil && isFixed != (tt.fixedAt != 0) {
					t.Errorf("the size is fixed: %v", isFixed)
				}
				unsent, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQNSD)
				if name != "near" && unsent > 2*maxUnsent {
					t.Errorf("%d bytes are unsent", unsent)
				}
			})
			if tt.fixedAt == 0 {
				return
			}
			got := option(t, c.net, unix.SOL_SOCKET, unix.SO_SNDBUF)
			c.setSendBuffer(tt.fixedAt) // shows what this kernel makes of that size
			if want := option(t, c.net, unix.SOL_SOCKET, unix.SO_SNDBUF); got != want {
				t.Errorf("SO_SNDBUF is %d, want %d", got, want)
			}
		})
	}
}

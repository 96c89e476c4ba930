package daemon

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// TestReportStart checks that systemd receives one message, in the format of sd_notify(3).
func TestReportStart(t *testing.T) {
	socket := filepath.Join(testenv.SocketDir(t), "s")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	t.Setenv("NOTIFY_SOCKET", socket)
	serves := ReportStart()
	serves()
	serves()
	if err := systemd.SetReadDeadline(time.Now().Add(testenv.Patience)); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 100)
	n, err := systemd.Read(got)
	if err != nil || string(got[:n]) != "READY=1" {
		t.Errorf("%q, %v", got[:n], err)
	}
	t.Setenv("NOTIFY_SOCKET", "")
	ReportStart()()
}

package daemon

import (
	"net"
	"os"
	"sync"
	"time"
)

// startLimit is how long systemctl start waits for a daemon. After this time the daemon counts as started, although it
// may still be waiting for monitors on hosts that the operator has yet to start.
const startLimit = 10 * time.Second

// ReportStart returns a function that tells systemd that the daemon is serving. The function is called automatically
// after startLimit. Without systemd it does nothing.
func ReportStart() (serves func()) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return func() {}
	}
	serves = sync.OnceFunc(func() {
		c, err := net.Dial("unixgram", socket)
		if err != nil {
			return // systemd stops a service that does not report in time, and logs why
		}
		defer c.Close()
		_, _ = c.Write([]byte("READY=1"))
	})
	time.AfterFunc(startLimit, serves)
	return serves
}

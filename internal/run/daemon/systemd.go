package daemon

import (
	"net"
	"os"
	"sync"
	"time"
)

// startLimit is the longest that "systemctl start" waits for a daemon. After this time the daemon reports to systemd
// that it has started, even if it is still waiting for monitors that the operator has not started yet.
const startLimit = 10 * time.Second

// ReportStart returns a function that tells systemd that the daemon is serving. If the caller has not called that
// function within startLimit, it is called automatically. Without systemd it does nothing.
func ReportStart() (serves func()) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return func() {}
	}
	serves = sync.OnceFunc(func() {
		c, err := net.Dial("unixgram", socket)
		if err != nil {
			return // no need to log: systemd will time out the service and log the reason
		}
		defer c.Close()
		_, _ = c.Write([]byte("READY=1"))
	})
	time.AfterFunc(startLimit, serves)
	return serves
}

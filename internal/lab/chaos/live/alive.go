package live

import (
	"context"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/net/monpoll"
)

// A run reports several times within the four seconds after which the monitors take it for abandoned.
const (
	reportInterval = 500 * time.Millisecond
	reportTimeout  = time.Second
)

// ReportAlive keeps telling the monitors that the run is in progress, so that status can tell it from one that was
// killed. The reports outlast ctx, because an interrupted run still has to undo its changes.
func (c *Cluster) ReportAlive(ctx context.Context) (stop func(), err error) {
	conn, err := c.Connect(ctx, targets.ClientOptions{})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			attempt, cancel := context.WithTimeout(ctx, reportTimeout)
			_, _ = conn.MonCommand(monpoll.Watching(attempt), "chaos alive", nil)
			cancel()
			if lab.Sleep(ctx, reportInterval) != nil {
				return
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
		conn.Close()
	}, nil
}

package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// shutdown holds a daemon's stop-signal hook. It is stored in each command's context so that BeforeEnd can set the
// hook.
type shutdown struct {
	mu   sync.Mutex
	wait func(context.Context) // returns when the daemon may exit; if nil, it exits immediately
}

type shutdownKey struct{}

// withShutdown returns a context that is canceled once the signalled context is done and the function set by BeforeEnd
// has returned.
func withShutdown(signalled context.Context) (context.Context, context.CancelFunc) {
	e := &shutdown{}
	ctx, end := context.WithCancel(context.WithValue(context.WithoutCancel(signalled), shutdownKey{}, e))
	stop := context.AfterFunc(signalled, func() {
		e.mu.Lock()
		wait := e.wait
		e.mu.Unlock()
		if wait != nil {
			wait(ctx)
		}
		end()
	})
	return ctx, func() { stop(); end() }
}

// BeforeEnd sets a function that the daemon calls when it gets a stop signal. The daemon keeps serving until wait
// returns.
func BeforeEnd(ctx context.Context, wait func(context.Context)) {
	if e, ok := ctx.Value(shutdownKey{}).(*shutdown); ok {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.wait = wait
	}
}

// StopWhenDispensable makes the daemon keep serving after a stop signal until the monitors confirm that it is safe to
// stop, through a command such as "osd ok-to-stop", or until StopWait has elapsed. This keeps the cluster available
// during a restart of all daemons, whether they are signaled one by one or simultaneously. The daemon does
// not wait if the monitors say that its stop blocks I/O at any time, as in a pool of two replicas.
func (c *Common) StopWhenDispensable(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, question string, args client.Args) {
	if c.StopWait <= 0 {
		return
	}
	BeforeEnd(ctx, func(ctx context.Context) {
		awaitDispensable(ctx, c.StopWait, func(ctx context.Context) string {
			why, err := c.reasonToStay(ctx, cluster, log, question, args)
			if err != nil {
				return err.Error()
			}
			return why
		}, func(why string) {
			log.Info("received a stop signal; continuing because the cluster needs this daemon", "why", why, "most", c.StopWait)
		})
	})
}

// reasonToStay asks the monitors why the cluster needs the daemon. It returns "" if the daemon may exit.
func (c *Common) reasonToStay(ctx context.Context, cluster *realtime.Cluster, log *slog.Logger, question string, args client.Args) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := c.ConnectAsDaemon(ctx, cluster, "stopping")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	answer, err := conn.MonCommand(ctx, question, args)
	if err != nil {
		return "", err
	}
	why, err := reasonInReply(answer.JSON, log)
	if err != nil {
		return "", fmt.Errorf("%s: unexpected reply %.60q", question, answer.JSON)
	}
	return why, nil
}

// reasonInReply returns the reason to stay that a reply of ok-to-stop gives, or "" if there is none.
func reasonInReply(text []byte, log *slog.Logger) (string, error) {
	var reply struct {
		status.OkToStop
		Why string `json:"why"` // for a monitor
	}
	if err := json.Unmarshal(text, &reply); err != nil {
		return "", err
	}
	switch {
	case reply.OK:
		return "", nil
	case reply.Unavoidable:
		log.Warn("stopping although PGs will block until this OSD is back, because their pool needs every replica",
			"pgs", len(reply.Bad))
		return "", nil
	case len(reply.Bad) > 0:
		return fmt.Sprintf("pg %s: %s", reply.Bad[0].PG, reply.Bad[0].Why), nil
	}
	return cmp.Or(reply.Why, "the monitors do not know yet"), nil
}

// askAgain is how often a stopping daemon asks the monitors whether it is safe to exit.
const askAgain = time.Second

// awaitDispensable waits until reasonToStay returns "" or the timeout expires. It calls log with each new reason.
func awaitDispensable(ctx context.Context, timeout time.Duration, reasonToStay func(context.Context) (reason string), log func(reason string)) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	tick := time.NewTicker(askAgain)
	defer tick.Stop()
	for last := ""; ; {
		reason := reasonToStay(ctx)
		if reason == "" {
			return
		}
		if reason != last {
			log(reason)
			last = reason
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

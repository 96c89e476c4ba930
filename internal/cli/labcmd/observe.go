//go:build !windows

package labcmd

import (
	"cmp"
	"context"
	"os"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/clustercmd/relay"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/view"
	"zeph/internal/web/serve"
)

// relayTimeout limits the question to the relay, unless --timeout is shorter. The relay replies from a file, and other
// proxies reject the question at once, so only a proxy that hangs takes this long.
const relayTimeout = 10 * time.Second

// observe implements app.App.Observe. The faults come from the lab's directory, from the volume inside the Compose
// cluster, or from its relay. If none can be read, the command has only the monitors to go by.
func observe(a *app.App, hasTrouble bool) ([]view.Daemon, []view.Fault) {
	file, path, err := a.ReadCluster()
	if err != nil {
		return nil, nil
	}
	var faults []fault.Fault
	if l := lab.OfClusterFile(path); l != nil {
		faults, _ = l.Faults()
		if !hasTrouble && len(faults) == 0 {
			return nil, nil
		}
		return serve.LabDaemons(l, faults), serve.ViewOf(faults)
	}
	if dir := fault.Dir(os.Getenv(fault.DirEnv)); dir != "" {
		faults, _ = dir.List()
	} else if file.Proxy != "" {
		ctx, cancel := context.WithTimeout(context.Background(), min(cmp.Or(a.Timeout, relayTimeout), relayTimeout))
		defer cancel()
		faults, _ = relay.Faults(ctx, file.Proxy)
	}
	var mons []string
	for _, m := range file.Mons {
		mons = append(mons, m.Name)
	}
	return serve.PresumedDaemons(faults, mons), serve.ViewOf(faults)
}

// nameLabFaults names the faults of the lab in dir, which may be why it has not started, or has started only in part.
func nameLabFaults(a *app.App, dir string) {
	if l, err := lab.Open(dir); err == nil {
		faults, _ := l.Faults()
		a.NameFaults(serve.ViewOf(faults))
	}
}

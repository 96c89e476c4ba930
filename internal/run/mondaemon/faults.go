package mondaemon

import (
	"os"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/fault"
	"zeph/pkg/osdmap"
)

// faultsInterval is the longest time until a monitor learns of the start or the end of a fault.
const faultsInterval = time.Second

// watchFaults posts the events of the cluster's injected faults whenever they change, until ended is closed. Outside a
// lab and the Compose cluster, it returns at once.
func watchFaults(post func(core.Event), ended <-chan struct{}) {
	dir := fault.Dir(os.Getenv(fault.DirEnv))
	if dir == "" {
		return
	}
	ticker := time.NewTicker(faultsInterval)
	defer ticker.Stop()
	var posted []mon.FaultEvent
	for {
		select {
		case <-ended:
			return
		case <-ticker.C:
		}
		events, _ := dir.Events() // zeph chaos faults reports a list that is unreadable
		var now []mon.FaultEvent
		for _, e := range events {
			now = append(now, mon.FaultEvent{At: osdmap.UnixMilli(e.At.UnixMilli()), Text: e.Text})
		}
		if !slices.Equal(now, posted) {
			posted = now
			post(mon.FaultEvents{Events: now})
		}
	}
}

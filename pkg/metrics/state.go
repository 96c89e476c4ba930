package metrics

import (
	"encoding/json"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// State is the input from which metrics are derived: the replies of the monitors and the OSDs.
type State struct {
	Err  error         // why no monitor replied; if set, the other fields are nil
	Took time.Duration // time to collect all replies

	Version string // version of the binary that serves the metrics, such as v1.2.0

	Status *status.Status  // status
	Tree   *status.OSDTree // osd tree; no metric needs it, but the web UI does
	Use    *status.OSDDF   // osd df
	PGs    *status.PGList  // pg ls
	Space  *status.DF      // df
	Mons   *status.MonList // mon ls

	OSDs map[osdmap.OSDID]json.RawMessage // osd stats, for the OSDs that replied
}

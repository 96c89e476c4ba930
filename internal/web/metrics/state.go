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

	Status *status.Status  // reply to "status"
	Tree   *status.OSDTree // reply to "osd tree"; no metric needs it, but the web UI does
	Use    *status.OSDDF   // reply to "osd df"
	PGs    *status.PGList  // reply to "pg ls"
	Space  *status.DF      // reply to "df"
	Mons   *status.MonList // reply to "mon ls"

	OSDs map[osdmap.OSDID]json.RawMessage // replies to "osd stats", from the OSDs that responded
}

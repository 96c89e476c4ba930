package serve

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"zeph/pkg/status"
)

// publicChecks lists the health checks whose text never contains an object's name. Visitors get every other check, such
// as one from a newer monitor, without its text.
var publicChecks = strings.Fields(`
	MON_CLOCK_SKEW MON_DOWN MON_JOINING MON_NETSPLIT MON_OLD_STATE MON_SLOW_COMMIT MON_STRAY MON_TIMEOUT_MISMATCH
	MON_UNCONFIRMED OSDMAP_FLAGS
	OSD_BACKFILLFULL OSD_CLOCK_DRIFT OSD_CLOCK_SKEW OSD_DOWN OSD_FLAGS OSD_FULL OSD_HEARTBEAT OSD_HOST_MISMATCH
	OSD_KEPT_PGS OSD_NEARFULL OSD_ORPHANED_OBJECTS OSD_SILENT OSD_SLOW_COMMIT OSD_SLOW_PING_TIME_BACK OSD_SPLIT_BRAIN
	OSD_TOO_MANY_PGS OSD_TOO_MANY_REPAIRS OSD_UNREACHABLE OSD_WEIGHT_MISMATCH OSD_WRITEFULL
	PG_AVAILABILITY PG_BACKFILL_FULL PG_BACKFILL_MISMATCH PG_COPY_DAMAGED PG_DEGRADED PG_NOT_DEEP_SCRUBBED
	PG_NOT_SCRUBBED PG_NO_PLACE PG_RECOVERY_FULL PG_RECOVERY_STALLED PG_REPLICA_FAILED
	POOL_FULL POOL_NEAR_FULL POOL_NO_REDUNDANCY POOL_RESIZE_WAITS POOL_RESTORE_UNFINISHED POOL_SHARED_HOST
	POOL_TOO_FEW_PGS POOL_TOO_FEW_PLACES S3_CLOCK_SKEW SMALLER_PGP_NUM TOO_FEW_OSDS`)

// namelessSummaries holds the summaries that visitors get for the checks that name objects.
var namelessSummaries = map[string]string{
	"OBJECT_UNFOUND": "some objects are unfound",
	"PG_DAMAGED":     "some objects are corrupt or inconsistent",
	"SLOW_OPS":       "some operations are slow",
}

func isPrivate(c status.Check) bool { return !slices.Contains(publicChecks, c.Code) }

// publicHealth returns the health that visitors see.
func publicHealth(h status.Health) status.Health {
	const detail = "zeph health detail"
	h.Checks = slices.Clone(h.Checks)
	for i, c := range h.Checks {
		if !isPrivate(c) {
			continue
		}
		h.Checks[i] = status.Check{
			Code: c.Code, Severity: c.Severity, SinceMS: c.SinceMS, Seconds: c.Seconds, Count: c.Count, Muted: c.Muted,
			Summary:  cmp.Or(namelessSummaries[c.Code], "the health check "+c.Code+" has failed"),
			Detail:   []string{},
			Why:      "the details may name objects, so only the owner sees them",
			Next:     []string{detail, "follow the advice of " + detail},
			Remedies: []status.Remedy{{Step: 0, Kind: status.Inspect}},
			Commands: []status.Command{{Step: 0, Text: detail}},
		}
	}
	return h
}

// publicStatus returns the status that visitors see.
func publicStatus(s status.Status) status.Status {
	s.Health = publicHealth(s.Health)
	return s
}

// redacted returns a function that applies public to a reply in JSON.
func redacted[T any](public func(T) T) func([]byte) ([]byte, error) {
	return func(reply []byte) ([]byte, error) {
		var value T
		if err := json.Unmarshal(reply, &value); err != nil {
			return nil, err
		}
		return json.Marshal(public(value))
	}
}

// logLine is a line of the web UI's log.
type logLine struct {
	status.LogLine
	isPublic bool // visitors see it too
}

// fromCluster classifies a line of the cluster log. The monitors keep object names out of the channel "cluster", whereas
// the audit channel quotes commands and the reasons for rejecting requests.
func fromCluster(line status.LogLine) logLine { return logLine{line, line.Channel == "cluster"} }

// linesFor returns the lines that a role sees.
func linesFor(who role, lines []logLine) []status.LogLine {
	var seen []status.LogLine
	for _, l := range lines {
		switch {
		case who == owner:
			seen = append(seen, l.LogLine)
		case l.isPublic: // without its hashes, which would confirm a guess of a hidden line
			seen = append(seen, status.LogLine{
				Seq: l.Seq, TimeMS: l.TimeMS, Level: l.Level, Channel: l.Channel, Who: l.Who, Text: l.Text, Epoch: l.Epoch,
			})
		}
	}
	return seen
}

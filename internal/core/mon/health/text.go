package health

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Health messages are written for an operator in a hurry. The summary says what is affected and how. The first
// suggested step is a read-only command that runs exactly as printed; later steps may change something. A command at
// the end of a step follows a colon, so that it is easy to copy. Add it with run or advice.run, so that
// clients also get it as a value. Destructive commands omit --yes, so that running them only prints what they would do.

// maxDetails is the maximum number of detail lines per check.
const maxDetails = 10

// details holds a check's first detail lines and counts the rest.
type details struct {
	lines []string
	all   int
}

// next counts another detail line and reports whether there is room for it.
func (d *details) next() bool {
	d.all++
	return d.all <= maxDetails
}

func (d *details) add(format string, args ...any) {
	if d.next() {
		d.lines = append(d.lines, fmt.Sprintf(format, args...))
	}
}

// list returns the detail lines. If any were omitted, the last line says how many.
func (d *details) list() []string {
	if more := d.all - len(d.lines); more > 0 {
		return append(d.lines, fmt.Sprintf("and %d more", more))
	}
	return d.lines
}

// countOf returns the original length of a detail list, including any lines summarized as "and N more".
func countOf(list []string) int {
	n, more := len(list), 0
	if n > 0 {
		if _, err := fmt.Sscanf(list[n-1], "and %d more", &more); err == nil {
			return n - 1 + more
		}
	}
	return n
}

// aboutOSDs returns a sentence about some OSDs, such as "osd.1 is down" or "2 OSDs are down: osd.1, osd.2".
func aboutOSDs(ids []osdmap.OSDID, one, several string) string {
	if len(ids) == 1 {
		return ids[0].String() + " " + one
	}
	return fmt.Sprintf("%d OSDs %s: %s", len(ids), several, status.OSDNames(ids))
}

// aboutPGs returns a sentence about a number of PGs, such as "1 PG is degraded" or "2 PGs are degraded".
func aboutPGs(n int, one, several string) string {
	if n == 1 {
		return "1 PG " + one
	}
	return fmt.Sprintf("%d PGs %s", n, several)
}

// idList formats OSD ids as command arguments.
func idList(ids []osdmap.OSDID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = fmt.Sprint(int32(id))
	}
	return strings.Join(words, " ")
}

// durationText formats a duration using at most two units. Durations under ten seconds include tenths of a second.
func durationText(d time.Duration) string {
	if d < 10*time.Second {
		return units.TenthsText(d)
	}
	return units.SecondsText(int64(d / time.Second))
}

// withHost returns the name of an OSD with its host, if that is known.
func withHost(v *softstate.View, id osdmap.OSDID) string {
	if host := v.Tree.Name(id, "host"); host != "" {
		return fmt.Sprintf("%v (host %s)", id, host)
	}
	return id.String()
}

// shellWord quotes name for a shell if it contains special characters.
func shellWord(name string) string { return shell.Quote(name) }

// snapArguments returns the words that name a snapshot in a command.
func snapArguments(pool, snap string) string {
	if strings.HasPrefix(snap, "-") {
		return shell.Quote(pool) + " -- " + shell.Quote(snap)
	}
	return shell.Quote(pool) + " " + shell.Quote(snap)
}

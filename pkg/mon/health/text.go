package health

import (
	"fmt"
	"strings"
	"time"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// The texts of checks are for operators in a hurry. A summary names the thing and its state. The first advice is a command that
// looks at the problem, and that runs as it is printed. Later advice may change something. If it ends with a command, the command
// stands after a colon, so that it can be copied. A command that destroys something lacks --yes: it tells first what it does.

// maxDetails is the largest number of lines in the details of a check.
const maxDetails = 10

// details has the first lines of a check's details, and counts the others.
type details struct {
	lines []string
	all   int
}

// next counts one more line, and reports whether it should be added.
func (d *details) next() bool {
	d.all++
	return d.all <= maxDetails
}

func (d *details) add(format string, args ...any) {
	if d.next() {
		d.lines = append(d.lines, fmt.Sprintf(format, args...))
	}
}

// list returns the lines. The last one says how many are left out.
func (d *details) list() []string {
	if more := d.all - len(d.lines); more > 0 {
		return append(d.lines, fmt.Sprintf("and %d more", more))
	}
	return d.lines
}

// countOf returns the number of lines that a list had before details left some out.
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

// aboutPGs returns a sentence about a number of PGs, such as "1 PG lacks copies" or "2 PGs lack copies".
func aboutPGs(n int, one, several string) string {
	if n == 1 {
		return "1 PG " + one
	}
	return fmt.Sprintf("%d PGs %s", n, several)
}

// idList returns the ids of some OSDs as arguments of a command.
func idList(ids []osdmap.OSDID) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = fmt.Sprint(int32(id))
	}
	return strings.Join(words, " ")
}

// durationText formats a duration in at most two units. Below ten seconds it has tenths.
func durationText(d time.Duration) string {
	if d < 10*time.Second {
		return units.TenthsText(d)
	}
	return units.SecondsText(int64(d / time.Second))
}

// withHost returns the name of an OSD with its host, if that is known.
func withHost(v *soft.View, id osdmap.OSDID) string {
	if host := v.Tree.Name(id, "host"); host != "" {
		return fmt.Sprintf("%v (host %s)", id, host)
	}
	return id.String()
}

// shellWord returns a name as a shell takes it: in single quotes, if it has characters with a meaning there.
func shellWord(name string) string {
	isPlain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-+@%:,=", r)
	}
	if name != "" && strings.IndexFunc(name, func(r rune) bool { return !isPlain(r) }) < 0 {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
}

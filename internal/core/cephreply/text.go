package cephreply

import (
	"fmt"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// unmeasured is the placeholder for table cells for which Zeph has no value, so that later columns keep their
// positions.
const unmeasured = "-"

// sprintf returns a Reply.Text that formats its arguments.
func sprintf(format string, args ...any) func() string {
	return func() string { return fmt.Sprintf(format, args...) }
}

// lines returns a Reply.Text with one line per element.
func lines[T any](list []T, line func(T) string) func() string {
	return func() string { return strings.Join(each(list, line), "\n") }
}

// listed returns a Reply that is a JSON array or, in the plain format, one element per line.
func listed[T any](list []T) Reply {
	return Reply{JSON: list, Text: lines(list, func(element T) string { return fmt.Sprint(element) })}
}

// table formats rows as Ceph does. The headings are separated by "|"; a heading that ends in "<" makes its column
// left-aligned.
func table(headings string, rows [][]any) string {
	heads := strings.Split(headings, "|")
	cells := [][]string{each(heads, func(head string) string { return strings.TrimSuffix(head, "<") })}
	for _, row := range rows {
		cells = append(cells, each(row, func(cell any) string { return fmt.Sprint(cell) }))
	}
	widths := make([]int, len(heads))
	for _, row := range cells {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}
	for n, row := range cells {
		for i, cell := range row {
			if n == 0 || strings.HasSuffix(heads[i], "<") {
				row[i] = fmt.Sprintf("%-*s", widths[i], cell)
			} else {
				row[i] = fmt.Sprintf("%*s", widths[i], cell)
			}
		}
	}
	return lines(cells, func(row []string) string { return strings.TrimRight(strings.Join(row, "  "), " ") })()
}

// fixed formats a non-negative number with the given number of decimal places, which must be 1 to 6.
func fixed(d status.Decimal, places int) string {
	step := status.Unit
	for range places {
		step /= 10
	}
	d += step / 2
	return fmt.Sprintf("%d.%0*d", int64(d/status.Unit), places, int64(d%status.Unit/step))
}

// scaled repeatedly divides n by base until the result is less than base, and returns the digits and the matching unit
// prefix. Like Ceph, it shows a decimal place only for an inexact value below 10.
func scaled(n, base uint64) (digits, prefix string) {
	unit := uint64(1)
	for i := 0; n/unit >= base; i++ {
		unit, prefix = unit*base, "KMGTPE"[i:i+1]
	}
	if n%unit != 0 && n/unit < 10 {
		return fixed(status.Share(n, unit), 1), prefix
	}
	return fmt.Sprint((n + unit/2) / unit), prefix
}

// size formats a number of bytes, such as "1.5 GiB".
func size(n uint64) string {
	digits, prefix := scaled(n, 1024)
	if prefix == "" {
		return digits + " B"
	}
	return digits + " " + prefix + "iB"
}

// shortSize formats a number of bytes as one word, such as "1.5G".
func shortSize(n uint64) string { return oneWord(scaled(n, 1024)) }

// count formats a number of objects, such as "1.5k".
func count(n uint64) string { return oneWord(scaled(n, 1000)) }

func oneWord(digits, prefix string) string { return digits + strings.Replace(prefix, "K", "k", 1) }

// age formats a number of seconds, such as "3m". It uses the largest unit that gives a value of at least 2.
func age(seconds int64) string {
	for _, unit := range []struct {
		seconds int64
		name    string
	}{{24 * 3600, "d"}, {3600, "h"}, {60, "m"}} {
		if seconds >= 2*unit.seconds {
			return fmt.Sprint(seconds/unit.seconds, unit.name)
		}
	}
	return fmt.Sprint(seconds, "s")
}

// ctime formats a time as C's ctime does, in UTC.
func ctime(t osdmap.UnixMilli) string {
	var year, month, day int
	stamp := t.Timestamp()
	if n, _ := fmt.Sscanf(stamp, "%4d-%2d-%2d", &year, &month, &day); n < 3 {
		return ""
	}
	weekday := int(t/(24*3600*1000)) % 7 // January 1, 1970 was a Thursday
	return fmt.Sprintf("%.3s %.3s %2d %s %d", "ThuFriSatSunMonTueWed"[3*weekday:],
		"JanFebMarAprMayJunJulAugSepOctNovDec"[3*(month-1):], day, stamp[11:19], year)
}

// commas joins the elements of a list with commas.
func commas[T any](list []T) string {
	return strings.Join(each(list, func(element T) string { return fmt.Sprint(element) }), ",")
}

// osdSet formats OSDs as in "[2,0,1]".
func osdSet(osds []osdmap.OSDID) string {
	return "[" + commas(each(withHoles(osds), func(id osdmap.OSDID) string {
		if id == osdmap.NoOSD {
			return "NONE"
		}
		return fmt.Sprint(int32(id))
	})) + "]"
}

// withHoles returns an up or acting set in which each position without an OSD holds Ceph's placeholder value.
func withHoles(osds []osdmap.OSDID) []osdmap.OSDID {
	return each(osds, func(id osdmap.OSDID) osdmap.OSDID {
		if id < 0 {
			return osdmap.NoOSD
		}
		return id
	})
}

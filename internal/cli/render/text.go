package render

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Size formats a number of bytes, such as 1.0 MiB.
func Size(n uint64) string { return units.SizeText(n) }

// Plural formats a number with its noun: 1 PG, 2 PGs.
func Plural(n int, what string) string { return units.CountText(n, what) }

// FirstOf joins the first few strings and counts the rest.
func FirstOf(show int, texts []string) string {
	if more := len(texts) - show; more > 1 {
		return strings.Join(texts[:show], "; ") + fmt.Sprintf("; and %d more", more)
	}
	return strings.Join(texts, "; ")
}

// List joins names with commas, and escapes them. An empty list is "none".
func List(all []string) string {
	if len(all) == 0 {
		return "none"
	}
	return Plain(strings.Join(all, ","))
}

// Count formats a number with thousands separators.
func Count(n uint64) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// CountOf formats a number with thousands separators and the matching form of its noun: 1 batch, 1,024 batches.
func CountOf(n uint64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return Count(n) + " " + many
}

// Moment formats a timestamp in the local time zone, or returns "never" for 0.
func Moment(ms osdmap.UnixMilli) string {
	if ms == 0 {
		return "never"
	}
	return time.UnixMilli(int64(ms)).Format("2006-01-02 15:04:05")
}

// Object formats an object's name, preceded by its namespace if it has one. Both are quoted if necessary.
func Object(namespace, name string) string {
	if namespace == "" {
		return client.QuoteName(name)
	}
	return client.QuoteName(namespace) + "/" + client.QuoteName(name)
}

// OSDSet formats a set of OSDs as Ceph does. A dash stands for an empty slot.
func OSDSet(osds []osdmap.OSDID) string {
	var all []string
	for _, id := range osds {
		if id == osdmap.NoOSD || id < 0 {
			all = append(all, "-")
		} else {
			all = append(all, fmt.Sprint(int32(id)))
		}
	}
	return "[" + strings.Join(all, ",") + "]"
}

// Stamp formats a time for machine-readable output, in UTC with milliseconds. The zero time becomes "".
func Stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// Took formats an elapsed time with a precision that suits its magnitude.
func Took(d time.Duration) string {
	switch {
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%.1f ms", float64(d.Microseconds())/1000)
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 100*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return d.Round(time.Second).String()
}

// Rate formats the speed of a transfer, such as 1.0 MiB/s.
func Rate(bytes uint64, took time.Duration) string {
	return Size(uint64(float64(bytes)/max(took.Seconds(), 1e-6))) + "/s"
}

// Quoted quotes a word for a shell, if necessary.
func Quoted(word string) string { return shell.Quote(word) }

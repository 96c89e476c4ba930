package status

import (
	"fmt"
	"strings"

	"zeph/pkg/osdmap"
)

// The functions in this file format and parse values that several replies share.

// IDs returns the ids for JSON. The result is never nil.
func IDs(ids []osdmap.OSDID) []osdmap.OSDID {
	out := make([]osdmap.OSDID, 0, len(ids))
	for _, id := range ids {
		out = append(out, ID(id))
	}
	return out
}

// ID returns an OSD's id for JSON, where an empty position is -1 rather than the less readable 2147483647.
func ID(id osdmap.OSDID) osdmap.OSDID {
	if id == osdmap.NoOSD {
		return -1
	}
	return id
}

// List splits a comma-separated list. An empty string gives an empty list.
func List(list string) []string {
	if list == "" {
		return []string{}
	}
	return strings.Split(list, ",")
}

// HasState reports whether a state, such as active+clean, contains a word.
func HasState(state, word string) bool {
	for w := range strings.SplitSeq(state, "+") {
		if w == word {
			return true
		}
	}
	return false
}

// OSDNames formats a list of OSDs for display, naming the first eight and counting the rest.
func OSDNames(ids []osdmap.OSDID) string {
	var words []string
	for i, id := range ids {
		if i == 8 {
			return strings.Join(words, ", ") + fmt.Sprintf(" and %d more", len(ids)-i)
		}
		words = append(words, id.String())
	}
	return strings.Join(words, ", ")
}

// CopiesText returns a number of copies, such as "1 copy" or "2 copies".
func CopiesText(n uint64) string {
	if n == 1 {
		return "1 copy"
	}
	return fmt.Sprintf("%d copies", n)
}

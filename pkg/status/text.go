package status

import (
	"fmt"
	"strings"

	"zeph/pkg/osdmap"
)

// The functions in this file format and parse values that several replies share.

// IDs converts OSD ids for JSON output. The result is never nil.
func IDs(ids []osdmap.OSDID) []osdmap.OSDID {
	out := make([]osdmap.OSDID, 0, len(ids))
	for _, id := range ids {
		out = append(out, ID(id))
	}
	return out
}

// ID converts an OSD id for JSON output, mapping an empty position to -1 rather than the less readable 2147483647.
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

// HasState reports whether a compound PG state, such as active+clean, includes the given single state, such as clean.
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

// CopiesText formats a replica count, such as "1 copy" or "2 copies".
func CopiesText(n uint64) string {
	if n == 1 {
		return "1 copy"
	}
	return fmt.Sprintf("%d copies", n)
}

// WithChunks is the suffix that text output appends to a pool's object count. OSDs count each chunk of a striped object
// as an object, so the count can be higher than the number of names in a listing.
const WithChunks = " including chunks"

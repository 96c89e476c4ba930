package archive

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// The PAX comments that may precede a record start with these words. tar readers, including release 0.4, use only the
// last comment, and release 0.5 ignores the ones that it does not know.
const (
	echoFormat         = "zeph-names"
	numberedEchoFormat = "zeph-earlier" // only release 0.5 wrote it
	summaryFormat      = "zeph-nested"
	unsavedFormat      = "zeph-unsaved"
)

// seal returns a PAX comment that has words and their checksum.
func seal(format string, words []string) string {
	text := strings.Join(words, " ")
	return format + " " + Sum(xxhash.Sum64String(text)) + " " + text
}

// unseal returns the words of a comment without its format, or nil if it is corrupt.
func unseal(text string) []string {
	sum, text, _ := strings.Cut(text, " ")
	if sum != Sum(xxhash.Sum64String(text)) {
		return nil
	}
	return strings.Split(text, " ")
}

// echo repeats the names of earlier objects, so that a reader can name the ones whose own headers are corrupt.
type echo struct {
	first uint64   // the number of the object names[0]; only in an archive with stamps
	names []string // see echoName
}

func echoName(namespace, name string) string {
	return url.PathEscape(namespace) + "/" + url.PathEscape(name)
}

// parseNumberedEcho returns an empty echo if the text is corrupt.
func parseNumberedEcho(text string) echo {
	words := unseal(text)
	if words == nil {
		return echo{}
	}
	first, err := strconv.ParseUint(words[0], 10, 64)
	if err != nil {
		return echo{}
	}
	return echo{first, words[1:]}
}

// object returns the namespace and name of one of the echo's objects.
func (e echo) object(i int) (namespace, name string) {
	namespace, name, _ = strings.Cut(e.names[i], "/")
	namespace, _ = url.PathUnescape(namespace)
	name, _ = url.PathUnescape(name)
	return namespace, name
}

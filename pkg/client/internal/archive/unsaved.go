package archive

import (
	"errors"
	"fmt"
	"strconv"
)

// unsaved lists the objects that a backup could not read. It is a comment in the closing member, because older
// releases take a backup for corrupt if its archive has members of kindOmitted.
type unsaved struct {
	count int
	names []string // of the first ones; see echoName
	bytes int      // length of names
}

// maxUnsavedBytes keeps the closing member's headers below maxPAX.
const maxUnsavedBytes = 256 << 10

var errUnsaved = errors.New("the backup could not read it, so the archive does not have it")

// AddUnsaved is like Omit, but only Reader.Unsaved reports the object.
func (w *Writer) AddUnsaved(namespace, name string) {
	u := &w.unsaved
	u.count++
	if text := echoName(namespace, name); u.bytes+len(text) < maxUnsavedBytes {
		u.names, u.bytes = append(u.names, text), u.bytes+len(text)+1
	}
}

func (u *unsaved) comment() string {
	return seal(unsavedFormat, append([]string{strconv.Itoa(u.count)}, u.names...))
}

// parseUnsaved returns an empty list if the text is corrupt, which the closing record's checksum then reveals.
func parseUnsaved(text string) unsaved {
	words := unseal(text)
	if words == nil {
		return unsaved{}
	}
	count, _ := strconv.Atoi(words[0])
	return unsaved{count: count, names: words[1:]}
}

// Unsaved returns the objects that were passed to AddUnsaved. They are known once Next has reached the closing record.
func (r *Reader) Unsaved() (all []*Lost) {
	for i := range r.unsaved.names {
		namespace, name := echo{names: r.unsaved.names}.object(i)
		all = append(all, &Lost{namespace, name, errUnsaved})
	}
	if more := r.unsaved.count - len(all); more > 0 {
		all = append(all, &Lost{Err: fmt.Errorf("the backup could not read %d more objects", more)})
	}
	return all
}

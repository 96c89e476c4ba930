package archive

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// label ties a member to the members shortly before it. Nothing further away affects it, so a deduplicating store sees
// the same bytes in each archive of a pool, except near the objects that have changed. Releases 0.4 and 0.5 wrote no
// labels, so their members have the zero value.
type label struct {
	pool  uint64  // the same in all archives of a pool, and never 0
	run   uint64  // random in the first and last member of an archive, and 0 in the others
	links [3]link // to the previous member, the member's anchor, and that member's anchor
}

// link identifies an earlier member.
type link struct {
	tag      uint64 // see tagOf
	distance int64  // in bytes, from the start of that member's headers to the start of the linking member's
}

// place is where a member starts.
type place struct {
	tag    uint64
	offset int64
}

// tagOf returns the hash by which links identify a member. name is from echoName, or is an omap's path.
func tagOf(kind, name string) uint64 { return xxhash.Sum64String(kind + " " + name) }

// tag returns the tag of the member at a path. An omap's record has no name, and if all omaps had the same tag, a link
// that leads out of a nested archive would often find one of the outer archive's.
func (r *record) tag(path string) uint64 {
	if r.Kind == kindOmap {
		return tagOf(r.Kind, path)
	}
	return tagOf(r.Kind, echoName(r.Namespace, r.Name))
}

// origin is the place of every archive's first member, which a reader knows even if that member is lost.
var origin = place{tag: (&record{Kind: kindBegin}).tag("")}

func (l label) String() string {
	text := fmt.Appendf(nil, "%016x %x", l.pool, l.run)
	for _, to := range l.links {
		text = fmt.Appendf(text, " %x %x", to.tag, uint64(to.distance))
	}
	return string(text)
}

func parseLabel(text string) (l label, ok bool) {
	n, ok := parseHex(strings.Split(text, " "))
	if !ok || len(n) != 2+2*len(l.links) {
		return label{}, false
	}
	l.pool, l.run = n[0], n[1]
	for i := range l.links {
		l.links[i] = link{n[2+2*i], int64(n[3+2*i])}
	}
	return l, l.pool != 0
}

func parseHex(words []string) (numbers []uint64, ok bool) {
	for _, word := range words {
		n, err := strconv.ParseUint(word, 16, 64)
		if err != nil {
			return nil, false
		}
		numbers = append(numbers, n)
	}
	return numbers, true
}

// A member is distant once it is echoLag members back, which is at least 96 KiB, or once echoBytes of content have been
// written since its headers. The first member from which an object is distant repeats its name, and a member's anchor
// is the nearest distant member. Larger values would bridge longer gaps, but each change would reach more headers.
const (
	echoLag   = 64
	echoBytes = 512 << 10 // restic's smallest chunk
)

// labeler generates the labels and echoes of an archive's members.
type labeler struct {
	pool, run uint64
	previous  place
	anchors   [2]place // the nearest distant member, and its own anchor
	near      []nearMember
	// The length of all content so far. Headers do not count, because their length depends on their echo, so that one
	// changed echo could shift all later ones.
	content uint64
}

// nearMember is a member that is not distant yet.
type nearMember struct {
	place
	anchor  place
	content uint64 // labeler.content before this member
	name    string // from echoName; empty unless the member is an object
}

func newLabeler(info Info) labeler {
	return labeler{
		pool:     xxhash.Sum64String(info.Cluster+" "+info.Pool) | 1,
		run:      rand.Uint64() | 1,
		previous: origin,
		anchors:  [2]place{origin, origin},
	}
}

// next returns the label of a member that starts at offset and has size bytes of content, and the names to repeat.
func (l *labeler) next(path string, r *record, offset int64, size uint64) (out label, names []string) {
	for len(l.near) > 0 {
		oldest := l.near[0]
		isDistant := len(l.near) >= echoLag || l.content-oldest.content >= echoBytes
		if !isDistant && r.Kind != kindEnd {
			break
		}
		l.near, l.anchors = l.near[1:], [2]place{oldest.place, oldest.anchor}
		if oldest.name != "" {
			names = append(names, oldest.name)
		}
	}
	out.pool = l.pool
	if r.Kind == kindBegin || r.Kind == kindEnd {
		out.run = l.run
	}
	for i, to := range []place{l.previous, l.anchors[0], l.anchors[1]} {
		out.links[i] = link{to.tag, offset - to.offset}
	}
	m := nearMember{place: place{r.tag(path), offset}, anchor: l.anchors[0], content: l.content}
	if r.Kind == kindObject {
		m.name = echoName(r.Namespace, r.Name)
	}
	l.near, l.previous = append(l.near, m), m.place
	l.content += size
	return out, names
}

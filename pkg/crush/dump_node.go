package crush

import (
	"fmt"
	"slices"
	"strconv"

	"zeph/internal/text/mapfile"
)

// dumpReader records the first error and all warnings while reading a dump. After an error, reading continues with zero
// values, and the result is discarded at the end.
type dumpReader struct {
	err      error
	warnings []string
	seen     map[string]bool // deduplication keys of the warnings already reported; see warnOnce
}

func newDumpReader() *dumpReader { return &dumpReader{seen: make(map[string]bool)} }

func (r *dumpReader) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

// warnOnce adds a warning, using kind as a deduplication key: only the first warning with a given kind is kept.
func (r *dumpReader) warnOnce(kind, format string, args ...any) {
	if !r.seen[kind] {
		r.seen[kind] = true
		r.warn(format, args...)
	}
}

// node is a JSON value in a dump, together with its path from the root for use in messages.
type node struct {
	r     *dumpReader
	path  string
	kind  string // the path without list indices; used as the key for deduplicating warnings
	value mapfile.Value

	fields map[string]mapfile.Value // the fields of an object; nil for other values
}

func newNode(r *dumpReader, path, kind string, value mapfile.Value) node {
	fields, _ := value.Object()
	return node{r, path, kind, value, fields}
}

func (n node) fail(format string, args ...any) {
	if n.r.err == nil {
		n.r.err = n.value.Errorf("%s: %s", n.path, fmt.Sprintf(format, args...))
	}
}

func (n node) failExpected(what string) { n.fail("expected %s, got %v", what, n.value) }

func (n node) object() map[string]mapfile.Value {
	if n.fields == nil {
		n.failExpected("an object")
	}
	return n.fields
}

// warnUnknownKeys warns about keys that are not in the list of known ones.
func (n node) warnUnknownKeys(keys ...string) {
	for _, key := range sortedKeys(n.object()) {
		if !slices.Contains(keys, key) {
			n.r.warnOnce(n.kind+"."+key, "%s.%s: unknown key, ignored wherever it appears", n.path, key)
		}
	}
}

func sortedKeys(o map[string]mapfile.Value) []string {
	keys := make([]string, 0, len(o))
	for key := range o {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

func (n node) has(key string) bool { return !n.object()[key].IsNone() }

// at returns the value of a required key.
func (n node) at(key string) node {
	value, ok := n.object()[key]
	child := newNode(n.r, n.path+"."+key, n.kind+"."+key, value)
	switch {
	case !ok:
		child.value = n.value // so that the error points at the enclosing object
		child.fail("missing")
	case value.Twice():
		child.fail("appears twice, with different values")
	}
	return child
}

func (n node) list() []node {
	values, ok := n.value.List()
	if !ok {
		n.failExpected("an array")
	}
	nodes := make([]node, len(values))
	for i, v := range values {
		nodes[i] = n.element(strconv.Itoa(i), v)
	}
	return nodes
}

// element returns the node for one element of a collection. The element inherits the collection's kind, which is the
// key for deduplicating warnings, so a warning is reported once per collection rather than once per element.
func (n node) element(index string, value mapfile.Value) node {
	return newNode(n.r, n.path+"["+index+"]", n.kind, value)
}

func (n node) string() string {
	s, ok := n.value.Text()
	if !ok {
		n.failExpected("a string")
	}
	return s
}

// name returns the node as a string, which must be a valid name in Ceph.
func (n node) name() string {
	s := n.string()
	n.checkName(s)
	return s
}

func (n node) checkName(s string) {
	if !validName(s) {
		n.fail("name %q: expected letters, digits, '-', '_' and '.'", s)
	}
}

func (n node) int(least, most int64) int64 {
	i, ok := n.value.Int()
	if !ok || i < least || i > most {
		n.failExpected(fmt.Sprintf("a whole number from %d to %d", least, most))
		return 0
	}
	return i
}

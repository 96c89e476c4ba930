package cephreply

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Cluster supplies the cluster state from which replies are built.
type Cluster interface {
	// Query runs one of Zeph's read-only commands, and returns its reply as a value or as a json.RawMessage. The
	// arguments "to_pg" and "to_osd", which only Direct commands pass, select a recipient other than the monitors.
	Query(name string, args Args) (any, error)
	// Map returns the osdmap of an epoch, or the newest one for 0.
	Map(epoch osdmap.Epoch) (*osdmap.Map, error)
}

// Args holds a command's arguments by name. The elements of a list are separated by commas.
type Args = map[string]string

// Reply is the output of a command.
type Reply struct {
	JSON any           // nil if Ceph prints the text in every format
	Text func() string // renders the plain format, without a final newline; if nil, the plain format is indented JSON
	Err  *Error        // a failure that Ceph reports in addition to the output
}

// Error is a failure with the errno that Ceph reports for it.
type Error struct {
	Errno int
	Text  string
}

func (e *Error) Error() string { return e.Text }

// Linux errno values, which the ceph command uses as exit codes on every platform.
const (
	EPERM  = 1
	ENOENT = 2
	ENXIO  = 6
	EAGAIN = 11
	EACCES = 13
	EBUSY  = 16
	EEXIST = 17
	EINVAL = 22
)

// Errno returns the errno that Ceph would report for the equivalent of err.
func Errno(err error) int {
	var ours *Error
	var rejected *wire.Error
	switch {
	case errors.As(err, &ours):
		return ours.Errno
	case errors.Is(err, wire.NotFound), errors.Is(err, wire.NoPool):
		return ENOENT
	case errors.Is(err, wire.Exists):
		return EEXIST
	case errors.As(err, &rejected) && rejected.Code == wire.Denied && !rejected.Confirm:
		return EINVAL
	}
	return EPERM
}

// Run builds the reply to one of the Commands. The argument "format" says how the reply will be formatted.
func Run(c Cluster, prefix string, args Args) (Reply, error) {
	command := Commands[prefix]
	for name := range strings.FieldsSeq(command.Args) {
		if name, required := strings.CutSuffix(name, "!"); required && args[name] == "" {
			return Reply{}, &Error{EINVAL, fmt.Sprintf("%s: argument %q is missing", prefix, name)}
		}
	}
	q := &request{cluster: c, args: args}
	reply := command.build(q)
	if q.err != nil {
		return Reply{}, q.err
	}
	return reply, nil
}

// Format returns the output in one of Ceph's formats: json, json-pretty or plain.
func (r Reply) Format(format string) string {
	if r.Text != nil && (format == "plain" || r.JSON == nil) {
		return r.Text()
	}
	if r.JSON == nil {
		return ""
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if format != "json" {
		enc.SetIndent("", "    ")
	}
	if err := enc.Encode(r.JSON); err != nil {
		panic("cephreply: " + err.Error()) // a reply holds only numbers, strings, lists and objects
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// object is a JSON object.
type object = map[string]any

// request is one run of a command. It records the first error, after which queries return zero values, so that a reply
// can be built without checking each step.
type request struct {
	cluster Cluster
	args    Args
	err     error
}

// fail records an error, and returns the empty reply.
func (q *request) fail(errno int, format string, args ...any) Reply {
	if q.err == nil {
		q.err = &Error{errno, fmt.Sprintf(format, args...)}
	}
	return Reply{}
}

// ask runs one of Zeph's commands. The result is never nil.
func ask[T any](q *request, name string, args Args) *T {
	value := new(T)
	if q.err != nil {
		return value
	}
	var reply any
	if reply, q.err = q.cluster.Query(name, args); q.err != nil {
		return value
	}
	switch reply := reply.(type) {
	case *T:
		return reply
	case T:
		return &reply
	}
	if err := json.Unmarshal(reply.(json.RawMessage), value); err != nil {
		q.err = fmt.Errorf("%s: unexpected reply; the cluster may be running a different version: %w", name, err)
	}
	return value
}

// askIfAble is like ask, but returns the zero value if the client's caps do not permit the command.
func askIfAble[T any](q *request, name string) *T {
	hadFailed := q.err != nil
	value := ask[T](q, name, nil)
	if !hadFailed && errors.Is(q.err, wire.NoAccess) {
		q.err = nil
	}
	return value
}

// osdmap returns the map that the argument "epoch" selects, or nil after an error.
func (q *request) osdmap() (m *osdmap.Map) {
	epoch := q.number("epoch", 0)
	if q.err == nil {
		m, q.err = q.cluster.Map(osdmap.Epoch(epoch))
	}
	return m
}

// decode parses JSON that Zeph wrote in Ceph's format. It decodes numbers as json.Number to preserve their exact text.
func decode[T any](text []byte) (value T) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	if err := dec.Decode(&value); err != nil {
		panic("cephreply: " + err.Error())
	}
	return value
}

func (q *request) number(name string, otherwise uint64) uint64 {
	if q.args[name] == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(q.args[name], 10, 31)
	if err != nil {
		q.fail(EINVAL, "%s %q: expected a whole number", name, q.args[name])
	}
	return n
}

// list returns the elements of a list argument. If choices is not empty, each element must be one of its words.
func (q *request) list(name, choices string) []string {
	words := strings.FieldsFunc(q.args[name], func(r rune) bool { return r == ',' })
	for _, word := range words {
		if choices != "" && !slices.Contains(strings.Fields(choices), word) {
			q.fail(EINVAL, "%s %q: expected one of %s", name, word, strings.ReplaceAll(choices, " ", ", "))
		}
	}
	return words
}

// choice returns an argument that must be one of the choices, or "" if it is absent.
func (q *request) choice(name, choices string) string {
	if len(q.list(name, choices)) > 1 {
		q.fail(EINVAL, "%s %q: expected a single value", name, q.args[name])
	}
	return q.args[name]
}

// isSet reports whether a boolean argument is set. Ceph passes such an argument either as true or false, or as a
// keyword such as "detail".
func (q *request) isSet(name, word string) bool {
	value := q.choice(name, word+" true false")
	return value != "" && value != "false"
}

// osdID parses an OSD written as 3 or osd.3.
func (q *request) osdID(word string) osdmap.OSDID {
	n, err := strconv.ParseUint(strings.TrimPrefix(word, "osd."), 10, 31)
	if err != nil {
		q.fail(EINVAL, "osd %q: expected an id such as 3 or osd.3", word)
	}
	return osdmap.OSDID(n)
}

// osdIDs returns the OSDs in a list argument. Unlike in Ceph, a CRUSH bucket may stand for its OSDs.
func (q *request) osdIDs(name string) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, word := range q.list(name, "") {
		isBucket := func(_ int32, bucket string) bool { return bucket == word }
		var nodes []node
		if strings.Trim(strings.TrimPrefix(word, "osd."), "0123456789") != "" {
			nodes = q.hierarchy().walk(isBucket)
		}
		if len(nodes) == 0 {
			ids = append(ids, q.osdID(word))
		}
		for _, id := range osdsIn(nodes) {
			ids = append(ids, osdmap.OSDID(id))
		}
	}
	return ids
}

func (q *request) noOSD(errno int, id osdmap.OSDID) Reply {
	return q.fail(errno, "%v does not exist; to list the OSDs: zeph osd ls", id)
}

// each converts the elements of a list. The result is never nil, so that it encodes as a JSON list.
func each[T, U any](list []T, convert func(T) U) []U {
	converted := make([]U, len(list))
	for i, element := range list {
		converted[i] = convert(element)
	}
	return converted
}

// only returns the elements of a list that match, as a new list that is never nil.
func only[T any](list []T, matches func(T) bool) []T {
	return slices.DeleteFunc(append([]T{}, list...), func(element T) bool { return !matches(element) })
}

package osdlab

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/sim/history"
)

// program is one incarnation of a student's program. It is a process, except in tests.
type program interface {
	react(*event) reaction
	stop()
}

// reaction is what a program did with an event.
type reaction struct {
	effects []*effect
	debug   []string
	bytes   int // of input and output
	failure *Failure
}

// changes is one transaction of the store, or the store's whole content.
type changes map[string]json.RawMessage

// event is the input of a program. protocol.md describes the kinds, each of which uses only some of the fields.
type event struct {
	kind string
	osd  int   // the recipient
	now  int64 // in milliseconds

	disk      changes
	intervals []interval // the last one is the current epoch
	minSize   int
	id        int64
	op        *history.Operation // for a peek, only Object
	from      int
	message   json.RawMessage
}

// encode returns the event as a line of JSON.
func (e *event) encode() []byte {
	line := fmt.Appendf(nil, `{"event":%q,"now":%d,`, e.kind, e.now)
	switch e.kind {
	case "start":
		disk, _ := json.Marshal(e.disk) // it holds only validated JSON
		line = fmt.Appendf(line, `"osd":%d,"disk":%s`, e.osd, disk)
	case "map":
		n := len(e.intervals)
		acting, _ := json.Marshal(e.intervals[n-1].Acting)
		past, _ := json.Marshal(e.intervals[:n-1])
		line = fmt.Appendf(line, `"epoch":%d,"acting":%s,"min_size":%d,"past":%s`, n, acting, e.minSize, past)
	case "request":
		line = fmt.Appendf(line, `"client":%q,"id":%d,"op":%q,"object":%q,"value":%q`, e.op.Client, e.id, e.op.Kind, e.op.Object, e.op.Value)
	case "message":
		line = fmt.Appendf(line, `"from":%d,"message":%s`, e.from, e.message)
	case "peek":
		line = fmt.Appendf(line, `"object":%q`, e.op.Object)
	default:
		line = fmt.Appendf(line, `"id":%d`, e.id)
	}
	return append(line, "}\n"...)
}

// String describes the event, as in "while handling ...".
func (e *event) String() string {
	switch e.kind {
	case "start":
		return "the start event"
	case "map":
		return fmt.Sprint("the map of epoch ", len(e.intervals))
	case "request":
		return fmt.Sprintf("%s's request #%d %s", e.op.Client, e.id, describe(e.op))
	case "message":
		return fmt.Sprintf("%s's message %q", nodeNames[e.from], shorten(describeMessage(e.message), 40))
	case "peek":
		return "a peek at " + e.op.Object
	case "timer":
		return "a timer"
	}
	return "a completed sync"
}

// brokeProtocol explains what is wrong with a line that a program wrote for the event.
func (e *event) brokeProtocol(line string, err error) *Failure {
	return &Failure{Why: fmt.Sprintf("While handling %v, %s wrote %s: %v.", e, nodeNames[e.osd], shorten(line, 200), err), Try: "See protocol.md."}
}

// effect is one line of a process's output.
type effect struct {
	Effect  string
	To      int
	Message json.RawMessage
	Client  string
	ID      int64
	Value   *string
	Set     changes
	MS      int64

	line string // as the program wrote it
}

// effectKeys lists the keys of each effect, besides "effect". All are required, except for the value of a reply.
var effectKeys = map[string][]string{
	"send": {"to", "message"}, "reply": {"client", "id", "value"}, "timer": {"id", "ms"},
	"store": {"set"}, "sync": {"id"}, "show": {"value"}, "done": {},
}

// parseEffect parses a line of output.
func parseEffect(line []byte) (*effect, error) {
	if text := string(line); text == `{"effect":"done"}` || text == `{"effect": "done"}` { // the most frequent line by far
		return &effect{Effect: "done", line: text}, nil
	}
	var keys map[string]json.RawMessage
	if json.Unmarshal(line, &keys) != nil || keys["effect"] == nil {
		return nil, errors.New(`expected a JSON object with the key "effect"; debug output belongs on standard error`)
	}
	e := &effect{line: string(line)}
	if err := e.parseKey("effect", keys["effect"]); err != nil {
		return nil, err
	}
	want, ok := effectKeys[e.Effect]
	if !ok {
		return nil, fmt.Errorf("unknown effect %q; expected one of %s", e.Effect, strings.Join(slices.Sorted(maps.Keys(effectKeys)), ", "))
	}
	delete(keys, "effect")
	var missing error
	for _, key := range want {
		if value := keys[key]; value != nil && string(value) != "null" {
			if err := e.parseKey(key, value); err != nil {
				return nil, err
			}
		} else if missing == nil && (e.Effect != "reply" || key != "value") {
			missing = fmt.Errorf("the effect %s needs the key %q", e.Effect, key)
		}
		delete(keys, key)
	}
	if len(keys) > 0 {
		return nil, fmt.Errorf("the effect %s has no key %q", e.Effect, slices.Min(slices.Collect(maps.Keys(keys))))
	}
	if missing != nil {
		return nil, missing
	}
	return e, nil
}

// parseKey sets the field for a key. It does not decode a message, which can be long.
func (e *effect) parseKey(key string, value json.RawMessage) error {
	var field any
	switch key {
	case "message":
		// A carriage return is white space in JSON, but ends the line for some recipients.
		e.Message = bytes.ReplaceAll(value, []byte("\r"), nil)
		return nil
	case "effect":
		field = &e.Effect
	case "to":
		field = &e.To
	case "client":
		field = &e.Client
	case "id":
		field = &e.ID
	case "value":
		field = &e.Value
	case "set":
		field = &e.Set
	case "ms":
		field = &e.MS
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(value, field)); ok {
		return fmt.Errorf("%q cannot be a JSON %s", key, wrong.Value)
	}
	return nil
}

package osdlab

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osd"
	"zeph/pkg/sim"
)

// slowSync is how long a sync takes on a slow disk.
const slowSync = 120 * ms

// startEvent describes the first event of a process.
const startEvent = "the start event"

// changes is one transaction of the store, or the store's whole content.
type changes map[string]json.RawMessage

// host is the machine of one OSD: Zeph's OSD core, the student's process, and its store.
type host struct {
	run  *run
	id   int
	name string
	rand *core.Rand
	node *sim.Node
	core *osd.Core

	process    *process // nil until the OSD has booted
	epoch      int      // the newest epoch that the process has been given
	staleUntil time.Duration
	isolations int    // number of partitions that isolate this OSD
	struck     bool   // whether it has ever crashed or been isolated
	shown      string // the value of the latest "show" effect

	durable   changes
	unsynced  []changes
	stores    int // number of transactions so far; the last ones are those in unsynced
	syncTime  time.Duration
	slowUntil time.Duration
	lastSync  time.Duration // when the newest sync completes
}

// event is the input of a process. The key "event" names its kind.
type event map[string]any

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
}

// effectKeys lists the keys of each effect, besides "effect". All are required, except for the value of a reply.
var effectKeys = map[string][]string{
	"send": {"to", "message"}, "reply": {"client", "id", "value"}, "timer": {"id", "ms"},
	"store": {"set"}, "sync": {"id"}, "show": {"value"}, "done": {},
}

// parseEffect parses a line of output.
func parseEffect(line []byte) (*effect, error) {
	var keys map[string]json.RawMessage
	if json.Unmarshal(line, &keys) != nil || keys["effect"] == nil {
		return nil, errors.New(`expected a JSON object with the key "effect"; debug output belongs on standard error`)
	}
	e := new(effect)
	if wrong := new(json.UnmarshalTypeError); errors.As(json.Unmarshal(line, e), &wrong) {
		return nil, fmt.Errorf("%q cannot be a JSON %s", strings.ToLower(wrong.Field), wrong.Value)
	}
	want, ok := effectKeys[e.Effect]
	if !ok {
		return nil, fmt.Errorf("unknown effect %q; expected one of %s", e.Effect, strings.Join(slices.Sorted(maps.Keys(effectKeys)), ", "))
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if key != "effect" && !slices.Contains(want, key) {
			return nil, fmt.Errorf("the effect %s has no key %q", e.Effect, key)
		}
	}
	for _, key := range want {
		if (keys[key] == nil || string(keys[key]) == "null") && (e.Effect != "reply" || key != "value") {
			return nil, fmt.Errorf("the effect %s needs the key %q", e.Effect, key)
		}
	}
	return e, nil
}

// followMap passes on the newest epoch that the OSD core knows, and starts the process if necessary. A process starts
// only after its OSD has booted, which the monitors allow only after marking the previous incarnation down. It
// therefore never sees an epoch in which an earlier process of this OSD was acting.
func (h *host) followMap() {
	r := h.run
	if h.epoch == len(r.intervals) || !h.node.Up() || h.process == nil && !h.core.IsUp() || r.now() < h.staleUntil || r.isOver() {
		return
	}
	epoch := h.epoch
	for epoch < len(r.intervals) && r.intervals[epoch].first <= h.core.Epoch() {
		epoch++
	}
	if epoch == h.epoch {
		return
	}
	if h.process == nil {
		if h.process, r.err = startProcess(r.Command()); r.err != nil {
			return
		}
		r.note(minor, "starts", h.name)
		h.handle(startEvent, event{"event": "start", "osd": h.id, "disk": h.durable})
	}
	h.epoch = epoch
	w := mapChange
	if epoch == 1 {
		w = minor // every run starts with it
	}
	r.note(w, fmt.Sprint("gets the map of epoch ", epoch), h.name)
	h.handle(fmt.Sprint("the map of epoch ", epoch), event{
		"event": "map", "epoch": epoch, "acting": r.intervals[epoch-1].Acting, "min_size": r.minSize, "past": r.intervals[:epoch-1],
	})
}

// handle gives an event to the process and executes its effects. during describes the event, for failures.
func (h *host) handle(during string, ev event) {
	r, p := h.run, h.process
	if r.isOver() {
		return
	}
	ev["now"] = r.now().Milliseconds()
	input, _ := json.Marshal(ev) // events hold only plain values and validated JSON
	p.write(input)
	effects, output, failure := h.readEffects(during, ev["event"] == "peek")
	debug, err := p.readDebug()
	if err != nil {
		failure = p.explainRead(err, h.name, during)
	}
	if failure != nil && p.cmd.ProcessState != nil { // it has exited, probably with a stack trace
		failure.Output, debug = stackTrace(debug), nil
	}
	for _, text := range debug {
		r.traffic += len(text) + 100 // about the size of a Line
		r.note(printed, "prints: "+text, h.name)
	}
	r.exchanges = append(r.exchanges, exchange{h.name, during, r.now(), output})
	r.traffic += len(input)
	switch {
	case failure != nil:
		r.fail(failure)
	case len(r.exchanges) > mostEvents || r.traffic > mostTraffic:
		r.fail(&Failure{
			Why: fmt.Sprintf("The OSDs flooded the simulator: after %s they had caused %d events and %d MiB of traffic and debug output.",
				seconds(r.now()), len(r.exchanges), r.traffic>>20),
			Try:    "Look for messages that answer each other forever, timers that multiply, and resends that never stop.",
			costly: true,
		})
	}
	for i, e := range effects {
		// An effect may trigger a crash of this very process, which then never gets to its later effects.
		if r.isOver() || h.process != p {
			return
		}
		if err := h.execute(e); err != nil {
			r.fail(h.brokeProtocol(during, output[i], err))
		}
	}
}

// readEffects reads the effects of an event, and also returns them as text.
func (h *host) readEffects(during string, isPeek bool) (effects []*effect, output []string, _ *Failure) {
	for {
		line, err := h.process.read(h.run.ctx)
		if h.run.ctx.Err() != nil {
			return nil, nil, nil
		}
		if err != nil {
			return nil, output, h.process.explainRead(err, h.name, during)
		}
		if line = bytes.TrimSpace(line); len(line) == 0 {
			line = []byte("(an empty line)")
		}
		h.run.traffic += len(line)
		e, err := parseEffect(line)
		switch {
		case err != nil:
		case e.Effect == "done" && h.process.lines.Buffered() > 0:
			err = errors.New("more output follows it, but it must be the last effect of an event")
		case e.Effect == "done" && isPeek && len(effects) != 1, e.Effect != "done" && isPeek != (e.Effect == "show"):
			err = errors.New("a peek event must have exactly one effect, show, which no other event may have")
		case e.Effect == "done":
			return effects, output, nil
		case len(effects) == mostEffects || h.run.traffic > 2*mostTraffic:
			return nil, output, &Failure{
				Why: fmt.Sprintf("%s flooded its output: it wrote %d effects while handling %s, and was still not done.", h.name, len(effects), during),
				Try: "Look for an endless loop. The last effect was " + shorten(string(line), 200), costly: true,
			}
		}
		if err != nil {
			return nil, output, h.brokeProtocol(during, string(line), err)
		}
		effects, output = append(effects, e), append(output, string(line))
	}
}

func (h *host) brokeProtocol(during, line string, err error) *Failure {
	return &Failure{Why: fmt.Sprintf("While handling %s, %s wrote %s: %v.", during, h.name, shorten(line, 200), err), Try: "See protocol.md."}
}

// stackTrace shortens a crashed program's last output. It keeps both ends, because Python puts the cause last and Go
// puts it first.
func stackTrace(lines []string) []string {
	const keep = 10
	if len(lines) > 2*keep {
		lines = slices.Concat(lines[:keep], []string{"…"}, lines[len(lines)-keep:])
	}
	for i := range lines {
		lines[i] = shorten(lines[i], 300)
	}
	return lines
}

// execute executes an effect. An error means that the program broke the protocol.
func (h *host) execute(e *effect) error {
	r := h.run
	switch e.Effect {
	case "send":
		if e.To < 0 || e.To >= len(r.hosts) {
			return fmt.Errorf("there is no osd.%d", e.To)
		}
		to, label := r.hosts[e.To], describeMessage(e.Message)
		r.send(packet{from: h.name, to: to.name, text: label, weight: message, arrive: func() {
			to.handle(fmt.Sprintf("%s's message %q", h.name, shorten(label, 40)), event{"event": "message", "from": h.id, "message": e.Message})
		}})
	case "reply":
		c := r.clientNamed(e.Client)
		if c == nil || e.ID < 1 || e.ID > int64(len(c.requests)) {
			return fmt.Errorf("%q has not sent a request with the id %d", e.Client, e.ID)
		}
		return c.replied(h, c.requests[e.ID-1], e.Value)
	case "timer":
		if e.MS < 1 || e.MS > time.Hour.Milliseconds() {
			return errors.New("a timer must be between 1 ms and an hour")
		}
		h.after(time.Duration(e.MS)*ms, func() { h.handle("a timer", event{"event": "timer", "id": e.ID}) })
	case "store":
		h.unsynced = append(h.unsynced, e.Set)
		h.stores++
		r.note(minor, "stores "+strings.Join(slices.Sorted(maps.Keys(e.Set)), ", "), h.name)
	case "sync":
		upTo := h.stores
		takes := h.syncTime
		if r.now() < h.slowUntil {
			takes = slowSync
		}
		h.lastSync = max(h.lastSync, r.now()+takes)
		h.after(h.lastSync-r.now(), func() {
			if n := len(h.unsynced) - (h.stores - upTo); n > 0 {
				h.persist(n)
				r.note(minor, "has synced", h.name)
			}
			h.handle("a completed sync", event{"event": "synced", "id": e.ID})
		})
	case "show":
		h.shown = *e.Value
	}
	return nil
}

// after calls do later, unless the process has crashed by then.
func (h *host) after(d time.Duration, do func()) {
	p := h.process
	h.run.w.After(d, func() {
		if h.process == p {
			do()
		}
	})
}

// persist makes the oldest n unsynced transactions durable.
func (h *host) persist(n int) {
	for _, txn := range h.unsynced[:n] {
		maps.Copy(h.durable, txn)
	}
	maps.DeleteFunc(h.durable, func(_ string, value json.RawMessage) bool { return string(value) == "null" })
	h.unsynced = h.unsynced[n:]
}

func (h *host) stopProcess() {
	if h.process != nil {
		h.process.stop()
	}
	h.process, h.epoch = nil, 0
}

// describeMessage returns the label of a student's message in diagrams: its "type", and then its other keys in order.
func describeMessage(message json.RawMessage) string {
	var compact bytes.Buffer
	_ = json.Compact(&compact, message) // it was parsed before
	if message[0] != '{' {
		return compact.String()
	}
	words := []string{""}
	d := json.NewDecoder(&compact)
	_, _ = d.Token()
	for d.More() {
		var value json.RawMessage
		key, _ := d.Token()
		if d.Decode(&value) != nil {
			break
		}
		if text := strings.ReplaceAll(string(value), `"`, ""); key == "type" {
			words[0] = text
		} else {
			words = append(words, fmt.Sprintf("%s=%s", key, text))
		}
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

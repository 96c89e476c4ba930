package pg

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// fillWatch builds the request for the commands watch, unwatch, notify and watchers. It returns false for any other.
func (op *clientOp) fillWatch(name string, target wire.Target, args []string) bool {
	switch name {
	case "notify":
		op.watch = &wire.Notify{Target: target, Timeout: 10_000}
	case "watchers":
		op.watch = &wire.Watchers{Target: target}
	case "watch", "unwatch":
		w := &wire.Watch{Target: target, Cookie: 1, Start: true, Close: name == "unwatch"}
		op.watch, op.bulk = w, nil
		for _, arg := range args[1:] {
			switch key, value, _ := strings.Cut(arg, "="); key {
			case "seen":
				w.Start = false
				fmt.Sscanf(value, "%d'%d", &w.Version.Epoch, &w.Version.Seq)
			case "ack":
				fmt.Sscanf(value, "%d.%d", &w.Ack.GID, &w.Ack.Request)
			case "reply":
				op.bulk = []byte(value)
			}
		}
	default:
		return false
	}
	return true
}

// watchType returns the message type of a request that fillWatch has built.
func watchType(body any) wire.Type {
	switch body.(type) {
	case *wire.Watch:
		return wire.TypeWatch
	case *wire.Notify:
		return wire.TypeNotify
	}
	return wire.TypeWatchers
}

// watchReply describes the reply to a request that fillWatch has built.
func watchReply(body any, bulk []byte) string {
	switch b := body.(type) {
	case *wire.WatchReply:
		if b.Notify == (wire.Asker{}) {
			return fmt.Sprintf("version %v", b.Version)
		}
		return fmt.Sprintf("version %v, notify %d.%d %q from %s", b.Version, b.Notify.GID, b.Notify.Request, bulk, b.From)
	case *wire.NotifyReply:
		if b.Waits != "" {
			return fmt.Sprintf("timed out waiting %s %v", b.Waits, watcherNames(b.Watchers))
		}
		return fmt.Sprintf("done %v", watcherNames(b.Watchers))
	}
	return fmt.Sprint(watcherNames(body.(*wire.WatchersReply).Watchers))
}

func watcherNames(all []wire.Watcher) (names []string) {
	for _, w := range all {
		switch {
		case w.Lapsed:
			w.Client += ":lapsed"
		case w.Late:
			w.Client += ":late"
		case len(w.Reply) > 0:
			w.Client += ":" + string(w.Reply)
		}
		names = append(names, w.Client)
	}
	return names
}

// watchProbe sends requests straight to the primary of a clean PG.
type watchProbe struct {
	*world
	lastID uint64
}

func newWatchProbe(t *testing.T) *watchProbe {
	w := &world{t: t}
	w.do("cluster 3")
	w.do("until clean")
	return &watchProbe{world: w}
}

// request returns the error with which the primary has refused a request, or "".
func (p *watchProbe) request(body any, bulk int) string {
	p.lastID++
	pg := p.osds[0].pg
	effects := pg.Step(p.time(p.osds[0]), core.Received{
		From: core.Peer{Entity: clientEntity("c"), GID: 7}, Epoch: pg.Epoch(), Request: core.Request(p.lastID), ID: p.lastID,
		Body: body, Bulk: make([]byte, bulk),
	})
	if i := slices.IndexFunc(effects, func(e core.Effect) bool { _, ok := e.(core.Fail); return ok }); i >= 0 {
		return effects[i].(core.Fail).Err.Error()
	}
	return ""
}

func numberedObject(n int) wire.Target { return wire.Target{PG: wire.PG(thePG), Object: fmt.Sprint(n)} }

// TestSlowWatchersLeaveRoom piles up notifies that no watcher acknowledges, on one object after another.
func TestSlowWatchersLeaveRoom(t *testing.T) {
	p := newWatchProbe(t)
	for object := range 3 {
		on := numberedObject(object)
		for range wire.MaxWatchers {
			if refusal := p.request(&wire.Watch{Target: on, Cookie: p.lastID + 1}, 0); refusal != "" {
				t.Fatal(refusal)
			}
		}
		load := p.osds[0].pg.cfg.Watches
		before := load.resultBytes
		for range 200 { // those without room wait in line, because retries after busy can starve
			if refusal := p.request(&wire.Notify{Target: on}, 0); refusal != "" {
				t.Fatal(refusal)
			}
		}
		if load.resultBytes == before || load.resultBytes > maxResultBytes {
			t.Fatalf("object %d: the reserved bytes went from %d to %d", object, before, load.resultBytes)
		}
	}
}

// TestWatchLimits exceeds each watch and notify limit, and checks that an interval change releases everything that was
// charged against the limits.
func TestWatchLimits(t *testing.T) {
	w := newWatchProbe(t)
	pg, send, on := w.osds[0].pg, w.request, numberedObject
	want := func(got, text string) {
		t.Helper()
		if !strings.Contains(got, text) || text == "" && got != "" {
			t.Fatalf("request %d: got %q, want %q", w.lastID, got, text)
		}
	}
	for i := range wire.MaxOSDWatchers {
		want(send(&wire.Watch{Target: on(i / wire.MaxWatchers), Cookie: w.lastID + 1}, 0), "")
		if i == 0 { // with a single watcher, the payloads reach their limit before the results do
			for range maxNotifyBytes / (wire.MaxNotifyPayload + notifyOverhead) {
				want(send(&wire.Notify{Target: on(0)}, wire.MaxNotifyPayload), "")
			}
			want(send(&wire.Notify{Target: on(0)}, wire.MaxNotifyPayload), "busy: osd.0 has 16 MiB of notifies")
		}
	}
	want(send(&wire.Watch{Target: on(0), Cookie: w.lastID + 1}, 0), "the object already has 100 watchers")
	want(send(&wire.Watch{Target: on(-1), Cookie: w.lastID + 1}, 0), "osd.0 already has 10000 watchers")
	want(send(&wire.Watch{Target: on(0), Cookie: 1}, wire.MaxNotifyReply+1), "the limit is 4096")
	want(send(&wire.Notify{Target: on(0)}, wire.MaxNotifyPayload+1), "the limit is 65536")
	want(send(&wire.Notify{Target: on(1)}, 0), "") // it waits for room
	if w.do("map down 2"); *pg.cfg.Watches != (WatchLoad{}) {
		t.Errorf("after an interval change: %+v", *pg.cfg.Watches)
	}
}

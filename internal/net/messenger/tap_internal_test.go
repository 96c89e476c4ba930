package messenger

import (
	"testing"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestTap checks that a tap (a message capture) buffers messages only while a client is reading it, counts the messages
// that the client missed, and annotates each reply with the subject of its request.
func TestTap(t *testing.T) {
	tap := &Tap{}
	at := time.Now()
	see := func(after time.Duration, typ wire.Type, request uint64, flags wire.Flags, s wire.Subject) {
		d := logReceived
		if flags&wire.Reply != 0 {
			d = logSent
		}
		tap.add(&seen{at: at.Add(after), dir: d, header: wire.Header{Type: typ, Request: request, Flags: flags}, subject: s})
	}
	cat := wire.Subject{PG: wire.PG{Pool: 1, Seed: 3}, HasPG: true, Object: "cat.jpg"}
	if see(0, wire.TypeWrite, 1, 0, cat); tap.kept != nil {
		t.Error("messages are kept without a client")
	}
	from := tap.Read(0, &TapFilter{}).Next
	see(0, wire.TypePing, 2, 0, wire.Subject{})
	see(0, wire.TypeCommand, 3, 0, wire.Subject{Command: TapCommand})
	see(0, wire.TypeCommand, 3, wire.Reply, wire.Subject{})
	see(0, wire.TypeWrite, 4, 0, cat)
	see(3*time.Millisecond, wire.TypeWrite, 4, wire.Reply|wire.Failed, wire.Subject{Code: wire.Full})
	for _, c := range []struct {
		filter TapFilter
		want   int
	}{
		{TapFilter{}, 3}, // excludes the command that reads the tap
		{TapFilter{Types: []wire.Type{wire.TypeWrite}}, 2},
		{TapFilter{HasPG: true, PG: osdmap.PGID(cat.PG)}, 2},
		{TapFilter{Pool: 1}, 2},
		{TapFilter{Object: "cat.jpg"}, 2},
	} {
		got := tap.Read(from, &c.filter)
		if len(got.Messages) != c.want || got.Lost != 0 {
			t.Fatalf("%+v: %+v", c.filter, got)
		}
		last := got.Messages[c.want-1]
		if last.PG != "1.3" || last.Object != "cat.jpg" || last.Result != "full" || last.Took != 3000 {
			t.Errorf("%+v", last)
		}
	}
	for range maxKept + 5 {
		see(0, wire.TypeWrite, 0, 0, cat)
	}
	var lines int
	for got := tap.Read(from, &TapFilter{}); ; got = tap.Read(got.Next, &TapFilter{}) {
		if lines == 0 && got.Lost != 5+3 {
			t.Errorf("%d messages are lost, want 8", got.Lost)
		}
		if lines += len(got.Messages); !got.More {
			break
		}
	}
	if lines != maxKept {
		t.Errorf("%d messages, want %d", lines, maxKept)
	}
	if see(tapLife+time.Minute, wire.TypeWrite, 0, 0, cat); tap.kept != nil || tap.wanted.Load() {
		t.Error("messages are kept after the client has left")
	}
	if got := tap.Read(from, &TapFilter{}); len(got.Messages) != 0 || got.Lost == 0 {
		t.Errorf("after a pause: %+v", got)
	}
}

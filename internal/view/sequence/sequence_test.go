package sequence

import (
	"fmt"
	"strings"
	"testing"
)

// run feeds a filter, with one millisecond between events.
type run struct {
	Filter
	now int64
}

func (r *run) add(e Event) {
	r.now += 1000
	e.T = r.now
	r.Add(&e)
}

// write adds the four messages of a write to an object in pg 1.0.
func (r *run) write(object string, n int) {
	id := fmt.Sprint(n)
	for _, e := range []Event{
		{Event: "call", Peer: "client.w", Node: "osd.0", Type: "write", Request: id, Summary: "write " + object + " " + id},
		{Event: "call", Peer: "osd.0", Node: "osd.1", Type: "sub-write", Request: "s" + id, Op: id, Summary: "sub-write " + id},
		{Event: "reply", Peer: "osd.1", Node: "osd.0", Type: "sub-write", Request: "s" + id, Summary: "stored " + id},
		{Event: "reply", Peer: "osd.0", Node: "client.w", Type: "write", Request: id, Summary: "ok " + id},
	} {
		e.PG, e.Object = "1.0", object
		r.add(e)
	}
}

func (r *run) log(node, message, args string) {
	r.add(Event{Event: "log", Node: node, Message: message, Args: args})
}

func (r *run) failOver() {
	for _, link := range [][2]string{{"osd.0", "osd.1"}, {"osd.1", "osd.0"}, {"osd.0", "osd.2"}, {"osd.2", "osd.0"}} {
		r.Add(&Event{T: r.now, Event: "cut", Node: link[0], Text: link[1]})
	}
	r.add(Event{Event: "crash", Node: "osd.7"}) // takes no part in the PG
	r.log("osd.7", "pg state", "pg=1.5, state=peering")
	r.log("osd.1", "pg state", "pg=1.0, state=peering")
	r.add(Event{Event: "send", Peer: "osd.1", Node: "osd.0", Type: "pg query", PG: "1.0"})
	r.log("osd.1", "pg active", "pg=1.0, acting=[osd.1], version=4'9")
	r.log("osd.1", "pg state", "pg=1.0, state=active+undersized")
	r.log("osd.1", "pg state", "pg=1.0, state=active+undersized+degraded")
}

func demand(t *testing.T, steps []Step, want string) {
	t.Helper()
	if got := "\n" + Text(Lanes(steps), steps, false); got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

func TestAbridgeKeepsTheEndAndWhatSurroundsFaults(t *testing.T) {
	r := run{Filter: Filter{Object: "a"}}
	for n := 1; n <= 90; n++ {
		r.write("a", n)
		r.write("b", n)
		if n == 9 {
			r.failOver()
		}
	}
	r.add(Event{Event: "VIOLATION", Node: "judge", Text: "a write is lost"})
	demand(t, Abridge(r.Steps(), 20), `
  w    osd.0  osd.1
  ┊      ┊      ┊    omitted: 32 messages (client I/O)
  ├─────▶│      │    write a 9
  │      ├─────▶│    sub-write 9
  │      │◀╌╌╌╌╌┤    stored 9
  │◀╌╌╌╌╌┤      │    ok 9
  │      █      │    partitioned from osd.1, osd.2
  │      │      ○    pg 1.0 is peering
  │      │◀─────┤    pg query
  │      │      ○    pg 1.0 is active on [osd.1] from 4'9
  ├─────▶│      │    write a 10
  │      ├─────▶│    sub-write 10
  │      │◀╌╌╌╌╌┤    stored 10
  │◀╌╌╌╌╌┤      │    ok 10
  ┊      ┊      ┊    omitted: 312 messages (client I/O)
  ├─────▶│      │    write a 89
  │      ├─────▶│    sub-write 89
  │      │◀╌╌╌╌╌┤    stored 89
  │◀╌╌╌╌╌┤      │    ok 89
  ├─────▶│      │    write a 90
  │      ├─────▶│    sub-write 90
  │      │◀╌╌╌╌╌┤    stored 90
  │◀╌╌╌╌╌┤      │    ok 90
══╪══════╪══════╪══  a write is lost
`)
}

func TestCondenseKeepsCaptions(t *testing.T) {
	r := run{Filter: Filter{PG: "1.0"}}
	r.failOver()
	r.add(Event{Event: "blocked", Peer: "osd.0", Node: "osd.1", Type: "pg push", PG: "1.0"})
	steps := r.Steps()
	steps[len(steps)-1].Caption = "It never arrives."
	demand(t, Condense(steps), `
osd.0  osd.1
  █      │    partitioned from osd.1, osd.2
  ┊      ┊    omitted: peering
  │      ○    pg 1.0 is active on [osd.1] from 4'9
  ├────✕ │    pg push
  │      │      # It never arrives.
`)
}

// TestLongRunsStayShort checks the limits with more events than a filter can hold, and that the gaps account for every
// message.
func TestLongRunsStayShort(t *testing.T) {
	r := run{Filter: Filter{PG: "1.0"}}
	const writes = maxSteps / 4
	for n := range writes {
		r.write("a", n)
		r.add(Event{Event: "pause", Node: "osd.1"})
	}
	for _, most := range []int{1, 5, Readable} {
		steps := Abridge(r.Steps(), most)
		total := Messages(steps)
		for _, s := range steps {
			if text, ok := strings.CutPrefix(s.Text, "omitted: "); ok && strings.Contains(text, "message") {
				var n int
				fmt.Sscan(text, &n)
				total += n
			}
		}
		if Messages(steps) > most || len(steps) > 4*most+2 || total != 4*writes {
			t.Errorf("limit %d: %d messages in %d steps stand for %d, want %d", most, Messages(steps), len(steps), total, 4*writes)
		}
	}
}

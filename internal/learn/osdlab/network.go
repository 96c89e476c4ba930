package osdlab

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
)

// Limits on the messages that are kept and replayed. Without them, heartbeats would crowd out everything else.
const (
	keptPerStep    = 6  // on each link
	replayedRecent = 80 // from the current trial
	replayedOld    = 8  // from earlier trials
)

// packet is a message, request or reply.
type packet struct {
	from, to int
	text     string          // describes a request or reply
	body     json.RawMessage // of a message
	isResend bool            // whether it is a request that the client has sent before
	arrive   func()

	sent    time.Duration
	trial   int
	arrived bool
}

// perLink holds something for each sender and recipient.
type perLink[T any] [len(nodeNames)][len(nodeNames)]T

// linkFault is a step that drops, delays or repeats packets, and is in force.
type linkFault struct {
	*step
	seen  perLink[int]
	total int
}

// hits counts a packet, and reports whether the fault applies to it.
func (f *linkFault) hits(p *packet) bool {
	forward := f.who.has(p.from) && f.whom.has(p.to)
	onLink := forward || (f.kind == partition && f.who.has(p.to) && f.whom.has(p.from))
	if !onLink || p.from == p.to || !bytes.Contains(p.body, []byte(f.value)) {
		return false
	}
	if f.resends && !p.isResend {
		return false
	}
	f.seen[p.from][p.to]++
	f.total++
	if f.once {
		return f.total == f.skip+1
	}
	return f.seen[p.from][p.to] > f.skip
}

// disturb puts a link fault in force, and reports whether it concerns any link.
func (r *run) disturb(s *step) bool {
	if s.who == 0 || s.whom == 0 {
		return false
	}
	r.linkFaults = append(r.linkFaults, &linkFault{step: s})
	if who := s.who & r.running(); s.kind == partition && who != 0 {
		r.note(essential, fmt.Sprintf("a partition separates %v from the other OSDs", who), "")
	}
	return true
}

// luck returns a random number for something that happens on a link now. It depends on no other link and no earlier
// instant, so that removing a step from the plan disturbs the rest as little as possible.
func (r *run) luck(from, to int) uint64 {
	if r.drawnAt != r.now {
		r.drawnAt, r.drawn = r.now, perLink[uint8]{}
	}
	r.drawn[from][to]++
	return core.RandFor(r.Seed<<20^uint64(r.trial)<<14^uint64(r.drawn[from][to])<<6^uint64(from<<3|to), "osdlab/luck").Uint64()
}

// send delivers a packet, unless a fault interferes.
func (r *run) send(p *packet) {
	p.sent, p.trial = r.now, r.trial
	r.keep(p)
	var lost bool
	var late, again time.Duration
	for _, f := range r.linkFaults {
		switch {
		case !f.hits(p):
		case f.kind == delay:
			late += f.lasts
		case f.kind == repeat:
			again = f.lasts
		default:
			lost = true
		}
	}
	if lost {
		r.notePacket(p, true, "lost")
		return
	}
	if r.longWait.thins(p) {
		return
	}
	latency := ms + time.Duration((r.luck(p.from, p.to)+uint64(r.now/time.Microsecond)*7919)%2000)*time.Microsecond
	if r.isOrderly {
		latency = max(latency, r.lastArrival[p.from][p.to]-r.now)
		r.lastArrival[p.from][p.to] = r.now + latency
	}
	r.deliver(p, latency+late)
	if again > 0 {
		r.deliver(p, latency+late+again)
	}
	if late+again > 0 {
		r.lastDelayed = max(r.lastDelayed, r.now+latency+late+again)
	}
}

// keep saves a packet for replays, unless its link has had enough packets, or the same one, during this step.
func (r *run) keep(p *packet) {
	kept := &r.keptInStep[p.from][p.to]
	isSame := func(q *packet) bool { return q.text == p.text && bytes.Equal(q.body, p.body) }
	if p.to < mostOSDs && len(*kept) < keptPerStep && !slices.ContainsFunc(*kept, isSame) {
		*kept, r.kept = append(*kept, p), append(r.kept, p)
	}
}

// replay delivers earlier packets within a few milliseconds, and reports whether there were any. The oldest usually
// arrive last, so that no newer packet repairs what they have broken.
func (r *run) replay(s *step) bool {
	var old, recent []*packet
	for _, p := range r.kept {
		switch {
		case !s.who.has(p.from) || !s.whom.has(p.to):
		case p.trial == r.trial:
			recent = append(recent, p)
		default:
			old = append(old, p)
		}
	}
	rand := core.RandFor(r.Seed+uint64(s.number)<<48, "osdlab/replay")
	thin := func(packets []*packet, most int) []*packet {
		for len(packets) > most {
			i := most/4 + rand.IntN(len(packets)-most/4) // spares the oldest
			packets = slices.Delete(packets, i, i+1)
		}
		return packets
	}
	all := append(thin(old, replayedOld), thin(recent, replayedRecent)...)
	if rand.IntN(4) > 0 {
		slices.Reverse(all)
	}
	for i, p := range all {
		r.deliver(p, time.Duration(i)*10*time.Microsecond)
	}
	r.runFor(s.lasts)
	return len(all) > 0
}

// deliver makes a packet arrive after some time, if its recipient is running then.
func (r *run) deliver(p *packet, after time.Duration) {
	r.inFlight = append(r.inFlight, p)
	r.after(after, func() {
		i := slices.Index(r.inFlight, p)
		r.inFlight = slices.Delete(r.inFlight, i, i+1)
		if p.to < mostOSDs && r.hosts[p.to].process == nil {
			r.notePacket(p, true, nodeNames[p.to]+" is down")
			return
		}
		remark := ""
		switch {
		case r.quiet:
		case p.arrived:
			remark = "duplicate from " + seconds(p.sent)
		case r.now-p.sent > 3*ms:
			remark = "delayed since " + seconds(p.sent)
		}
		r.notePacket(p, false, remark)
		p.arrived = true
		p.arrive()
	})
}

func (p *packet) line() Line {
	if p.body != nil {
		return Line{From: nodeNames[p.from], Node: nodeNames[p.to], Text: describeMessage(p.body), weight: message}
	}
	return Line{From: nodeNames[p.from], Node: nodeNames[p.to], Text: p.text, weight: clientTraffic}
}

func (r *run) notePacket(p *packet, lost bool, remark string) {
	if !r.quiet {
		l := p.line()
		l.Lost, l.Remark = lost, remark
		r.record(l)
	}
}

// noteInFlight records the packets that OSDs have sent but that have not arrived, which a diagram would not show.
func (r *run) noteInFlight() {
	for _, p := range r.inFlight {
		if p.from < mostOSDs {
			l := p.line()
			r.record(Line{Node: l.From, Text: "has sent to " + l.Node + ": " + l.Text, Remark: "still on its way", weight: l.weight})
		}
	}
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
		text := strings.ReplaceAll(string(value), `"`, "")
		if key == "type" {
			words[0] = text
		} else {
			words = append(words, fmt.Sprintf("%s=%s", key, text))
		}
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

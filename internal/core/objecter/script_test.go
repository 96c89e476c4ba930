package objecter

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/test/script"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestScripts plays the scripts in testdata. Package script describes their notation. The output of a command shows
// what the client does in response.
//
// The cluster has the monitors a, b and c, the OSDs osd.0 to osd.3 on one host each, and pool 1, 'demo', with 3
// replicas and 4 PGs. The "change" command changes the osdmap, and "maps", "hint" and "push" notify the client of the
// change.
//
//	at TIME                                    set the clock, and let timers fire
//	change down|up N · flag|noflag NAME · pool|nopool NAME · temp PG OSD… · split PG_NUM · nothing
//	hint [MON [E]]                             publish the newest epoch, or E, with MON as the leader; default mon.b
//	push [FROM]                                let an OSD send the changes after FROM, or only the newest
//	trim                                       let the monitors forget all changes so far
//	maps N [as of E]                           reply to call N, a map request, with the maps up to E
//	monitors answer|wait                       answer calls for maps at once from now on, and count them · wait for the command maps (the default)
//	write|read TOKEN POOL/OBJECT STEP… [timeout T]
//	mon TOKEN NAME… · lookup TOKEN POOL · getmap TOKEN [fresh] · oldmap TOKEN E · list TOKEN PG · osd TOKEN PG NAME · cancel TOKEN
//	watch TOKEN POOL/OBJECT [reply TEXT]       continue the script's one watch, after acknowledging the last notify
//	notify TOKEN POOL/OBJECT · ok N [WAITS…]   send a notify · let it succeed, or time out
//	ok N V notify ID floor ID                  reply to a watch with a notify
//	ok N V [epoch E] [snap S]                  let call N succeed, at version V; S is the newest snapshot
//	ok N TEXT… [makes E]                       let a command succeed, and make epoch E with its result
//	refused N CODE V                           let a step of call N fail
//	fails N CODE [epoch E] [attempts A]        reply to call N with an error
//	lost N reset|timeout|down|full             end call N without a reply
//	reach OSD well|late|lost                   answer pings to an OSD (the default), answer them late as a busy machine would, or lose them
//	reach OSD hung|busy                        let pings time out because the OSD does not read, or behind a large transfer
//	unreachable T                              set Config.Unreachable
func TestScripts(t *testing.T) {
	t.Parallel()
	script.Play(t, func(t *testing.T) script.Machine {
		t.Parallel()
		p := newPlay(t)
		return func(command string) script.Result {
			p.trace.Reset()
			p.do(strings.Fields(command))
			return script.Result{Output: p.trace.String()}
		}
	})
}

type play struct {
	t     *testing.T
	o     *Objecter
	now   core.Time
	timer time.Duration // the earliest timer that is set
	maps  []*osdmap.Map // by epoch
	steps [][]byte      // encoded incrementals, indexed by epoch
	names map[uint64]string
	calls map[uint64]core.Call
	trace strings.Builder

	trimmed osdmap.Epoch // the monitors have no changes up to this epoch

	answers bool // map requests get an immediate reply
	asked   int  // map requests since the last "monitors" command

	reach  map[string]string // how each OSD responds to pings, as set by the "reach" command
	events []due

	watchState WatchState
	notified   wire.Asker // the notify in the last reply to the watch
}

// due is an event scheduled for a later time.
type due struct {
	at time.Duration
	ev core.Event
}

func newPlay(t *testing.T) *play {
	p := &play{t: t, timer: never, names: map[uint64]string{}, calls: map[uint64]core.Call{}, reach: map[string]string{}}
	var mons []core.Dest
	for _, name := range []string{"mon.a", "mon.b", "mon.c"} {
		mons = append(mons, core.Dest{Peer: core.Peer{Entity: entity(name)}})
	}
	p.o = New(Config{Mons: mons, Seed: 3, MaxOps: 3})
	p.maps, p.steps = []*osdmap.Map{osdmap.New(fsid, 1000)}, [][]byte{nil}
	p.change(firstChange)
	p.change(boots)
	return p
}

func (p *play) change(edit func(*osdmap.Change)) {
	m := p.maps[len(p.maps)-1]
	c := m.Next(m.Modified() + 1000)
	edit(c)
	b, err := c.Encode()
	if err != nil {
		p.t.Fatal(err)
	}
	next, err := m.Apply(c)
	if err != nil {
		p.t.Fatal(err)
	}
	p.maps, p.steps = append(p.maps, next), append(p.steps, b)
}

func (p *play) newest() osdmap.Epoch { return osdmap.Epoch(len(p.maps) - 1) }

func (p *play) step(ev core.Event) {
	for _, e := range p.o.Step(p.now, ev) {
		p.show(e)
	}
}

func (p *play) do(w []string) {
	word := func(i int) string {
		if i < len(w) {
			return w[i]
		}
		return ""
	}
	switch w[0] {
	case "at":
		p.passTime(duration(p.t, w[1]))
	case "change":
		p.change(changeOf(p.t, p.maps[p.newest()], w[1:]))
	case "unreachable":
		p.o.cfg.Unreachable = duration(p.t, w[1])
	case "reach":
		p.reach[w[1]] = w[2]
	case "hint":
		epoch := p.newest()
		if word(2) != "" {
			epoch = osdmap.Epoch(number(p.t, w[2]))
		}
		p.step(core.Received{From: core.Peer{Entity: entity("mon.b")}, Type: wire.TypeMapHint, Body: &wire.MapHint{Epoch: epoch, Leader: cmp.Or(word(1), "mon.b")}})
	case "monitors":
		if p.answers = w[1] == "answer"; !p.answers {
			fmt.Fprintf(&p.trace, "%6s  it has asked for maps %d times\n", p.now.Mono, p.asked)
		}
		p.asked = 0
	case "push":
		after := p.newest() - 1
		if word(1) != "" {
			after = osdmap.Epoch(number(p.t, w[1]))
		}
		p.step(core.Received{From: core.Peer{Entity: entity("osd.0")}, Type: wire.TypeMaps, Body: &wire.Maps{Newest: p.newest(), Changes: p.steps[after+1:]}})
	case "trim":
		p.trimmed = p.newest()
	case "maps":
		as := p.newest()
		if word(2) == "as" {
			as = osdmap.Epoch(number(p.t, w[4]))
		}
		p.answerMaps(number(p.t, w[1]), as)
	case "ok", "refused", "fails", "lost":
		p.answer(w)
	default:
		p.begin(w)
	}
}

// passTime advances the clock to the given time, firing timers along the way.
func (p *play) passTime(to time.Duration) {
	for {
		i := -1
		for j, e := range p.events {
			if e.at <= min(to, p.timer) && (i < 0 || e.at < p.events[i].at) {
				i = j
			}
		}
		switch {
		case i >= 0:
			e := p.events[i]
			p.events = slices.Delete(p.events, i, i+1)
			p.now.Mono = max(p.now.Mono, e.at)
			p.step(e.ev)
			continue
		case p.timer <= to:
			p.now.Mono, p.timer = max(p.now.Mono, p.timer), never
			p.step(core.Fired{Key: Timer{}})
			continue
		}
		break
	}
	p.now.Mono = to
}

func (p *play) answerMaps(n uint64, as osdmap.Epoch) {
	p.step(p.mapsFor(n, as))
}

// mapsFor returns the reply to call n, an osdmap request, from a peer whose newest epoch is as.
func (p *play) mapsFor(n uint64, as osdmap.Epoch) core.Answered {
	c, ok := p.calls[n]
	ask, isMaps := c.Body.(*wire.GetMaps)
	if !ok || !isMaps {
		p.t.Fatalf("call %d asks for no maps", n)
	}
	delete(p.calls, n)
	reply := &wire.GetMapsReply{Oldest: p.trimmed + 1, Newest: as}
	ev := core.Answered{Token: c.Token, From: c.To.Peer, Epoch: as, Body: reply}
	if reply.Lost = ask.Verify > as; ask.Whole {
		epoch := cmp.Or(ask.Epoch, as)
		b, err := p.maps[epoch].Encode()
		if err != nil {
			p.t.Fatal(err)
		}
		reply.Epoch, reply.Size = epoch, uint64(len(b))
		ev.Bulk = b[ask.Offset:]
	} else if ask.After < as {
		reply.Changes = p.steps[ask.After+1 : as+1]
	}
	return ev
}

func (p *play) answer(w []string) {
	n := number(p.t, w[1])
	c, ok := p.calls[n]
	if !ok {
		p.t.Fatalf("call %d is not in flight", n)
	}
	delete(p.calls, n)
	ev := core.Answered{Token: c.Token, From: c.To.Peer, Epoch: p.o.epoch()}
	for i, word := range w {
		if word == "epoch" {
			ev.Epoch = osdmap.Epoch(number(p.t, w[i+1]))
		}
	}
	switch w[0] {
	case "ok":
		switch c.Type {
		case wire.TypeWrite:
			reply := &wire.WriteReply{Version: version(p.t, w[2])}
			if i := slices.Index(w, "snap"); i > 0 {
				reply.Snap = osdmap.Epoch(number(p.t, w[i+1]))
			}
			ev.Body = reply
		case wire.TypeRead:
			ev.Body = &wire.ReadReply{Version: version(p.t, w[2]), Results: make([]wire.Result, len(c.Body.(*wire.Read).Steps))}
		case wire.TypeWatch:
			p.watchReply(w, &ev)
		case wire.TypeNotify:
			ev.Body = &wire.NotifyReply{Waits: strings.Join(w[2:], " ")}
		case wire.TypeList:
			ev.Body = &wire.ListReply{}
		default:
			reply := &wire.CommandReply{}
			if i := slices.Index(w, "makes"); i > 0 {
				reply.Epoch, w = osdmap.Epoch(number(p.t, w[i+1])), w[:i]
			}
			reply.Text = strings.Join(w[2:], " ")
			ev.Body = reply
		}
	case "refused":
		r := []wire.Result{{Code: code(p.t, w[2])}}
		ev.Body = any(&wire.WriteReply{Version: version(p.t, w[3]), Results: r})
		if c.Type == wire.TypeRead {
			ev.Body = &wire.ReadReply{Version: version(p.t, w[3]), Results: r}
		}
	case "fails":
		failed := code(p.t, w[2]).Errorf("")
		if i := slices.Index(w, "attempts"); i > 0 {
			failed.Attempts = uint32(number(p.t, w[i+1]))
		}
		ev.Err = failed
	case "lost":
		ev.Epoch = 0
		ev.Err = map[string]error{"reset": core.ErrReset, "timeout": core.ErrTimeout, "down": core.ErrDown, "full": core.ErrQueueFull}[w[2]]
		if ev.Err == nil {
			p.t.Fatalf("no such end: %s", w[2])
		}
	}
	p.step(ev)
}

func (p *play) token(name string) core.Token {
	n := uint64(len(p.names) + 1)
	p.names[n] = name
	return core.Token{N: n}
}

func (p *play) begin(w []string) {
	var timeout time.Duration
	if n := len(w); n > 2 && w[n-2] == "timeout" {
		timeout, w = duration(p.t, w[n-1]), w[:n-2]
	}
	switch w[0] {
	case "write":
		steps, bulk := stepsOf(p.t, w[3:])
		p.step(Write{Token: p.token(w[1]), Object: object(w[2]), Steps: steps, Bulk: bulk, Timeout: timeout})
	case "read":
		steps, bulk := stepsOf(p.t, w[3:])
		p.step(Read{Token: p.token(w[1]), Object: object(w[2]), Steps: steps, Bulk: bulk, Timeout: timeout})
	case "watch":
		p.watch(w)
	case "notify":
		p.step(Notify{Token: p.token(w[1]), Object: object(w[2]), Timeout: timeout})
	case "list":
		p.step(List{Token: p.token(w[1]), PG: pgid(p.t, w[2]), Timeout: timeout})
	case "mon":
		p.step(MonCommand{Token: p.token(w[1]), Name: strings.Join(w[2:], " "), Timeout: timeout})
	case "osd":
		p.step(OSDCommand{Token: p.token(w[1]), PG: pgid(p.t, w[2]), Name: strings.Join(w[3:], " "), Timeout: timeout})
	case "lookup":
		p.step(LookUp{Token: p.token(w[1]), Pool: Pool{Name: w[2]}, Timeout: timeout})
	case "getmap":
		p.step(GetMap{Token: p.token(w[1]), Fresh: len(w) > 2, Timeout: timeout})
	case "oldmap":
		p.step(GetOldMaps{Token: p.token(w[1]), Ask: wire.GetMaps{Whole: true, Epoch: osdmap.Epoch(number(p.t, w[2]))}, Timeout: timeout})
	case "cancel":
		for n, name := range p.names {
			if name == w[1] {
				p.step(Cancel{Token: core.Token{N: n}})
			}
		}
	default:
		p.t.Fatalf("no such command: %v", w)
	}
}

// show adds an effect to the trace.
func (p *play) show(e core.Effect) {
	var s string
	switch e := e.(type) {
	case core.SetTimer:
		p.timer = min(p.timer, e.At)
		return
	case core.Call:
		if e.Token.N&ownRequest != 0 && !p.ownRequest(e) {
			return
		}
		p.calls[e.Token.N] = e
		if e.Type == wire.TypeGetMaps && p.answers {
			p.asked++
			p.events = append(p.events, due{p.now.Mono, p.mapsFor(e.Token.N, p.newest())})
			return
		}
		s = fmt.Sprintf("call %d to %v: %s", e.Token.N, e.To.Entity, showBody(e))
		if e.Token.N&ownRequest != 0 {
			s = fmt.Sprintf("reports to %v: %s", e.To.Entity, showBody(e))
		}
		if e.To.GID != 0 {
			s = fmt.Sprintf("call %d to %v run %d: %s", e.Token.N, e.To.Entity, e.To.GID, showBody(e))
		}
	case NewMap:
		s = fmt.Sprintf("map e%d", e.Map.Epoch())
	case Waiting:
		s = fmt.Sprintf("%s waits: %s", p.names[e.Token.N], e.Why)
		if e.Why == "" {
			s = fmt.Sprintf("%s waits no longer", p.names[e.Token.N])
		}
	case Done:
		s = p.names[e.Token.N] + " done: " + showDone(e)
	default:
		s = fmt.Sprintf("%T %+v", e, e)
	}
	fmt.Fprintf(&p.trace, "%6s  %s\n", p.now.Mono, s)
}

// ownRequest schedules the reply to a background request, such as a ping, that belongs to no client operation. It
// reports whether the request should be printed.
func (p *play) ownRequest(e core.Call) bool {
	ev := core.Answered{Token: e.Token, From: e.To.Peer, Body: &wire.Pong{}}
	at := p.now.Mono
	if e.Type == wire.TypePing {
		switch p.reach[e.To.Entity.String()] {
		case "lost":
			ev.Body, ev.Err = nil, core.ErrTimeout
			at += e.Timeout
		case "hung":
			ev.Body, ev.Err = nil, core.ErrStill
			at += e.Timeout
		case "busy":
			ev.Body, ev.Err = nil, core.ErrBusy
			at += e.Timeout
		case "late":
			at += 2 * e.Timeout
		}
	}
	p.events = append(p.events, due{at, ev})
	return e.Type != wire.TypePing
}

func showBody(c core.Call) string {
	switch b := c.Body.(type) {
	case *wire.GetMaps:
		if b.Epoch != 0 {
			return fmt.Sprintf("whole map of e%d", b.Epoch)
		}
		if b.Whole {
			return "whole map"
		}
		if b.Verify != 0 {
			return fmt.Sprintf("maps after e%d, verify e%d", b.After, b.Verify)
		}
		return fmt.Sprintf("maps after e%d", b.After)
	case *wire.Write:
		if len(b.Steps) == 0 {
			return fmt.Sprintf("fence id %d pg %v %s", c.ID, osdmap.PGID(b.PG), b.Object)
		}
		s := fmt.Sprintf("write id %d pg %v %s %s floor %v", c.ID, osdmap.PGID(b.PG), b.Object, showSteps(b.Steps), b.Floor)
		if b.Resend {
			s += " resend"
		}
		return s
	case *wire.Read:
		return fmt.Sprintf("read id %d pg %v %s %s", c.ID, osdmap.PGID(b.PG), b.Object, showSteps(b.Steps))
	case *wire.List:
		return fmt.Sprintf("list id %d pg %v", c.ID, osdmap.PGID(b.PG))
	case *wire.Watch:
		return showWatch(c, b)
	case *wire.Notify:
		return fmt.Sprintf("notify id %d %s floor %d", c.ID, b.Object, b.Floor)
	case *wire.CutOff:
		return fmt.Sprintf("cannot reach %v run %d, for %d ms", b.OSD, b.GID, b.For)
	case *wire.Command:
		return fmt.Sprintf("command id %d %s", c.ID, b.Name)
	}
	return fmt.Sprintf("%T", c.Body)
}

func showSteps(steps []wire.Step) string {
	var s []string
	for _, step := range steps {
		s = append(s, step.Op.String())
	}
	return strings.Join(s, ", ")
}

func showDone(d Done) string {
	switch {
	case errors.Is(d.Err, ErrUnknown):
		return "UNKNOWN (" + d.Err.Error() + ")"
	case d.Err != nil:
		return "failed (" + d.Err.Error() + ")"
	}
	switch b := d.Body.(type) {
	case *wire.WriteReply:
		return "ok " + b.Version.String()
	case *wire.ReadReply:
		return "ok " + b.Version.String()
	case []WatchEvent:
		return showEvents(b)
	case *wire.NotifyReply:
		return "ok"
	case *wire.CommandReply:
		return "ok " + strconv.Quote(b.Text)
	case *wire.GetMapsReply:
		return fmt.Sprintf("ok e%d", b.Epoch)
	case *osdmap.Pool:
		return fmt.Sprintf("ok pool %d", b.ID)
	case *osdmap.Map:
		return fmt.Sprintf("ok map e%d", b.Epoch())
	}
	return fmt.Sprintf("ok %T", d.Body)
}

package osd

import (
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
// what the OSD does in response.
//
// The OSD under test is osd.0. The cluster has six OSDs, two per host, and the monitors a, b and c. The test simulates
// every daemon except osd.0. It replies to osdmap requests and pings immediately; other requests are numbered and stay
// pending until a command completes them. PG activity is not shown, except for new intervals after the "pgs" command.
//
//	mkfs N                                    prepare the store for osd.N
//	start · restart · crash                   start osd.0 as a new incarnation; the three are the same
//	moved                                     the same, but the store is in another directory now: moved or copied
//	stop                                      shut osd.0 down gracefully
//	at TIME                                   let the clock run until TIME; timers fire
//	sleep TIME                                suspend the machine of osd.0 for TIME
//	late TIME                                 timers fire this much too late from now on
//	change EDIT; EDIT; …                      make a new osdmap for each EDIT:
//	     up N · down N · bye N                osd.N comes up as a new incarnation · goes down · goes down gracefully
//	     me                                   the current incarnation of osd.0 comes up
//	     pool ID NAME · nopool ID · nothing   make a pool · remove it · change nothing
//	oldest EPOCH                              delete the changes to earlier epochs from the monitors
//	monitors EPOCH|other|well                 the monitors have osdmaps up to EPOCH only ·
//	                                          have another map of each epoch · have all maps
//	hint · push FROM [TO [client]]            a monitor mentions the newest epoch ·
//	                                          osd.1, or a client, sends the changes to these epochs
//	ok N [EPOCH] · fails N CODE · lost N      complete request N: done, with an epoch to fetch · with an error ·
//	                                          without a reply
//	beacons [term=T] [oldest=E] [patience=N:TIME] [NAME=VALUE]
//	                                          reply to beacons immediately from now on, with these fields and settings;
//	                                          show only beacons that differ
//	osd N silent|refuses|stuck|narrow|well    osd.N ignores pings · refuses connections · has a hung disk ·
//	                                          gets only small packets
//	osd N opening                             the first sessions with osd.N are still being opened
//	osd N CLASS lost|unread|busy|old|well     pings by CLASS are lost · wait because osd.N does not read ·
//	                                          wait behind data · are rejected by an old release
//	osd N takes TIME                          pings to osd.N have this round trip, on every class
//	osd N reaches|misses                      osd.N reaches the ports of osd.0 when it is asked to probe them ·
//	                                          does not reach the data port
//	refused N CLASS TIMES                     osd.N refuses that many connections on CLASS
//	from NAME GID EPOCH write|read|list|watch|notify|watchers|leases|subwrite|getmaps|stats|query|repair [pg=P]
//	     [bulk=N] [timeout=T] [id=N] [resend] [oneway] [asked]
//	     [object=NAME] [ns=NAME] [all] [compare]
//	                                          osd.0 receives a message; oneway: it is not a request;
//	                                          asked: a one-way type is sent as a request;
//	                                          all: list all namespaces; compare: the write has a condition
//	key                                       osd.0 has a key from its next start on
//	ticket NAME VERSION UNTIL [CAPS]          the messages of NAME come with this ticket from now on;
//	                                          VERSION none: without one
//	auth [version=V] [time=T] [daemons] [clients] [NAME:V]
//	                                          beacon replies carry these updates from now on;
//	                                          NAME:V: tickets of NAME before version V are invalid
//	reset NAME GID                            the session of these messages ends
//	rot PG                                    corrupt the record of a PG in the store
//	pgs                                       show new intervals of PGs from now on
//	disk holds · disk goes on                 make nothing durable · make all pending transactions durable
//
// A script that starts with the command "cluster" runs several OSDs instead; see clusterPlay.
func TestScripts(t *testing.T) {
	t.Parallel()
	script.Play(t, func(t *testing.T) script.Machine {
		t.Parallel()
		p := newPlay(t)
		var cluster *clusterPlay
		return func(command string) script.Result {
			if strings.HasPrefix(command, "cluster ") {
				cluster = &clusterPlay{t: t}
			}
			if cluster != nil {
				return script.Lines(cluster.do(strings.Fields(command)))
			}
			p.trace.Reset()
			p.do(strings.Fields(command))
			return script.Result{Output: p.trace.String()}
		}
	})
}

// do executes a command.
func (p *play) do(w []string) {
	switch w[0] {
	case "monitors":
		p.mons = w[1]
	case "mkfs":
		if err := p.store.Submit(Mkfs(testFSID, osdmap.OSDID(p.number(w[1])), storeOf(0)), func(error) {}); err != nil {
			p.t.Fatal(err)
		}
		p.store.Commit(1)
	case "start", "restart", "crash":
		p.store.Crash(0)
		p.starts++
		p.begin(p.starts)
	case "moved":
		p.store.Crash(0)
		p.starts++
		p.moved = true
		p.begin(p.starts)
	case "stop":
		p.step(core.Stop{})
	case "at":
		p.at(w[1])
	case "sleep":
		p.now += p.duration(w[1])
		p.at(p.now.String())
	case "late":
		p.late = p.duration(w[1])
	case "change":
		for _, edit := range strings.Split(strings.Join(w[1:], " "), ";") {
			p.edit(strings.Fields(edit))
		}
	case "oldest":
		p.atlas.oldest = osdmap.Epoch(p.number(w[1]))
	case "hint":
		e, _ := wire.ParseEntity("mon.b")
		p.step(core.Received{From: core.Peer{Entity: e}, Type: wire.TypeMapHint, Body: &wire.MapHint{Epoch: p.atlas.newest().Epoch(), Leader: "mon.b"}})
	case "push":
		from, to := p.number(w[1]), len(p.atlas.maps)-1
		if len(w) > 2 {
			to = p.number(w[2])
		}
		maps := &wire.Maps{Oldest: 1, Newest: osdmap.Epoch(to), Changes: p.atlas.changes[from : to+1]}
		if w[len(w)-1] == "client" {
			e, _ := wire.ParseEntity("client.x")
			p.step(core.Received{From: core.Peer{Entity: e, GID: 7}, Type: wire.TypeMaps, Body: maps})
			break
		}
		p.from(1, wire.TypeMaps, maps)
	case "ok":
		done := &wire.Done{}
		if len(w) > 2 {
			done.Epoch = osdmap.Epoch(p.number(w[2]))
		}
		p.end(w[1], done, nil)
	case "fails":
		p.end(w[1], nil, codeNamed(w[2]).Errorf("because"))
	case "lost":
		p.end(w[1], nil, core.ErrReset)
	case "beacons":
		p.setBeacons(w[1:])
	case "osd":
		id := osdmap.OSDID(p.number(w[1]))
		switch {
		case w[2] == "takes":
			p.roundTrips[id] = p.duration(w[3])
		case len(w) == 4:
			p.paths[id.String()+" "+w[2]] = strings.TrimPrefix(w[3], "well")
		case w[2] == "reaches" || w[2] == "misses":
			p.misses[id] = w[2] == "misses"
		default:
			p.pings[id] = strings.TrimPrefix(w[2], "well")
		}
	case "disk":
		if p.diskHeld = w[1] == "holds"; !p.diskHeld {
			p.commit()
			p.step(core.StoreStats{Stats: p.store.Stats()})
		}
	case "refused":
		o, _ := p.atlas.newest().OSD(osdmap.OSDID(p.number(w[1])))
		for range p.number(w[3]) {
			p.step(core.Unreachable{To: core.Peer{Entity: Entity(osdmap.OSDID(p.number(w[1]))), GID: wire.GID(o.GID)}, Class: classNamed(w[2]), Refused: true})
		}
	case "rot":
		id, err := osdmap.ParsePGID(w[1])
		if err != nil || !p.store.DamagePG(id) {
			p.t.Fatalf("%v: %v", w, err)
		}
	case "pgs":
		p.pgs = true
	case "from":
		p.message(w[1:])
	case "key":
		p.hasKey = true
	case "ticket":
		p.ticket(w[1:])
	case "auth":
		p.setAuth(w[1:])
	case "reset":
		p.step(core.SessionReset{From: p.peer(w[1], w[2]), Session: session(w[1], w[2]), Class: wire.Data})
	default:
		p.t.Fatalf("command %q", w[0])
	}
}

// edit makes a new osdmap.
func (p *play) edit(w []string) {
	id := func() osdmap.OSDID { return osdmap.OSDID(p.number(w[1])) }
	switch w[0] {
	case "up":
		last, _ := p.atlas.newest().OSD(id())
		gid := wire.GID(last.GID + 100)
		if last.GID == 0 {
			gid = 100 + wire.GID(id())
		}
		p.atlas.up(id(), gid)
	case "me":
		p.atlas.up(0, p.gid)
	case "down":
		p.atlas.down(id())
	case "bye":
		p.atlas.change(func(c *osdmap.Change) { c.OSDs[id()] = osdmap.OSDChange{Down: true, Goodbye: true} })
	case "pool":
		p.atlas.pool(osdmap.PoolID(p.number(w[1])), w[2], 3, 4)
	case "nopool":
		p.atlas.change(func(c *osdmap.Change) { c.RemovedPools = []osdmap.PoolID{osdmap.PoolID(p.number(w[1]))} })
	case "nothing":
		p.atlas.change(func(*osdmap.Change) {})
	default:
		p.t.Fatalf("edit %q", w)
	}
}

// setBeacons changes the reply to beacons.
func (p *play) setBeacons(w []string) {
	r := &wire.BeaconReply{Term: 1}
	if p.beacons != nil {
		*r = *p.beacons
	}
	for _, arg := range w {
		name, value, _ := strings.Cut(arg, "=")
		switch name {
		case "term":
			r.Term = uint64(p.number(value))
		case "oldest":
			r.Oldest = osdmap.Epoch(p.number(value))
		case "patience":
			id, d, _ := strings.Cut(value, ":")
			r.Grace = append(r.Grace, wire.PeerGrace{OSD: osdmap.OSDID(p.number(id)), Grace: wire.Millis(p.duration(d) / time.Millisecond)})
		default:
			r.Config++
			r.Settings = append(r.Settings, wire.Setting{Name: name, Value: value})
		}
	}
	p.beacons = r
}

// end completes a pending request with a reply or an error.
func (p *play) end(number string, body any, err error) {
	e, ok := p.asked[p.number(number)]
	if !ok {
		p.t.Fatalf("no request %s", number)
	}
	delete(p.asked, p.number(number))
	a := core.Answered{Token: e.Token, From: e.To.Peer, Epoch: p.atlas.newest().Epoch(), Err: err}
	if err == nil {
		a.Body = body
	}
	p.step(a)
}

func (p *play) number(s string) int {
	n, err := strconv.Atoi(s)
	if err != nil {
		p.t.Fatal(err)
	}
	return n
}

func (p *play) duration(s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil {
		p.t.Fatal(err)
	}
	return d
}

func codeNamed(name string) wire.Code {
	for c := wire.Code(1); c.Known(); c++ {
		if strings.ReplaceAll(c.Error(), " ", "-") == name {
			return c
		}
	}
	panic("no code " + name)
}

func classNamed(name string) wire.Class {
	for c := range wire.NumClasses {
		if c.String() == name {
			return c
		}
	}
	panic("no class " + name)
}

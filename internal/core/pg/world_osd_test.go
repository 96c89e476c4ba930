package pg

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// This file has the world's OSDs, which execute the effects of their PG.

// testOSD is one simulated OSD. It always has a store, and has a PG instance only while it is running.
type testOSD struct {
	logs LogBudget

	id                osdmap.OSDID
	store             *mem.Store
	disk              *sched.Disk // nil unless the cluster is "scheduled"
	marked            *mem.Store  // the store as it was at "disk N mark"
	uncleanStops      uint64
	uuid              osdmap.UUID
	gid               wire.GID
	pg                *PG
	running           bool
	paused            bool
	erased            bool         // its messages show no trace of removals, as if release 0.3 had made them
	rejects           bool         // its store rejects the next transaction
	hold              bool         // its disk makes nothing durable
	readsHang         bool         // reads for clients never finish
	noMaps            bool         // the OSD receives no new maps
	epoch             osdmap.Epoch // newest epoch that the OSD has received
	printed           string       // last state printed
	queue             []any        // events
	reqs              map[core.Request]*message
	rate              int64
	missed            time.Duration // how long its monotonic clock was stopped
	wall              time.Duration // how far its wall clock is ahead
	spare             uint64        // reported as store.Stats.Spare
	used              uint64        // reported bytes used, out of 1,000,000; 0 means nearly empty
	ownReservation    bool          // local recovery reservation, held as primary
	remoteReservation bool          // remote recovery reservation, held as a replica
	scrubs            [2]bool       // local and remote scrub reservations
	noScrub           bool          // the OSD grants no scrub reservations
	noRecovery        bool          // recovery reservations are not granted
	lastRequest       RequestReservation
	wantScrub         []ReservationGranted
	blind             bool // its listings are empty
	arm64             bool // see Config.ARM64
}

func (w *world) makePG(o *testOSD) { o.pg = New(w.config(o)) }

func (w *world) config(o *testOSD) Config {
	return Config{
		PG: thePG, OSD: o.id, GID: o.gid, Store: o.uuid, UncleanStops: o.uncleanStops, ARM64: o.arm64,
		Shards: NewShardMemory(2 * w.gather), Disk: o.disk, Logs: &o.logs, Settings: w.set,
	}
}

// start starts a new incarnation of an OSD, which reads the store and then receives the later maps.
func (w *world) start(o *testOSD) {
	w.gids++
	last := o.epoch
	o.running, o.gid, o.pg, o.queue, o.epoch, o.printed = true, wire.GID(1000*uint64(o.id+1)+w.gids), nil, nil, 0, ""
	o.reqs = map[core.Request]*message{}
	if w.set.isScheduled() {
		o.disk = new(sched.Disk)
	}
	if ids, _ := o.store.PGs(); len(ids) > 0 {
		img := ReadImage(o.reader(), thePG)
		if img.Unfinished != nil {
			w.printf("osd.%d finishes a staged change", o.id)
			mustStore(w.t, o.store, img.Unfinished...)
			img = ReadImage(o.store, thePG)
		}
		w.makePG(o)
		if img.Err != nil {
			w.startCorrupt(o, last)
			return
		}
		o.epoch = img.Info.Epoch
		o.queue = append(o.queue, Open{Image: img, Base: w.view(img.Info.Epoch)})
	}
	if len(w.maps) > 0 {
		w.giveMaps(o)
	}
}

// startCorrupt starts an incarnation with an unreadable PG. last is the newest map that the OSD has.
func (w *world) startCorrupt(o *testOSD, last osdmap.Epoch) {
	pool, _ := w.view(last).Map.Pool(1)
	var views []View
	for e := pool.Created; e <= last; e++ {
		views = append(views, w.view(e))
	}
	o.epoch = last
	o.queue = append(o.queue, Create{Views: views, Damaged: true})
	w.giveMaps(o)
}

func (w *world) crash(o *testOSD, keep int) {
	o.store.Crash(keep)
	o.uncleanStops++
	o.running, o.pg, o.queue, o.paused = false, nil, nil, false
	o.ownReservation, o.remoteReservation = false, false
	o.scrubs, o.wantScrub = [2]bool{}, nil
	w.net.lose(o.id)
}

func (w *world) time(o *testOSD) core.Time {
	return core.Time{
		Mono: w.now - o.missed + (w.now-time.Hour)*time.Duration(o.rate)/1_000_000,
		Wall: osdmap.UnixMilli((w.now + o.wall) / time.Millisecond),
	}
}

func (w *world) step(o *testOSD, ev any) {
	if o.pg == nil {
		if r, ok := ev.(core.Received); ok && o.running {
			w.execute(o, AnswerWithoutCopy(w.config(o), w.view(o.epoch), r))
		}
		return
	}
	now := w.time(o)
	_, tick := ev.(Tick)
	early := tick && !now.After(o.pg.Due())
	if d, ok := ev.(core.Durable); ok && o.disk != nil {
		o.disk.Durable(d.Token, now.Mono)
	}
	effects := o.pg.Step(now, ev)
	// A real OSD delivers a tick only when it is due, so an early tick must have no effects.
	if early && len(effects) > 0 {
		w.t.Fatalf("osd.%d: a tick that was not due had effects: %+v", o.id, effects)
	}
	w.execute(o, effects)
	if o.disk == nil {
		return
	}
	if next, ok := o.disk.Next(now.Mono); ok {
		w.step(o, next)
	}
}

func (w *world) execute(o *testOSD, effects []core.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case core.Submit:
			pg := o.pg
			if n := historyRows(e.Txn); n > pg.settings.TxnRows {
				w.printf("osd.%d: a transaction has %d rows", o.id, n)
			}
			if o.rejects {
				o.rejects = false
				e.Txn.SetInfo(osdmap.PGID{Pool: 9}, nil) // there is no such pool
			}
			done := func(err error) {
				if o.pg == pg {
					o.queue = append(o.queue, core.Durable{Token: e.Token, Err: err})
				}
			}
			err := o.store.Submit(e.Txn, done)
			if errors.Is(err, store.ErrBusy) && !o.hold { // wait for the disk, as a real world does
				o.store.Commit(o.store.Pending())
				err = o.store.Submit(e.Txn, done)
			}
			if err != nil {
				w.t.Fatalf("osd.%d: submit: %v", o.id, err)
			}
		case core.Read:
			if e.Client && o.readsHang {
				break
			}
			o.queue = append(o.queue, core.ReadDone{Token: e.Token, Result: e.Do(o.reader())})
		case core.Hurry:
			if o.readsHang {
				w.printf("osd.%d: hurries the reads of %s", o.id, e.Locked.Name)
			}
		case core.Continue:
			o.queue = append(o.queue, e)
		case core.Send:
			w.net.send(o, e, nil)
		case core.Call:
			w.net.send(o, e.Send, &e)
		case SendLease:
			w.net.send(o, core.Send{To: e.To, Class: wire.Control, Type: wire.TypePGLeases, Epoch: o.epoch,
				Body: &wire.PGLeases{To: e.To.GID, Leases: []wire.PGLease{e.Lease}}}, nil)
		case core.Reply:
			w.reply(o, e.To, e.Body, e.Bulk, nil)
		case core.Fail:
			w.reply(o, e.To, nil, nil, e.Err)
		case core.Drop:
			delete(o.reqs, e.To)
		case core.Log:
			if e.Level >= core.Warn || w.verbose && e.Level >= core.Info {
				w.printf("osd.%d: %s %v", o.id, e.Message, e.Args[4:])
			}
		case RequestReservation:
			switch o.lastRequest = e; {
			case !e.Scrub && o.noRecovery:
			case e.Scrub && o.noScrub:
				o.wantScrub = append(o.wantScrub, ReservationGranted{e.Remote, true})
			default:
				o.setReservation(e.Remote, e.Scrub, true)
				o.queue = append(o.queue, ReservationGranted{e.Remote, e.Scrub})
			}
		case WantUpThru, WantTemp:
			w.asks = append(w.asks, askOf{o, e})
		case Removed:
			o.pg = nil
			w.printf("osd.%d: removed", o.id)
		case core.Exit:
			w.printf("osd.%d: exits: %v", o.id, e.Err)
			w.crash(o, 0)
			return
		case ReleaseReservation:
			o.setReservation(e.Remote, e.Scrub, false)
			o.wantScrub = slices.DeleteFunc(o.wantScrub, func(s ReservationGranted) bool { return s == ReservationGranted{e.Remote, e.Scrub} })
		case core.Recycle:
			for i := range e.Bulk { // poison the buffer to expose any use after recycling
				e.Bulk[i] = '!'
			}
		case core.SetTimer, core.Measure, Changed:
		default:
			w.t.Fatalf("osd.%d: effect %T", o.id, e)
		}
	}
}

func (o *testOSD) setReservation(remote, scrub, has bool) {
	if scrub {
		o.scrubs[btoi(remote)] = has
		return
	}
	if remote {
		o.remoteReservation = has
	} else {
		o.ownReservation = has
	}
}

package realtime

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// monSearch finds a monitor that is not in the core's monmap, after a disaster recovery has given it another name or
// address (protocol 14.21). That monitor then gets all messages for monitors, until the core has learned its monmap,
// or a known monitor serves again.
// The core never sees an address that has not shown that it serves the core's cluster.
type monSearch struct {
	found   atomic.Pointer[core.Dest] // nil unless messages are redirected
	running sync.WaitGroup

	mu        sync.Mutex
	isFailing bool          // the latest call to a monitor was not served
	due       time.Duration // when the next search may start
	isRunning bool
}

const (
	searchEvery   = 2 * time.Second // also how long calls must fail before the first search
	searchTimeout = 2 * time.Second
	identityBytes = 64 << 10 // bounds the reply to "auth whoami"
)

// isServed reports whether the result of a call came from a monitor that is part of the cluster's quorum.
func isServed(err error) bool {
	if no, ok := err.(*messenger.Refusal); ok {
		return no.Why.Code != wire.NoQuorum && no.Why.Code != wire.WrongCluster
	}
	return err == nil
}

func isSameMonitor(a, b core.Dest) bool {
	return a.Entity == b.Entity && findAddr(a.Addrs, "", wire.Control) == findAddr(b.Addrs, "", wire.Control)
}

// note records the result of a call that was sent at the given time.
func (s *monSearch) note(to core.Dest, sent time.Duration, err error) {
	if to.Entity.Kind() != wire.Mon {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if isServed(err) {
		s.isFailing = false
		return
	}
	if !s.isFailing {
		s.isFailing, s.due = true, max(s.due, sent+searchEvery)
	}
	if found := s.found.Load(); found != nil && isSameMonitor(*found, to) {
		s.found.Store(nil)
	}
}

// searchIfDue starts a search if calls to the monitors keep failing. It repeats the search while they are redirected,
// because the monitor that was found may be a stale one, which would never send a newer monmap. It runs on the loop.
func (r *run) searchIfDue() {
	w, s := r.w, &r.w.search
	if w.cfg.MoreMonitors == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	isRedirected := s.found.Load() != nil
	isNeeded := s.isFailing || isRedirected
	if !isNeeded || s.isRunning || w.cfg.Clock() < s.due {
		return
	}
	m, known := w.cfg.Map(), w.cfg.Monitors
	if m == nil || m.Created() == 0 { // nothing would tell the core's cluster from another one
		return
	}
	s.isRunning = true
	s.running.Go(func() {
		found, knownServes := r.findMonitor(known, m)
		s.mu.Lock()
		s.isRunning, s.due = false, w.cfg.Clock()+searchEvery
		if knownServes {
			s.found.Store(nil)
		}
		redirects := found != nil && s.isFailing
		if redirects {
			s.found.Store(found)
		}
		s.mu.Unlock()
		if redirects {
			w.cfg.Logger.Info("the known monitors are silent; using one from the cluster file", "mon", found.Entity,
				"addr", findAddr(found.Addrs, "", wire.Control))
			r.abandon(known)
		}
	})
}

// findMonitor returns one of Config.MoreMonitors that serves the cluster of the core's map. It returns nil if there is
// none, or if a known monitor serves after all.
func (r *run) findMonitor(known []core.Dest, ours *osdmap.Map) (found *core.Dest, knownServes bool) {
	all := slices.Clone(known)
	for _, m := range r.w.cfg.MoreMonitors() {
		d := m.Dest()
		if !slices.ContainsFunc(all, func(other core.Dest) bool { return isSameMonitor(d, other) }) {
			all = append(all, d)
		}
	}
	if len(all) == len(known) && r.w.search.found.Load() == nil {
		return nil, false
	}
	replies, errs := make([]wire.CommandReply, len(all)), make([]error, len(all))
	var asking sync.WaitGroup
	for i, d := range all {
		asking.Go(func() { replies[i], errs[i] = r.askCreated(d, ours.Created()) })
	}
	asking.Wait()
	if slices.ContainsFunc(errs[:len(known)], isServed) {
		return nil, true
	}
	// A recovery skips epochs, so a monitor that is behind the core is stale. It could accept a client's commands and
	// declare its map lost. An OSD does use it, because its map shows the monitor that it is stale (protocol 14.13).
	isOSD := r.w.cfg.Entity.Kind() == wire.OSD
	for i, reply := range replies {
		isCurrent := reply.Epoch >= ours.Epoch()
		if reply.Created == ours.Created() && (isCurrent || isOSD) {
			return &all[i], false
		}
	}
	return nil, false
}

// askCreated asks a monitor when its cluster was created. The command needs a quorum but no caps, so it also works for
// an OSD whose key the monitors have lost.
func (r *run) askCreated(mon core.Dest, ours osdmap.UnixMilli) (reply wire.CommandReply, err error) {
	ctx, cancel := context.WithTimeout(background, searchTimeout)
	defer cancel()
	link, end := r.probe(mon.Entity, findAddr(mon.Addrs, "", wire.Control), wire.Control)
	defer end()
	a, err := link.Call(ctx, &messenger.Message{
		Header: wire.Header{Type: wire.TypeCommand, Need: need(wire.TypeCommand)},
		Body:   wire.AppendBody(nil, &wire.Command{Name: "auth whoami", Created: ours, Identify: true}),
		Expect: identityBytes,
	})
	if err != nil {
		return reply, err
	}
	defer a.Release()
	err = a.Parse(&reply)
	return reply, err
}

// abandon ends the calls to silent monitors, so that the core repeats them without waiting for their timeouts.
func (r *run) abandon(mons []core.Dest) {
	r.links.mu.Lock()
	defer r.links.mu.Unlock()
	for _, d := range mons {
		l := r.links.by[linkKey{entity: d.Entity, class: wire.Control}]
		if l != nil && l.endpoint == findAddr(d.Addrs, "", wire.Control) {
			r.links.closeRun(d.Entity, l.gid, wire.Control)
		}
	}
}

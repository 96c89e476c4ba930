package realtime

import (
	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// maxReportBacklog is the number of waiting events at which incoming reports are dropped. Reports have no flow control,
// so nothing else bounds the memory that they occupy in a slow monitor.
const maxReportBacklog = 1024

// report queues a report for a peer's PULL endpoint. It never waits for the network.
func (r *run) report(e core.Report) {
	control := r.linkTo(e.To, wire.Control)
	if control == nil {
		return
	}
	to := control.Peer()
	to.Addrs = map[string]string{wire.Control.String(): to.Addrs[wire.Control.String()], messenger.Reports: e.Addr}
	m := messenger.Message{Header: wire.Header{Type: e.Type, Epoch: e.Epoch}, Body: wire.AppendBody(nil, e.Body)}
	r.messengerFor(to.Entity).Report(to, &m)
}

// handleReport passes a report to the core. It runs on the goroutine that reads the PULL connection. Only summaries
// are accepted, because all other messages rely on the ordering and flow control of a session.
func (r *run) handleReport(m *messenger.Message) {
	defer m.Release()
	if waiting, _ := r.w.box.stats(); waiting >= maxReportBacklog || m.Type != wire.TypeTop ||
		checkRoute(m.Type, m.Entity, r.w.cfg.Entity) != nil {
		return
	}
	body := new(wire.Top)
	if parseBounded(m, body) != nil {
		return
	}
	r.w.box.put(core.Received{
		From: core.Peer{Entity: m.Entity, GID: m.GID}, Type: m.Type, Epoch: m.Epoch, Body: body,
		Who:   whoOf(m.Session()), // the session's Tag belongs to another goroutine
		Class: wire.Bulk,          // selects the background lane, so that reports cannot delay maps or elections
	})
}

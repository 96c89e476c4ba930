package osd

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// checkPeer checks a peer's health. It reports an unhealthy peer to the leader once a second until the osdmap shows the
// peer as down, and withdraws the report if the peer recovers (protocol 15.2). There is at most one outstanding report
// per peer incarnation.
func (h *heartbeats) checkPeer(p *peer) {
	if h.phase != up {
		return
	}
	now := h.faultOf(p)
	isNew := p.reported == 0 || now.reason != p.fault.reason || now.class != p.fault.class
	switch {
	case now.reason == 0 && p.reported != 0:
		if p.fault.reason != 0 {
			h.log(core.Info, "peer has recovered", "peer", p.id, "epoch", h.epoch())
		}
		p.reported, p.fault = 0, fault{}
		h.failure(p, true)
	case now.reason != 0 && (isNew || h.now.Mono-p.reported >= h.late.reportPause()):
		if isNew {
			h.log(core.Warn, "peer is unhealthy", "peer", p.id, "reason", now, "for", h.now.Mono-now.since, "epoch", h.epoch())
		}
		p.reported, p.fault = max(h.now.Mono, 1), now
		h.failure(p, false)
	}
}

// String describes the fault for the log.
func (f fault) String() string {
	if f.reason == wire.Blocked {
		return "class " + f.class.String() + " is blocked"
	}
	return f.reason.String()
}

// isReported reports whether a failure report is outstanding for the peer.
func (p *peer) isReported() bool { return p.reported != 0 && p.fault.reason != 0 }

// failure sends a failure report, or withdraws it.
func (h *heartbeats) failure(p *peer, withdraw bool) {
	f := &wire.Failure{OSD: h.cfg.ID, GID: h.gid, Target: p.id, TargetGID: p.gid, Withdraw: withdraw}
	if !withdraw {
		f.Reason, f.Class, f.For = p.fault.reason, p.fault.class, millis(h.now.Mono-p.fault.since)
	}
	h.mons.askFully(wire.TypeFailure, f, time.Second, func(a core.Answered) {
		if withdraw && a.Err != nil && !refusal(a.Err) && p.reported == 0 && h.peer(p.id) == p {
			p.reported = 1 // mark the report as still outstanding, so that the next check retries the withdrawal
		}
		h.fetch.noteDone(a)
	})
}

const maxSlowPeers = 16 // maximum number of slow peers per beacon

// nextHeard returns the responsive peers to include in the next beacon: the slow peers, plus a few others in rotation.
func (h *heartbeats) nextHeard() []wire.Heard {
	var list []wire.Heard
	slow, turn := 0, 0
	for i := range h.peers {
		at := (h.turn + i) % len(h.peers)
		p := h.peers[at]
		switch {
		case !p.answered || p.isReported():
			continue
		case p.rtt >= h.set.HeartbeatGrace/8 && slow < maxSlowPeers:
			slow++
		case turn < core.MaxHeard:
			turn++
		default:
			continue
		}
		list = append(list, wire.Heard{OSD: p.id, RTT: micros(p.rtt), Last: micros(p.last), Age: millis(h.now.Mono - p.heard)})
	}
	if len(h.peers) > 0 {
		h.turn = (h.turn + core.MaxHeard) % len(h.peers)
	}
	return list
}

// unwellPeers returns all peers that are currently reported as unhealthy, for the next beacon.
func (h *heartbeats) unwellPeers() []wire.Unheard {
	var list []wire.Unheard
	for _, p := range h.peers {
		if p.isReported() {
			list = append(list, wire.Unheard{OSD: p.id, Reason: p.fault.reason, Class: p.fault.class, For: millis(h.now.Mono - p.fault.since)})
		}
	}
	return list
}

// drifts returns the peers whose clocks run at a clearly different rate, for the next beacon.
func (h *heartbeats) drifts() []wire.Drift {
	var list []wire.Drift
	for _, p := range h.peers {
		if p.drift.parts != 0 {
			list = append(list, wire.Drift{OSD: p.id, Parts: p.drift.parts})
		}
	}
	return list
}

// PeerState is the state of another OSD, as observed through pings.
type PeerState struct {
	OSD     osdmap.OSDID `json:"osd"`
	HeardMS uint64       `json:"heard_ms_ago"` // time since it last replied
	RTTUS   uint64       `json:"rtt_us"`       // average round-trip time
	// how long the peer may stay silent before it is reported as unhealthy
	GraceMS uint64 `json:"grace_ms"`
	Drift   int32  `json:"drift_ppm"`        // how much faster the peer's clock runs; 0 if not measurable
	Unwell  string `json:"unwell,omitempty"` // reason in the failure report; empty if it is healthy
}

// states describes all peers, for operators.
func (h *heartbeats) states() (list []PeerState) {
	for _, p := range h.peers {
		state := PeerState{
			OSD: p.id, HeardMS: uint64(millis(h.now.Mono - p.heard)), RTTUS: uint64(p.rtt.Microseconds()),
			GraceMS: uint64(millis(h.grace(p))), Drift: p.drift.parts,
		}
		if p.isReported() {
			state.Unwell = p.fault.reason.String()
		}
		list = append(list, state)
	}
	return list
}
func millis(d time.Duration) wire.Millis {
	return wire.Millis(min(d/time.Millisecond, 1<<32-1))
}

func micros(d time.Duration) uint32 { return uint32(min(d/time.Microsecond, 1<<32-1)) }

package pg

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// AnswerWithoutCopy replies to a message about a PG that is neither stored on this OSD nor mapped to it. It answers
// queries with "no replica" and pulls and sub-reads with "object absent", so that the primary does not wait. The
// caller does not need to validate the message's interval, round or gids.
func AnswerWithoutCopy(cfg Config, view View, r core.Received) []core.Effect {
	pg := New(cfg)
	pg.m = view.Map
	switch b := r.Body.(type) {
	case *wire.PGQuery:
		// Having no replica does not prove that this OSD never had one, because the store may have lost the transaction
		// that created the PG. The Unconfirmed flag tells the primary whether that is possible.
		info := wire.PGInfo{Unconfirmed: pg.own.isUnconfirmed()}
		pg.sendAbsent(r, &b.PGHead, wire.Control, wire.TypePGNotify, &wire.PGNotify{
			Info: info, None: true, K: b.K, Paged: true,
		})
	case *wire.PGPull:
		pg.sendAbsent(r, &b.PGHead, wire.Bulk, wire.TypePGPush, &wire.PGPush{
			Object: b.Object, Version: b.Need, Pulled: true, Part: b.Part, Absent: true,
		})
	case *wire.SubRead:
		pg.host.emit(core.Reply{To: r.Request, Epoch: pg.Epoch(), Body: &wire.SubReadReply{}})
	default:
		if r.Request != 0 {
			pg.host.emit(core.Drop{To: r.Request})
		}
	}
	return pg.host.effects
}

// sendAbsent sends a reply tagged with the request's interval and round.
func (pg *PG) sendAbsent(r core.Received, asked *wire.PGHead, class wire.Class, t wire.Type, body interface{ Head() *wire.PGHead }) {
	if id, ok := pg.host.osdOf(r.From); ok && asked.To == pg.cfg.GID {
		pg.iv.First = asked.Interval
		pg.host.send(id, class, t, asked.Round, body, nil)
	}
}

package pg

import (
	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// AnswerWithoutCopy answers a message about a PG that is not on this OSD, and is not mapped to it. The answer to a query is
// "none", and that to a pull is "absent", so that the primary does not wait. The OSD has not checked interval, round and gids
// of the message.
func AnswerWithoutCopy(cfg Config, view View, r core.Received) []core.Effect {
	pg := New(cfg)
	pg.m = view.Map
	switch b := r.Body.(type) {
	case *wire.PGQuery:
		info := wire.PGInfo{Unconfirmed: pg.own.isUnconfirmed()} // the store may have lost the PG's creation
		pg.sendAbsent(r, &b.PGHead, wire.Control, wire.TypePGNotify, &wire.PGNotify{Info: info, None: true})
	case *wire.PGPull:
		pg.sendAbsent(r, &b.PGHead, wire.Bulk, wire.TypePGPush, &wire.PGPush{
			Object: b.Object, Version: b.Need, Pulled: true, Part: b.Part, Absent: true,
		})
	default:
		if r.Request != 0 {
			pg.emit(core.Drop{To: r.Request})
		}
	}
	return pg.effects
}

// sendAbsent sends an answer in the interval and round of the request.
func (pg *PG) sendAbsent(r core.Received, asked *wire.PGHead, class wire.Class, t wire.Type, body interface{ Head() *wire.PGHead }) {
	if id, ok := pg.osdOf(r.From); ok && asked.To == pg.cfg.GID {
		pg.iv.First = asked.Interval
		pg.send(id, class, t, asked.Round, body, nil)
	}
}

package pg

import "zeph/pkg/wire"

// Unlogged remembers the results of an OSD's recent writes that failed a condition or changed nothing, so that their
// resends get the same result (9.9). It protects clients that take a late reply for the reply to their resend. Current
// clients do not depend on it, so it is kept only in memory. The zero value is ready to use.
type Unlogged struct {
	newer, older map[wire.Asker]unloggedResult // when newer is full, it replaces older
}

// minUnlogged is how many results Unlogged keeps at least. It keeps at most twice as many, in about 3 MiB.
const minUnlogged = 1 << 14

// unloggedResult is a wire.WriteReply in a fixed size.
type unloggedResult struct {
	version wire.PGVersion
	step    int32     // index of the step that failed
	code    wire.Code // 0 if none did
}

func (u *Unlogged) add(asker wire.Asker, reply *wire.WriteReply) {
	if u.newer == nil || len(u.newer) >= minUnlogged {
		u.older, u.newer = u.newer, map[wire.Asker]unloggedResult{}
	}
	res := unloggedResult{version: reply.Version}
	if last := len(reply.Results) - 1; last >= 0 {
		res.step, res.code = int32(last), reply.Results[last].Code
	}
	u.newer[asker] = res
}

// replyTo returns the reply that a request has had, or nil if none is remembered.
func (u *Unlogged) replyTo(asker wire.Asker) *wire.WriteReply {
	res, ok := u.newer[asker]
	if !ok {
		res, ok = u.older[asker]
	}
	if !ok {
		return nil
	}
	reply := &wire.WriteReply{Version: res.version}
	if res.code != 0 {
		reply.Results = append(make([]wire.Result, res.step), wire.Result{Code: res.code})
	}
	return reply
}

// repeatUnlogged is the step of startWrite that gives a resend the result of its earlier attempt. It must follow
// checkResend, because another primary may have executed the write since.
func (ws *writer) repeatUnlogged(w *write) outcome {
	isForgetful := ws.settings.Buggify != 0 // simulations also check that clients are safe without this help
	if !w.op.write.Resend || isForgetful {
		return undecided
	}
	reply := ws.cfg.Unlogged.replyTo(w.op.asker)
	if reply == nil {
		return undecided
	}
	ws.queue.endOp(w.op, reply, nil, nil)
	return finished
}

package sim

import (
	"errors"
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/wire"
)

// onceChecker compares what a client reports about a write with what the OSDs did with each of its attempts (I5). The
// history reveals a stray write only if someone reads the object in time, whereas this checker sees every reply, even
// one that no client waits for.
type onceChecker struct {
	checker
	// The writes that clients are waiting for, by their first step, which all attempts share. It is never iterated.
	open map[*wire.Step]*watchedWrite
}

// watchedWrite is a write, with all of its attempts.
type watchedWrite struct {
	client, object string
	first          *wire.Step
	executedAs     wire.PGVersion // zero until an OSD acknowledges that it has changed the object
	reported       *objecter.Done // nil until the client has reported a definite result
}

// watch starts to follow a write.
func (ck *onceChecker) watch(client string, write *objecter.Write) *watchedWrite {
	if _, known := ck.c.nameIndex[write.Object.Name]; !known || len(write.Steps) == 0 {
		return nil
	}
	w := &watchedWrite{client: client, object: write.Object.Name, first: &write.Steps[0]}
	ck.open[w.first] = w
	return w
}

// noteCall implements World.onCall.
func (ck *onceChecker) noteCall(call *core.Call) func(reply any) {
	attempt, ok := call.Body.(*wire.Write)
	if !ok || len(attempt.Steps) == 0 {
		return nil
	}
	w := ck.open[&attempt.Steps[0]]
	if w == nil {
		return nil
	}
	return func(body any) {
		if reply, ok := body.(*wire.WriteReply); ok && reply.Modified != 0 && reply.Version != w.executedAs {
			w.executedAs = reply.Version
			ck.check(w)
		}
	}
}

// noteDone records the result that a client has reported. It does nothing if w is nil.
func (ck *onceChecker) noteDone(w *watchedWrite, d objecter.Done) {
	if w == nil {
		return
	}
	delete(ck.open, w.first)
	if !errors.Is(d.Err, objecter.ErrUnknown) {
		w.reported = new(d)
		ck.check(w)
	}
}

func (ck *onceChecker) check(w *watchedWrite) {
	if w.reported == nil || w.executedAs.IsZero() {
		return
	}
	report := func(what string, told any) {
		text := fmt.Sprintf("%s reported %q for a write to %s that was executed as %v",
			w.client, told, w.object, w.executedAs)
		ck.wrongData(what, text, ck.c.objectSubject(w.object))
	}
	if err := w.reported.Err; err != nil {
		report("a failed write took effect (I5)", err)
	} else if v := w.reported.Body.(*wire.WriteReply).Version; v != w.executedAs {
		report("a write took effect again (I5)", v)
	}
}

package mon

import (
	"encoding/json"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A command has one outcome, however often and however late it arrives (protocol 14.2, 14.24). The state stores the
// replies to rejected commands as well as executed ones, because another attempt could arrive when the reason for the
// rejection is gone.

// maxStoredReason limits the stored text of a rejection, in bytes. The text may quote an argument of any length.
const maxStoredReason = 4 << 10

// rejectionKey returns the key under which a request's rejection is stored. It differs from the request's own key,
// because anything that is stored under that counts as a success.
func rejectionKey(request wire.Asker) wire.Asker {
	return wire.Asker{GID: ^request.GID, Request: ^request.Request}
}

// rejected returns the stored rejection of a request, or nil.
func (s *State) rejected(request wire.Asker) *wire.Error {
	an, ok := s.answered(rejectionKey(request))
	var err wire.Error
	if !ok || json.Unmarshal(an.JSON, &err) != nil {
		return nil
	}
	return &err
}

// decides reports whether the draft holds the outcome of a request.
func (d *draft) decides(request wire.Asker) bool {
	return slices.ContainsFunc(d.answers, func(an answer) bool {
		return an.Asker == request || an.Asker == rejectionKey(request)
	})
}

// asFinal marks a definite error as the outcome of all attempts of a request.
func asFinal(err *wire.Error) *wire.Error {
	marked := *err
	marked.Final = err.Code.Outcome() == wire.Definite
	return &marked
}

// replay repeats the stored reply to the command, and reports whether there is one.
func (w *change) replay(l *leader, st *State) bool {
	if an, ok := st.answered(w.key); ok {
		w.answer(l, an)
		return true
	}
	if err := st.rejected(w.key); err != nil {
		w.cancel(l, err)
		return true
	}
	return false
}

// reject fails the command once the draft has stored the rejection. Errors that invite a retry are not stored, and
// neither are a dry run's.
func (w *change) reject(l *leader, d *draft, err *wire.Error) verdict {
	if err.Code.Outcome() != wire.Definite || (args{cmd: w.cmd}).isTrue(dryRun) {
		for _, a := range w.askers {
			l.refuse(a, err)
		}
		return done
	}
	stored := *err
	if len(stored.Text) > maxStoredReason {
		stored.Text = strings.ToValidUTF8(stored.Text[:maxStoredReason], "") + "…"
	}
	d.answers = append(slices.Clip(d.answers), answer{Asker: rejectionKey(w.key), JSON: jsonOf(stored)})
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) { w.cancel(l, err) })
	return planned
}

// absorbResend deals with a membership command if another attempt of it has been decided or is in progress, and reports
// whether it did.
func (ms *membership) absorbResend(a asker, cmd *wire.Command) bool {
	if askers, isChanging := ms.changes[a.key]; isChanging {
		ms.changes[a.key] = append(askers, a)
		return true
	}
	l := ms.lead
	resend := &change{askers: []asker{a}, key: a.key, command: &command{}, cmd: cmd}
	pending := l.queue
	if l.inflight != nil {
		pending = slices.Concat(l.inflight.intents, pending)
	}
	if slices.ContainsFunc(pending, func(in intent) bool { return in.absorb(l, resend) }) {
		return true
	}
	if an, ok := ms.c.st.answered(a.key); ok && cmd.Name == transferCommand {
		ms.c.repeatTransfer(a, cmd, an.Text)
		return true
	}
	return resend.replay(l, ms.c.st)
}

// reject stores the rejection of a membership command, and then replies. It is final only for a transfer, which is
// recorded before it starts. An earlier attempt to add or remove a monitor may have changed the replicated log's
// membership without leaving a record, and may be the very reason for the rejection.
func (ms *membership) reject(a asker, cmd *wire.Command, reason error) {
	err := commandError(cmd, reason)
	if err.Code.Outcome() != wire.Definite {
		ms.c.fail(a, err)
		return
	}
	err.Final = cmd.Name == transferCommand
	ms.lead.enqueue(&change{askers: []asker{a}, key: a.key, command: &command{}, cmd: cmd, rejection: err}, urgent)
}

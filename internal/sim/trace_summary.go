package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/view/sequence"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// drawer is a receiver of a trace that makes a diagram. Only its trace has the additions in this file, none of which
// are hashed.
type drawer interface{ steps() []sequence.Step }

// summary appends a message's content in a few words. For a sub-write, it also appends the client's request id.
func (t *trace) summary(m *message) {
	if sub, ok := m.body.(*wire.SubWrite); ok {
		t.text("op", strconv.FormatUint(sub.Asker.Request, 16))
	}
	if text := summaryOf(m.body, m.bulk); text != "" {
		t.text("summary", text)
	}
}

func summaryOf(body any, bulk []byte) string {
	switch b := body.(type) {
	case *wire.Write:
		return summaryOfWrite(b, bulk)
	case *wire.WriteReply:
		return failureIn(b.Results, fmt.Sprintf("ok, version %v", b.Version))
	case *wire.ReadReply:
		if n := len(b.Results); n > 0 {
			bulk = lastBytes(bulk, b.Results[n-1].Length)
		}
		return failureIn(b.Results, fmt.Sprintf("%s, version %v", excerpt(bulk), b.Version))
	case *wire.SubWrite:
		return fmt.Sprintf("sub-write %s %v", b.Object, b.Version)
	case *wire.SubWriteReply:
		if b.Ack == wire.AckApplied {
			return fmt.Sprintf("stored %v", b.Version)
		}
		return fmt.Sprintf("%v, at %v", b.Ack, b.Version)
	case *wire.SubRead:
		return fmt.Sprintf("sub-read %s %v", b.Object.Name, b.Version)
	case *wire.SubReadReply:
		if b.Shard == 0 {
			return "no such shard"
		}
		return fmt.Sprint("shard ", b.Shard)
	case *wire.PGNotify:
		if b.None {
			return "pg notify: no replica"
		}
		return fmt.Sprintf("pg notify: log at %v", b.Info.LastUpdate)
	case *wire.PGLog:
		return fmt.Sprintf("pg log up to %v", b.Info.LastUpdate)
	case *wire.PGActivate:
		return fmt.Sprintf("pg activate at %v", b.Info.LastUpdate)
	case *wire.PGPull:
		return fmt.Sprintf("pg pull %s %v", b.Object.Name, b.Need)
	case *wire.PGPush:
		if b.Absent {
			return fmt.Sprintf("pg push: no %s %v", b.Object.Name, b.Version)
		}
		return fmt.Sprintf("pg push %s %v", b.Object.Name, b.Version)
	}
	return ""
}

// summaryOfWrite names a write and the payload of its last step, in which the workload's clients put the value.
func summaryOfWrite(w *wire.Write, bulk []byte) string {
	verb, value := "write", ""
	for _, s := range w.Steps {
		switch s.Op {
		case wire.StepRemove:
			verb = "remove"
		case wire.StepIsXattr:
			verb = "swap"
		case wire.StepWrite, wire.StepWriteFull, wire.StepAppend, wire.StepSetXattr, wire.StepSetOmap:
			value = " " + excerpt(lastBytes(bulk, s.Length))
		}
	}
	if len(w.Steps) == 1 && w.Steps[0].Op == wire.StepAppend {
		verb = "append"
	}
	if w.Resend {
		verb = "resend: " + verb
	}
	return verb + " " + w.Object + value
}

// failureIn returns the error of the step that failed, or else the given text.
func failureIn(results []wire.Result, otherwise string) string {
	if i := slices.IndexFunc(results, func(r wire.Result) bool { return r.Code != 0 }); i >= 0 {
		return results[i].Code.Error()
	}
	return otherwise
}

func lastBytes(b []byte, n uint64) []byte { return b[uint64(len(b))-min(n, uint64(len(b))):] }

// excerpt quotes a short value, or the end of a long one, which is where appends show.
func excerpt(value []byte) string {
	const whole, end = 16, 12
	if len(value) <= whole {
		return strconv.Quote(string(value))
	}
	return `"…` + strconv.Quote(string(lastBytes(value, end)))[1:]
}

// traceIfBlocked writes a line for a PG's message that is sent into a partition or to a dead process.
func (s *session) traceIfBlocked(side int, m *message) {
	w := s.w
	if w.trace == nil || w.trace.asides == nil {
		return
	}
	from, to := s.process[side], s.process[1-side]
	about := subjectOf(m.body)
	if m.call != nil && m.kind != requested {
		about = m.call.subject
	}
	if about.pg == (osdmap.PGID{}) || (to.alive() && w.Reaches(from.n, to.n, s.class)) {
		return
	}
	t := w.trace.asides.begin(w.now, to.n.name, "blocked").word("peer", from.n.name).word("type", m.typ.String())
	t.num("sent", uint64(w.now.Microseconds()))
	if m.call != nil {
		t.hex("request", m.call.id)
	}
	t.subject(about).summary(m)
	t.end(nil)
}

// logArgs formats the keys and values of a log line, such as "pg=1.0, state=peering".
func logArgs(args []any) string {
	var pairs []string
	for pair := range slices.Chunk(args, 2) {
		pairs = append(pairs, fmt.Sprintf("%v=%v", pair[0], pair[len(pair)-1]))
	}
	return strings.Join(pairs, ", ")
}

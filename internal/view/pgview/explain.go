package pgview

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Content is a message as the wire carries it.
type Content struct {
	Type  wire.Type
	Epoch osdmap.Epoch
	Asker wire.Asker // the sender's gid and request id
	Body  any
	Bulk  []byte
}

// Explain fills in what a message is for, and its main fields. The message concerns the given PG, whose pool may be
// erasure-coded. e.Reply must be set already.
func (e *Envelope) Explain(c *Content, pg osdmap.PGID, isErasure bool) {
	p := requests[c.Type]
	if e.Reply {
		asked := p
		if p = replies[c.Type]; p.label == "" {
			p = purpose{"done", asked.rule, "This is the reply to the " + asked.label + " message."}
		}
	}
	e.Type = c.Type.String()
	e.Routine = routineOf(c.Type, e.Reply)
	e.set(p)
	e.explainIO(c, isErasure)
	e.explainMaps(c.Body)
	e.explainPeering(c.Body, pg, isErasure)
	e.explainRecovery(c.Body)
	if c.Epoch != 0 {
		e.add("sender's epoch", uint64(c.Epoch))
	}
}

func (e *Envelope) set(p purpose) { e.Label, e.Rule, e.Purpose = p.label, p.rule, p.text }

func (e *Envelope) add(name string, value any) {
	e.Fields = append(e.Fields, Field{name, fmt.Sprint(value)})
}

// explainIO explains the messages of reads and writes.
func (e *Envelope) explainIO(c *Content, isErasure bool) {
	switch b := c.Body.(type) {
	case *wire.Error:
		e.set(rejection)
		e.add("error", b.Error())
	case *wire.Write:
		if b.Resend {
			e.set(resentWrite)
		}
		e.Request, e.Value = RequestOf(c.Asker), Text(c.Bulk)
		e.Encoding = encode(c)
		e.add("object", b.Object)
		e.addPayload(c.Bulk)
		e.add("request id", c.Asker.Request)
	case *wire.WriteReply:
		e.add("version", b.Version)
		if len(b.Results) > 0 {
			e.set(failedWrite)
		}
		e.addFailures(b.Results)
	case *wire.Read:
		e.add("object", b.Object)
	case *wire.ReadReply:
		e.addPayload(c.Bulk)
		e.add("version", b.Version)
		e.addFailures(b.Results)
	case *wire.SubWrite:
		e.add("object", b.Object)
		if isErasure {
			e.set(shardWrite)
			e.add("bytes", len(c.Bulk)) // a shard is not the value, even if it happens to be printable
		} else {
			e.addPayload(c.Bulk)
		}
		e.add("version", b.Version)
		e.add("previous entry", b.Previous)
		e.add("request id", b.Asker.Request)
	case *wire.SubWriteReply:
		if b.Ack != wire.AckApplied {
			e.set(unappliedSubWrite)
			e.add("result", b.Ack)
		}
		e.add("version", b.Version)
	case *wire.SubRead:
		e.add("object", b.Object.Name)
		e.add("version", b.Version)
	case *wire.SubReadReply:
		e.add("shard", b.Shard)
		e.add("bytes", len(c.Bulk))
	}
}

// explainMaps explains the messages that change or carry the map.
func (e *Envelope) explainMaps(body any) {
	switch b := body.(type) {
	case *wire.Failure:
		if b.Withdraw {
			e.set(withdrawal)
		} else {
			e.add("reason", b.Reason)
		}
		e.add("about", b.Target)
	case *wire.CutOff:
		e.add("about", b.OSD)
	case *wire.Forward:
		e.add("request", b.Type)
		e.add("from", b.Entity)
	case *wire.Boot:
		e.add("its newest epoch", uint64(b.Epoch))
	case *wire.UpThru:
		e.add("alive in epoch", uint64(b.Want))
	case *wire.Done:
		if b.Epoch != 0 {
			e.add("shown from epoch", uint64(b.Epoch))
		}
	case *wire.MapHint:
		e.add("newest epoch", uint64(b.Epoch))
	case *wire.GetMaps:
		e.add("changes after epoch", uint64(b.After))
	case *wire.GetMapsReply:
		e.add("newest epoch", uint64(b.Newest))
		e.add("changes", len(b.Changes))
	case *wire.Maps:
		e.add("newest epoch", uint64(b.Newest))
		e.add("changes", len(b.Changes))
	}
}

// explainPeering explains the messages of peering and leases.
func (e *Envelope) explainPeering(body any, pg osdmap.PGID, isErasure bool) {
	switch b := body.(type) {
	case *wire.PGQuery:
		wanted := "where the log ends"
		if b.Log {
			wanted = fmt.Sprint("the log after ", b.After)
		}
		e.add("asks for", wanted)
		e.add("interval since epoch", uint64(b.Interval))
	case *wire.PGNotify:
		if isErasure {
			e.set(shardInfo)
		}
		if b.None {
			e.add("log", "none")
			return
		}
		e.add("log ends at", b.Info.LastUpdate)
		e.add("last epoch started", uint64(b.Info.LES))
		e.add("missing objects", b.Info.Missing)
	case *wire.PGLog:
		e.add("log ends at", b.Info.LastUpdate)
		e.addEntries(b.Entries)
	case *wire.PGActivate:
		e.add("log ends at", b.Info.LastUpdate)
		e.addEntries(b.Entries)
	case *wire.PGActivated:
		e.add("log ends at", b.Info.LastUpdate)
		e.add("missing objects", len(b.Missing))
	case *wire.PGHistory:
		e.add("last epoch started", uint64(b.HistoryLES))
		e.add("last epoch clean", uint64(b.LEC))
		if isErasure {
			e.add("settled up to", b.Settled)
		}
	case *wire.PGLeases:
		lease := LeaseIn(b, pg)
		e.add("round", lease.Number)
		e.add("duration", fmt.Sprint(lease.Length/1000, " ms"))
		if lease.Ack {
			e.set(leaseGrant)
		}
	}
}

// explainRecovery explains the messages of recovery.
func (e *Envelope) explainRecovery(body any) {
	switch b := body.(type) {
	case *wire.PGReserve:
		e.add("step", b.Step)
	case *wire.PGPull:
		e.add("object", b.Object.Name)
		e.add("version", b.Need)
	case *wire.PGPush:
		e.add("object", b.Object.Name)
		e.add("version", b.Version)
	case *wire.PGPushed:
		e.add("object", b.Object.Name)
		e.add("version", b.Version)
	case *wire.PGBundle:
		if len(b.Objects) != 1 {
			e.add("objects", len(b.Objects))
			return
		}
		e.set(requests[unbundled[b.Step]])
		e.add("object", b.Objects[0].Object.Name)
		e.add("version", b.Objects[0].Version)
	}
}

// unbundled has the message for which each kind of bundle stands. A bundle of one object is shown as that message.
var unbundled = map[wire.Bundling]wire.Type{
	wire.BundlePull: wire.TypePGPull, wire.BundlePulled: wire.TypePGPush,
	wire.BundlePush: wire.TypePGPush, wire.BundlePushed: wire.TypePGPushed,
}

func (e *Envelope) addPayload(bulk []byte) {
	if text := Text(bulk); text != "" {
		e.add("value", text)
	} else {
		e.add("bytes", len(bulk))
	}
}

func (e *Envelope) addFailures(results []wire.Result) {
	for _, r := range results {
		if r.Code != 0 {
			e.add("error", r.Code.Error())
		}
	}
}

// listedEntries is how many of a message's log entries are named.
const listedEntries = 6

func (e *Envelope) addEntries(entries []wire.PGEntry) {
	var versions []string
	if len(entries) > listedEntries {
		versions, entries = []string{"…"}, entries[len(entries)-listedEntries:]
	}
	for i := range entries {
		versions = append(versions, entries[i].Version.String())
	}
	if len(versions) == 0 {
		versions = []string{"none"}
	}
	e.add("entries", strings.Join(versions, ", "))
}

// LeaseIn returns a PG's lease request or grant in a batch. Its Number is 0 if there is none.
func LeaseIn(batch *wire.PGLeases, pg osdmap.PGID) wire.PGLease {
	for _, lease := range batch.Leases {
		if osdmap.PGID(lease.PG) == pg {
			return lease
		}
	}
	return wire.PGLease{}
}

// RequestOf returns the text that identifies a client's request.
func RequestOf(a wire.Asker) string {
	return strconv.FormatUint(uint64(a.GID), 16) + "/" + strconv.FormatUint(a.Request, 16)
}

// longestText is the size in bytes of the largest payload that is shown.
const longestText = 64

// Text returns a payload if it is a short, printable text, and otherwise "".
func Text(payload []byte) string {
	if len(payload) > longestText || !utf8.Valid(payload) {
		return ""
	}
	if strings.ContainsFunc(string(payload), unicode.IsControl) {
		return ""
	}
	return string(payload)
}

package osd

import (
	"encoding/json"
	"strconv"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// commands executes operator commands.
type commands struct {
	*env
	gate     *gate
	pgs      *pgSet
	gaps     *gaps
	ops      *ops
	settings *clusterSettings
	numbers  func() Numbers                   // returns the reply to "osd stats"
	toPG     func(osdmap.PGID, core.Received) // passes a command to the PG that executes it

	pages    *paged.Cache // large replies, other than that to "export maps"
	exported []byte       // cached reply to "export maps", which the client fetches in parts

	exportsDue  []core.Request // the requests for "export maps" that wait for the next read
	isExporting bool           // such a read is running
}

// run executes an operator's command. Commands about a PG are only handled by its primary, except for "pg query", which
// any OSD with a replica can serve.
func (c *commands) run(m core.Received, cmd *wire.Command) {
	if what := c.gate.commandBeyondCaps(&m, cmd); what != "" {
		c.gate.noAccess(&m, what)
		return
	}
	if offset, _ := cmd.Arg("offset"); paged.IsLater(cmd) && offset != "0" && cmd.Name != "export maps" {
		page, err := c.pages.Later(c.now.Mono, m.From, cmd)
		c.replyPage(m.Request, page, err, true)
		return
	}
	switch cmd.Name {
	case "osd stats":
		c.answer(m, cmd, c.numbers())
	case "osd ops":
		c.answer(m, cmd, c.ops.inProgress())
	case "config show":
		c.answer(m, cmd, c.settings.shown())
	case "tap":
		c.tap(cmd.Args, func(ev core.Answered) { c.tapped(m.Request, ev) })
	case "osd kept", "osd release":
		c.gaps.release(cmd.Name == "osd release", func(r any) { c.answer(m, cmd, r) })
	case "export maps":
		c.exportMaps(m.Request, cmd)
	default:
		c.pgCommand(m, cmd)
	}
}

// tapped replies to the "tap" command, which shows the messages that this OSD has recently sent and received.
func (c *commands) tapped(to core.Request, ev core.Answered) {
	if ev.Err != nil {
		c.fail(to, wire.Denied.Errorf("%v", ev.Err))
		return
	}
	c.reply(to, ev.Body, ev.Bulk)
}

func (c *commands) pgCommand(m core.Received, cmd *wire.Command) {
	arg, ok := cmd.Arg("pg")
	if !ok {
		c.fail(m.Request, wire.Denied.Errorf("osd.%d: unknown command %q", int32(c.cfg.ID), cmd.Name))
		return
	}
	id, err := osdmap.ParsePGID(arg)
	if err != nil {
		c.fail(m.Request, wire.Denied.Errorf("%v", err))
		return
	}
	s := c.pgs.get(id)
	if s == nil {
		at, _ := c.cur.PG(id)
		c.fail(m.Request, wire.WrongPrimary.Errorf("osd.%d has no pg %v, its primary is %v", int32(c.cfg.ID), id, at.ActingPrimary))
		return
	}
	if cmd.Name == "pg query" {
		c.answer(m, cmd, s.pg.Explain())
		return
	}
	if !s.primary() {
		at, _ := c.cur.PG(id)
		c.fail(m.Request, wire.WrongPrimary.Errorf("pg %v: its primary is %v", id, at.ActingPrimary))
		return
	}
	c.toPG(id, m)
}

// exportMaps replies with one part of the OSD's stored maps and settings, encoded as a wire.Kept. zeph-mon recover can
// use this data to rebuild the monitors while the OSDs keep running.
func (c *commands) exportMaps(to core.Request, cmd *wire.Command) {
	from, ok := c.offset(to, cmd)
	if !ok {
		return
	}
	if from > 0 {
		c.answerPart(to, c.exported, from)
		return
	}
	c.exportsDue = append(c.exportsDue, to)
	c.readExport()
}

// readExport reads the maps once for all requests that are waiting, so that a crowd does not get a copy each.
func (c *commands) readExport() {
	if c.isExporting || len(c.exportsDue) == 0 {
		return
	}
	requests := c.exportsDue
	c.exportsDue, c.isExporting = nil, true
	c.read(func(r store.Reader) any {
		kept, err := ReadKept(r)
		if err != nil {
			return err
		}
		return kept.Encode()
	}, func(result any) {
		b, ok := result.([]byte)
		if ok {
			c.exported = b
		}
		for _, to := range requests {
			if ok {
				c.answerPart(to, b, 0)
			} else {
				c.fail(to, wire.Internal.Errorf("read maps: %v", result))
			}
		}
		c.isExporting = false
		c.readExport()
	})
}

// answer encodes a value as JSON and replies with its first page.
func (c *commands) answer(m core.Received, cmd *wire.Command, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		c.fail(m.Request, wire.Internal.Errorf("%v", err))
		return
	}
	page, busy := c.pages.First(c.now.Mono, m.From, cmd, b)
	c.replyPage(m.Request, page, busy, cmd.Name != "osd release")
}

// replyPage replies with a page, or with the error of looking for it.
func (c *commands) replyPage(to core.Request, page paged.Page, err *wire.Error, isReadOnly bool) {
	if err != nil {
		c.fail(to, err)
		return
	}
	body := &wire.CommandReply{Epoch: c.epoch(), Size: page.Size, Checksum: page.Checksum}
	if to != 0 {
		c.emit(core.Reply{To: to, Epoch: c.epoch(), Body: body, Bulk: page.Bulk, ReadOnly: isReadOnly})
	}
}

// offset returns a command's "offset" argument, which defaults to 0. If the argument is invalid, it fails the command
// and returns false.
func (c *commands) offset(to core.Request, cmd *wire.Command) (int, bool) {
	s, ok := cmd.Arg("offset")
	if !ok {
		return 0, true
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 {
		c.fail(to, wire.Denied.Errorf("offset %q: expected a number", s))
		return 0, false
	}
	return n, true
}

// answerPart replies with one page of b, starting at the given offset.
func (c *commands) answerPart(to core.Request, b []byte, from int) {
	from = min(from, len(b))
	c.replyPage(to, paged.Page{Bulk: b[from:min(from+paged.PageBytes, len(b))], Size: uint64(len(b))}, nil, true)
}

// pageCacheBytes limits the large replies that an OSD keeps while clients fetch them.
const pageCacheBytes = 8 << 20

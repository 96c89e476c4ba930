package mon

import (
	"slices"
	"strconv"

	"zeph/pkg/wire"
)

// page is an answer that is too large for one message. The leader keeps it for a while, so that the asker can fetch the rest.
type page struct {
	gid  wire.GID
	name string
	json []byte
}

// pages has the newest long answers, at most keptPages of them.
type pages []page

const keptPages = 4

// keep stores the answer to a command of a run, in place of an earlier one.
func (ps *pages) keep(gid wire.GID, cmd *wire.Command, b []byte) {
	all := slices.DeleteFunc(*ps, func(p page) bool { return p.gid == gid && p.name == cmd.Name })
	all = append(all, page{gid, cmd.Name, b})
	*ps = all[max(0, len(all)-keptPages):]
}

// isPageRequest reports whether a command asks for a further part of an answer.
func isPageRequest(cmd *wire.Command) bool { _, given := cmd.Arg("offset"); return given }

// find returns the answer of which a run asks for a further part, and where that part begins.
func (ps pages) find(gid wire.GID, cmd *wire.Command) (b []byte, offset uint64, _ *wire.Error) {
	text, _ := cmd.Arg("offset")
	offset, err := strconv.ParseUint(text, 10, 32)
	i := slices.IndexFunc(ps, func(p page) bool { return p.gid == gid && p.name == cmd.Name })
	if err != nil || i < 0 {
		return nil, 0, wire.Overtaken.Errorf("%s: the rest of this answer is no longer available; repeat the command", cmd.Name)
	}
	return ps[i].json, offset, nil
}

// replyPage sends the part of an answer that begins at offset.
func (l *leader) replyPage(a asker, b []byte, offset uint64) {
	n := uint64(len(b))
	from := min(offset, n)
	to := min(from+pageBytes, n)
	l.c.reply(a, &wire.CommandReply{Epoch: l.c.st.Epoch(), Size: n}, b[from:to])
}

package mon

import (
	"slices"
	"strconv"

	"zeph/pkg/wire"
)

// page is a reply that is too large for one message. The leader caches it so that the client can fetch the rest.
type page struct {
	gid  wire.GID
	name string
	json []byte
}

// pages holds the most recent large replies, up to keptPages.
type pages []page

const keptPages = 4

// keep caches the reply to a client's command, replacing any earlier reply to the same command.
func (ps *pages) keep(gid wire.GID, cmd *wire.Command, b []byte) {
	all := slices.DeleteFunc(*ps, func(p page) bool { return p.gid == gid && p.name == cmd.Name })
	all = append(all, page{gid, cmd.Name, b})
	*ps = all[max(0, len(all)-keptPages):]
}

// isPageRequest reports whether a command asks for a later page of a reply.
func isPageRequest(cmd *wire.Command) bool { _, given := cmd.Arg("offset"); return given }

// find returns the cached reply that a client is paging through, and the requested offset.
func (ps pages) find(gid wire.GID, cmd *wire.Command) (b []byte, offset uint64, _ *wire.Error) {
	text, _ := cmd.Arg("offset")
	offset, err := strconv.ParseUint(text, 10, 32)
	i := slices.IndexFunc(ps, func(p page) bool { return p.gid == gid && p.name == cmd.Name })
	if err != nil || i < 0 {
		return nil, 0, wire.Overtaken.Errorf("%s: the rest of this reply is no longer available; repeat the command", cmd.Name)
	}
	return ps[i].json, offset, nil
}

// replyPage sends the page of a reply that starts at offset.
func (l *leader) replyPage(a asker, b []byte, offset uint64) {
	n := uint64(len(b))
	from := min(offset, n)
	to := min(from+pageBytes, n)
	l.c.reply(a, &wire.CommandReply{Epoch: l.c.st.Epoch(), Size: n}, b[from:to])
}

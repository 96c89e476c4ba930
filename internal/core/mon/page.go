package mon

import (
	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/pkg/wire"
)

// pageCacheBytes limits the large replies that the leader keeps while clients fetch them.
const pageCacheBytes = 64 << 20

// peer returns the client that has sent the request, even if another monitor has forwarded it.
func (a asker) peer() core.Peer { return core.Peer{Entity: a.entity, GID: a.key.GID} }

// laterPage replies to the request for a later page of a query's result.
func (l *leader) laterPage(a asker, cmd *wire.Command) {
	page, err := l.pages.Later(l.c.now.Mono, a.peer(), cmd)
	if err != nil {
		l.c.fail(a, err)
		return
	}
	l.replyPage(a, page)
}

func (l *leader) replyPage(a asker, page paged.Page) {
	l.c.reply(a, &wire.CommandReply{Epoch: l.c.st.Epoch(), Size: page.Size, Checksum: page.Checksum}, page.Bulk)
}

package osd

import (
	"errors"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

func isShardRead(body any) bool {
	read, ok := body.(*wire.Read)
	return ok && read.Shard != 0
}

func isValidShardRead(read *wire.Read, bulk int) bool {
	s := read.Steps
	return read.Object != "" && len(read.Object) <= store.MaxName && len(read.Namespace) <= store.MaxNamespace &&
		read.Snap == 0 && len(s) == 2 && wire.CheckSteps(s, wire.InRead, bulk) == nil &&
		s[0].Op == wire.StepIsVersion && s[1].Op == wire.StepRead && s[1].Length > 0 && s[1].Length <= store.MaxWrite
}

// readShard serves a client that the primary has referred to this OSD (protocol 23.14). The request names the version
// that it wants, so it needs no lock or lease, and bypasses the PG.
func (c *Core) readShard(to core.Request, read *wire.Read, bulk int) {
	if !isValidShardRead(read, bulk) {
		c.ops.end(to)
		c.fail(to, wire.Malformed.Errorf("a shard read needs a name, a version, up to 16 MiB and no snapshot"))
		return
	}
	id := osdmap.PGID(read.PG).Pool
	pool, _ := c.cur.Map().Pool(id)
	object := placement.Object{Name: read.Object, Namespace: read.Namespace, Key: read.Key}
	k := store.Key{Pool: id, Hash: object.Hash(&pool), Namespace: read.Namespace, Name: read.Object}
	token := c.token()
	c.reads[token] = func(result any) {
		if !c.ops.has(to) { // the OSD is stopping, and has failed the request
			return
		}
		switch result := result.(type) {
		case core.Reply:
			result.To, result.Epoch = to, c.epoch()
			c.ops.replied(result)
			c.emit(result)
		case *wire.Error:
			c.ops.end(to)
			c.fail(to, result)
		}
	}
	do := func(r store.Reader) any { return shardReply(r, k, read) }
	c.emit(core.Read{Token: token, Client: true, For: to, Do: do})
}

// shardReply reads a range of the local shard, and returns a core.Reply or a *wire.Error. It does I/O, so it runs
// outside the state machine.
func shardReply(r store.Reader, k store.Key, read *wire.Read) any {
	version, off, n := read.Steps[0].Version, read.Steps[1].Offset, read.Steps[1].Length
	isWanted := func(info store.Info) bool { return info.Version == store.Version(version) && info.Shard == read.Shard }
	var reply core.Reply
	info, err := r.Stat(k)
	if err == nil && isWanted(info) {
		if read.Verifies {
			reply.Sections = store.Locate(r, k, off, n)
		}
		if reply.Sections == nil {
			reply.Bulk, info, err = r.Read(nil, k, off, n)
			n = uint64(len(reply.Bulk))
		} else { // a write may have replaced the shard just before it was located
			info, err = r.Stat(k)
		}
	}
	switch {
	case err != nil && !errors.Is(err, store.ErrNotFound):
		return wire.Damaged.Errorf("shard %d of object %v: %v", read.Shard, k, err)
	case err != nil || !isWanted(info):
		return wire.Mismatch.Errorf("this OSD does not have shard %d of object %v at version %v", read.Shard, k, version)
	}
	reply.Body = &wire.ReadReply{
		Version: version, Size: info.Size, Results: []wire.Result{{}, {Length: n}}, Unverified: reply.Sections != nil,
	}
	return reply
}

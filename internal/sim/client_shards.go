package sim

import (
	"errors"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/wire"
)

// Like the client library, simulated clients offer to fetch the shards of erasure-coded objects themselves (protocol
// 23.14). The objecter makes the decisions. The library verifies the result against a checksum and reads it again if
// that fails, but here nothing is retried, so that the checkers see whatever the OSDs have returned.

const (
	// sumLength is the length of the checksum that the library stores, without which a primary makes no referral.
	sumLength = 16
	// minSummed is the size from which the objects of a load get a checksum. Smaller ones are never referred.
	minSummed = 256 << 10
)

// referSmallReads makes primaries refer reads of any size in every other generated run with Options.Erasure, so that
// the usual workload takes this path under faults.
func (s *settings) referSmallReads(o *Options) {
	if len(o.Erasure) > 0 && !o.Mixed && o.Seed%2 == 1 {
		s.PG.MinDirect = 1
	}
}

// offersShards reports whether the usual workload offers to fetch the shards of a register.
func (cl *client) offersShards(object string) bool {
	return cl.c.cfg.PG.MinDirect != 0 && cl.c.poolOf(object).K > 0
}

// withDataFirst undoes the order of a read whose data came last, because only the last step can be referred.
func withDataFirst(reply wire.ReadReply, bulk []byte) (*wire.ReadReply, []byte) {
	last := len(reply.Results) - 1
	at := len(bulk) - min(len(bulk), int(reply.Results[last].Length))
	reply.Results = slices.Concat(reply.Results[last:], reply.Results[:last])
	return &reply, slices.Concat(bulk[at:], bulk[:at])
}

// sumSteps returns the step that keeps the checksum of a load's object as the library would, if it matters, and the
// length of its payload. size is the object's new size, or 0 if the request changes only a part of it.
func (l *load) sumSteps(pool, size int) ([]wire.Step, int) {
	step := wire.Step{Op: wire.StepSetXattr, Name: wire.SumAttr}
	switch {
	case l.c.pools[pool].K == 0:
		return nil, 0
	case size >= minSummed:
		l.set.hasSums, step.Length = true, sumLength
	case !l.set.hasSums:
		return nil, 0
	}
	return []wire.Step{step}, int(step.Length)
}

// put passes the event of an open request to the objecter.
func (cl *client) put(ev core.Event) {
	if read, ok := ev.(objecter.Read); ok && read.PreferShards {
		cl.open[read.Token.N].offer = &read
	}
	if write, ok := ev.(objecter.Write); ok {
		cl.open[write.Token.N].watched = cl.set.once.watch(cl.n.name, &write)
	}
	cl.n.Put(ev)
}

// referral is a read whose shards are being fetched.
type referral struct {
	read   objecter.Read
	done   objecter.Done // the primary's reply
	parts  []objecter.Read
	shards [][]byte // nil for a load, whose data is not checked
	left   int      // parts in flight
	err    error    // the first failure
}

// followReferral reports whether the result of a request is a referral, in which case the request stays open.
func (cl *client) followReferral(r *request, d objecter.Done) bool {
	offer := r.offer
	r.offer = nil
	reply, _ := d.Body.(*wire.ReadReply)
	if offer == nil || d.Err != nil || len(reply.Holders) == 0 {
		return false
	}
	parts, err := offer.ShardReads(reply)
	if err != nil || len(parts) == 0 {
		cl.set.violation("a referral is malformed", cl.n.name+" read "+offer.Object.Name)
		return false
	}
	ref := &referral{read: *offer, done: d, parts: parts}
	if cl.set.load == nil {
		for range reply.Holders {
			ref.shards = append(ref.shards, make([]byte, reply.Size))
		}
	}
	cl.referrals = append(cl.referrals, ref)
	if len(cl.referrals) <= objecter.MaxReferrals {
		cl.fetchShards(ref)
	}
	return true
}

// fetchShards starts the reads of a referral, and cancels the rest when one fails.
func (cl *client) fetchShards(ref *referral) {
	ref.left = len(ref.parts)
	for i := range ref.parts {
		part := &ref.parts[i]
		cl.submit(func(token core.Token) core.Event {
			part.Token, part.Timeout = token, ref.read.Timeout
			return *part
		}, func(d objecter.Done) {
			switch {
			case d.Err == nil && ref.shards != nil:
				copy(ref.shards[part.Shard-1][part.Steps[1].Offset:], d.Bulk)
			case d.Err != nil && ref.err == nil:
				ref.err = d.Err
				for _, other := range ref.parts {
					cl.n.Put(objecter.Cancel{Token: other.Token})
				}
			}
			ref.left--
			if ref.left == 0 {
				cl.endReferral(ref)
			}
		})
	}
}

// endReferral completes or repeats the original read, and lets the next referral start.
func (cl *client) endReferral(ref *referral) {
	cl.referrals = slices.DeleteFunc(cl.referrals, func(other *referral) bool { return other == ref })
	if len(cl.referrals) >= objecter.MaxReferrals {
		cl.fetchShards(cl.referrals[objecter.MaxReferrals-1])
	}
	if errors.Is(ref.err, objecter.ErrAskPrimary) {
		cl.c.countRareState("client asks the primary after a shard has failed")
		ref.read.PreferShards = false
		cl.put(ref.read)
		return
	}
	d := ref.done
	d.Err, d.Epoch = ref.err, max(d.Epoch, cl.epoch)
	if d.Err == nil {
		cl.c.countRareState("client has fetched the shards of a read")
	}
	if d.Err == nil && ref.shards != nil {
		reply, last := *d.Body.(*wire.ReadReply), len(ref.read.Steps)-1
		data := joinShards(ref.shards)[ref.read.Steps[last].Offset:]
		reply.Results = append(slices.Clone(reply.Results[:last]), wire.Result{Length: uint64(len(data))})
		d.Body, d.Bulk = &reply, slices.Concat(d.Bulk, data)
	}
	cl.execute(cl.n, d)
}

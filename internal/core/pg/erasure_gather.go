package pg

import (
	"slices"
	"time"

	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// gatherer collects shards of one version of an object, for reads, partial writes and recovery in an erasure-coded pool
// (23.13, 23.14). It first asks only the shards that hold the wanted bytes. If one of them is unavailable, corrupt or
// slow, it collects the same columns from any k shards, from which the bytes can be decoded.
//
// A reply is accepted only if it has the requested version, and its shard number is the one stored with the object. Any
// replica is therefore a safe source, including strays and replicas that list the object as missing.
type gatherer struct {
	*env
	own      *localReplica
	group    *group
	recovery losses
	scrub    scrubs

	jobs []*gathering // in arrival order, until their results are released
}

// shardedObject identifies the version of an object whose shards are wanted.
type shardedObject struct {
	key     store.Key
	version wire.PGVersion
	size    uint64
}

// gathering is one job of the gatherer.
type gathering struct {
	shardedObject
	class     wire.Class // wire.Data for a client, wire.Bulk for recovery
	stretches []*stretch
	completed int // number of complete stretches
	memory    claim
	started   bool
	corrupt   bool            // a source has reported corruption
	reported  shardSet        // the members' shards that have been reported as bad
	then      func(*gathered) // shard numbers already reported as corrupt or absent
}

// stretch tracks the shard requests and the received shard data for one of the byte ranges that a job reads.
type stretch struct {
	erasure.Object                 // the pieces received so far
	wanted         []erasure.Range // offset range wanted from each shard; index 0 is shard 1
	hull           erasure.Range   // smallest range that covers all ranges in wanted
	decoding       bool            // the wanted shards cannot all be read directly
	complete       bool            // enough data has arrived to read or decode all of wanted
	requests       []*shardRequest
}

// gathered is the result of a job.
type gathered struct {
	outcome gatherOutcome
	corrupt bool              // a source has reported corruption
	objects []*erasure.Object // if complete: the pieces for each requested range
	release func()            // must be called once objects is no longer in use
}

type gatherOutcome uint8

const (
	gatherComplete    gatherOutcome = iota
	gatherUndecodable               // every source has replied, and fewer than k have the bytes
	gatherOutdated                  // the log has another version of the object
)

// readRanges collects ranges of an object's data for a client. If there are too few shards, the object becomes unfound.
func (ga *gatherer) readRanges(o shardedObject, ranges []erasure.Range, then func(*gathered)) {
	job := &gathering{shardedObject: o, class: wire.Data, then: func(got *gathered) {
		if got.outcome == gatherUndecodable {
			ga.recovery.markUndecodable(o.key, o.version, got.corrupt)
		}
		then(got)
	}}
	code := ga.host.code()
	for _, r := range ranges {
		wanted := make([]erasure.Range, code.K)
		for i := range wanted {
			wanted[i] = code.Columns(i+1, r)
		}
		job.stretches = append(job.stretches, &stretch{wanted: wanted, hull: code.Hull(r)})
	}
	ga.add(job)
}

// readShard collects the data that recovery needs to rebuild a range of columns (offsets) of a shard.
func (ga *gatherer) readShard(o shardedObject, shard uint8, columns erasure.Range, then func(*gathered)) {
	s := &stretch{wanted: append(make([]erasure.Range, shard-1, shard), columns), hull: columns}
	ga.add(&gathering{shardedObject: o, class: wire.Bulk, stretches: []*stretch{s}, then: then})
}

// add queues a job. It starts in afterEvent, so its callback never runs before the caller has returned.
func (ga *gatherer) add(job *gathering) {
	for _, s := range job.stretches {
		s.Code, s.Size = ga.host.code(), job.size
		job.memory.bytes += uint64(s.K) * s.hull.Len()
	}
	ga.jobs = append(ga.jobs, job)
	ga.host.claimMemory(&job.memory)
}

// afterEvent starts the jobs that have been granted their memory.
func (ga *gatherer) afterEvent() {
	for {
		at := slices.IndexFunc(ga.jobs, func(job *gathering) bool { return job.memory.granted && !job.started })
		if at < 0 {
			return
		}
		ga.jobs[at].started = true
		ga.advance(ga.jobs[at], ga.jobs[at].stretches...)
	}
}

// tick retries failed requests, and falls back to decoding from other shards if a source is slow.
func (ga *gatherer) tick() {
	for _, job := range slices.Clone(ga.jobs) {
		for _, s := range job.stretches {
			s.requests = slices.DeleteFunc(s.requests, func(r *shardRequest) bool { return r.state == requestFailed })
		}
		if job.started {
			ga.advance(job, job.stretches...)
		}
	}
}

// advance sends the next shard requests for the given stretches (byte ranges) of a job, or finishes the job. A reply
// advances only the stretch that it belongs to, because a job may have thousands of stretches.
func (ga *gatherer) advance(job *gathering, stretches ...*stretch) {
	if job.then == nil {
		return
	}
	if !ga.isNewest(job.shardedObject) {
		ga.finish(job, gatherOutdated)
		return
	}
	for _, s := range stretches {
		switch {
		case s.complete:
		case s.canReadWanted():
			s.complete = true
			job.completed++
		case !ga.requestMore(job, s):
			ga.finish(job, gatherUndecodable)
			return
		}
	}
	if job.completed == len(job.stretches) {
		ga.finish(job, gatherComplete)
	}
}

// isNewest reports whether o's version is the object's newest according to the PG log. Only that version may be
// requested, because a stray would roll back newer writes in order to serve an older one.
func (ga *gatherer) isNewest(o shardedObject) bool {
	e := ga.own.lastLogged(o.key)
	return e == nil || versionAfter(e) == o.version
}

func (s *stretch) canReadWanted() bool {
	for i, columns := range s.wanted {
		if !s.CanRead(i+1, columns) {
			return false
		}
	}
	return true
}

func (ga *gatherer) finish(job *gathering, outcome gatherOutcome) {
	got := &gathered{outcome: outcome, corrupt: job.corrupt, release: func() { ga.release(job) }}
	for _, s := range job.stretches {
		got.objects = append(got.objects, &s.Object)
	}
	then := job.then
	job.then = nil
	then(got)
}

// release frees the memory of a finished job.
func (ga *gatherer) release(job *gathering) {
	for _, s := range job.stretches {
		for _, p := range s.Pieces {
			ga.host.recycle(p.Data)
		}
	}
	ga.jobs = slices.DeleteFunc(ga.jobs, func(other *gathering) bool { return other == job })
	ga.host.releaseMemory(&job.memory)
}

// stop abandons all jobs at the end of the interval.
func (ga *gatherer) stop() {
	for _, job := range slices.Backward(ga.jobs) { // newest first, so that no waiting job is granted memory
		ga.host.releaseMemory(&job.memory)
	}
}

// isIdle reports whether the gatherer needs no ticks.
func (ga *gatherer) isIdle() bool { return len(ga.jobs) == 0 }

// waitsFor returns what a client's read of an object's shards is waiting for, or false if there is no such read.
func (ga *gatherer) waitsFor(k store.Key) (Waits, bool) {
	var ids []osdmap.OSDID
	for _, job := range ga.jobs {
		if job.key != k || job.class != wire.Data {
			continue
		}
		if !job.started {
			return Waits{Text: "for memory to collect the object's shards"}, true
		}
		for _, s := range job.stretches {
			for _, r := range s.requests {
				if r.state != requestReplied && r.peer != nil && !slices.Contains(ids, r.peer.id) {
					ids = append(ids, r.peer.id)
				}
			}
		}
	}
	return Waits{"for shards of the object from " + namesOf(ids), ids}, len(ids) > 0
}

// patience returns how long a job waits for a source before it falls back to decoding from other shards. Large reads
// get more time, because under load a second attempt would only add to the queues.
func (job *gathering) patience(columns erasure.Range) time.Duration {
	if job.class == wire.Bulk {
		return 2 * time.Second
	}
	return 100*time.Millisecond + time.Duration(columns.Len()>>10)*250*time.Microsecond
}

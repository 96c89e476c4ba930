package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// writeLog records the writes to objects for the web UI. Its maps are never iterated.
type writeLog struct {
	timed   map[objectID]*TimedWrite // latest write to each object; recorded only while a viewer is attached
	puts    map[objectID]*putResult  // the latest put step for each object
	content []byte                   // what the next put step writes instead of zeros
	stored  int                      // total size of the content passed to Put so far, in bytes

	recent  []*stepOperation // the latest put and get steps, oldest first
	changes uint64           // how often such a step has started or ended
}

// objectID identifies an object in the default namespace.
type objectID struct {
	pool osdmap.PoolID
	name string
}

// putResult is the outcome of a put step's write.
type putResult struct {
	done bool
	err  error
}

// TimedWrite holds the timings of a completed write.
type TimedWrite struct {
	PG      osdmap.PGID
	Version wire.PGVersion
	Primary osdmap.OSDID
	At      time.Duration // when the reply arrived; see Live.Now
	Total   time.Duration // latency as seen by the caller, including retries
	Took    time.Duration // from the last attempt to the reply
	Sends   int           // number of attempts
	Times   *wire.Times   // the OSDs' latency breakdown
}

// maxContent limits the total size of the files that a live run stores, because every replica is held in memory.
const maxContent = 64 << 20

// Put executes a scenario step of type put, writing the given content instead of the default zeros. The trace does not
// depend on the content, so a replay that writes zeros produces the same trace. The write is still in flight when Put
// returns; see LivePool.Stored.
func (l *Live) Put(s scenario.Step, content []byte) error {
	log := &l.run.clients.writes
	switch {
	case s.Do != "put" || s.Bytes != len(content):
		return fmt.Errorf("%v: expected a put step for %d bytes", &s, len(content))
	case log.stored+len(content) > maxContent:
		return fmt.Errorf("a simulated run can store %d MiB in total: restart it to store more", maxContent>>20)
	}
	log.content = content
	err := l.Do(s)
	log.content = nil
	return err
}

// put writes the object of a put step through the operator's client.
func (st *stepRun) put(s *scenario.Step) {
	c, log := st.c, &st.clients.writes
	data := log.content
	log.content, log.stored = nil, log.stored+len(data)
	if s.Value != "" {
		data = []byte(s.Value)
	} else if len(data) != s.Bytes {
		data = make([]byte, s.Bytes)
	}
	object := objecter.Object{Pool: objecter.Pool{Name: cmp.Or(s.Pool, c.pools[0].Name)}, Name: s.Object}
	pool, _ := c.state().Map().PoolNamed(object.Pool.Name) // if the pool does not exist, the write fails
	result, began := new(putResult), c.w.now
	if log.puts == nil {
		log.puts = make(map[objectID]*putResult)
	}
	log.puts[objectID{pool.ID, s.Object}] = result
	end := st.beginOperation(st.operator.client, "write", object, data)
	st.operator.submit(func(t core.Token) core.Event {
		return objecter.Write{Token: t, Object: object, Steps: []wire.Step{{Op: wire.StepWriteFull, Length: uint64(len(data))}}, Bulk: data}
	}, func(d objecter.Done) {
		*result = (putResult{true, d.Err})
		end(nil, d.Err)
		if d.Err != nil {
			st.story.narrate("sim", fmt.Sprintf("%v failed: %v", s, d.Err))
		}
		op := &history.Operation{Kind: history.Write, Begin: began, Outcome: outcomeFor(d.Err)}
		st.gauge.countOp(op, outcomeOf(op))
		log.complete(object.Name, c.w.now-began, &d)
	})
}

// Stored reports whether the latest put step for an object has completed, and returns its error if it failed.
func (p *LivePool) Stored(name string) (bool, error) {
	result := p.writes.puts[objectID{p.Pool.ID, name}]
	if result == nil {
		return false, errors.New("the run was restarted before the write completed")
	}
	return result.done, result.err
}

// LastWrite returns the timings of the latest write to an object, or nil if there are none.
func (p *LivePool) LastWrite(name string) *TimedWrite {
	return p.writes.timed[objectID{p.Pool.ID, name}]
}

// timeWrite makes the OSDs time each client write, and records the result when the reply arrives. This does not change
// the run, because taking timings costs no virtual time.
func (v *viewer) timeWrite(from *Node, m *message, about subject) {
	c, log := v.c, &v.r.clients.writes
	switch body := m.body.(type) {
	case *wire.Write:
		m.trace = cmp.Or(m.trace, 1)
	case *wire.WriteReply:
		if log.timed == nil {
			log.timed = make(map[objectID]*TimedWrite)
		}
		id := objectID{about.pg.Pool, about.object}
		primary := osdmap.OSDID(slices.Index(c.osds, from)) // -1 if the sender is an OSD's duplicate daemon (twin)
		switch old := log.timed[id]; {
		case refused(body), old != nil && old.Version.Compare(body.Version) >= 0:
		// The reply to a resent write has no timings if an earlier attempt had already executed the write.
		case body.Times == nil, primary < 0:
			delete(log.timed, id)
		default:
			took := c.w.now - m.call.began
			log.timed[id] = &TimedWrite{about.pg, body.Version, primary, c.w.now - c.began, took, took, 1, body.Times}
		}
	}
}

// complete adds the client-side data to a write's timings: the total latency and the number of attempts.
func (log *writeLog) complete(name string, total time.Duration, d *objecter.Done) {
	reply, _ := d.Body.(*wire.WriteReply)
	if w := log.timed[objectID{d.PG.Pool, name}]; w != nil && reply != nil && w.Version == reply.Version {
		w.Total, w.Sends = total, d.Sends
	}
}

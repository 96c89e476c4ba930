package osd

import (
	"slices"
	"time"

	"zeph/pkg/store"
)

// commits measures the store's commit latency by submitting small probe writes. In this file's identifiers, "proof"
// means a probe write.
type commits struct {
	*env
	last  time.Duration // when any transaction last became durable
	idle  bool          // the last durable transaction was a probe write
	asked bool          // a probe write is in flight

	progress time.Duration // when the store last made progress within a commit; 0 if none is running

	proved time.Duration   // when the last probe write was submitted
	took   []time.Duration // latencies of the most recent probe writes, oldest first
}

const (
	proofAfter = 500 * time.Millisecond // delay between the last write and a probe
	proofEvery = time.Second            // probe interval while the store has other writes
	proofRest  = 2 * time.Second        // probe interval while the store is idle
	// number of latency samples kept; enough for typical to detect a slowdown within 7 probes
	keptCommits = 9
	// a probe is ignored if this many bytes are queued, because it would measure queueing delay
	crowded = 2 << 20
)

var proofKey = store.Key{Name: "proof"}

// noteDurable records that a transaction from the OSD or a PG has completed.
func (d *commits) noteDurable() { d.last, d.idle = d.now.Mono, false }

// noteStats records what the store's latest statistics say about its progress.
func (d *commits) noteStats() {
	d.progress = 0
	if d.stats.Stalled > 0 {
		d.progress = d.now.Mono - d.stats.Stalled
	}
}

// proveDisk submits a probe write if no write has become durable for a while, and once a second under load. Every ping
// reply (pong) reports how long the current commit has been running, so probes let peers notice a hung disk even when
// the OSD is idle (protocol 15.1).
func (d *commits) proveDisk() {
	if !d.now.After(d.proofDue()) {
		return
	}
	d.asked, d.proved = true, d.now.Mono
	before := d.queued()
	t := new(store.Txn)
	t.WriteFull(proofKey, nil)
	d.submit(t, func() {
		d.idle, d.asked = true, false
		if max(before, d.queued()) < crowded {
			d.note(d.now.Mono - d.proved)
			d.disk.Latency = slices.Min(d.took)
		}
	})
}

// queued returns how many bytes are in the store's queue. The statistics cover all of them, but may be out of date.
func (d *commits) queued() uint64 { return max(d.stats.InFlight, uint64(d.disk.Queued())) }

// proofDue returns when to submit the next probe write. While the store is idle, probes are timed to coincide with the
// OSD's other periodic work, which avoids extra wakeups.
func (d *commits) proofDue() time.Duration {
	if d.asked {
		return never
	}
	after, every := proofAfter, proofEvery
	if d.idle {
		after, every = proofRest, proofRest
	}
	shift := d.shift(after)
	withOthers := (d.last+tickEvery-shift+after-1)/after*after + shift
	return min(withOthers, d.last+after, d.proved+every)
}

// note records the latency of a probe write.
func (d *commits) note(took time.Duration) {
	if len(d.took) == keptCommits {
		d.took = d.took[1:]
	}
	d.took = append(d.took, took)
}

// typical returns the lower quartile of the recorded latencies, or 0 if there are none. A disk that is briefly busy
// still has some fast commits, whereas a slow disk has none.
func (d *commits) typical() time.Duration {
	if len(d.took) == 0 {
		return 0
	}
	sorted := slices.Clone(d.took)
	slices.Sort(sorted)
	return sorted[len(sorted)/4]
}

// reported returns the commit latency for the monitors. No probe is measured while the disk is crowded, so a disk that
// cannot keep up reports the latency of its large writes.
func (d *commits) reported() time.Duration { return max(d.typical(), d.disk.Strain(d.now.Mono)) }

// diskHangs reports whether the disk has been hung for so long that peers are about to report this OSD as failed. The
// OSD then stops requesting leases until the disk recovers. Its last lease therefore expires at about the time it is
// marked down, so the next primary waits only briefly, if at all, before serving (protocol 6.5).
func (d *commits) diskHangs() bool {
	// An idle store is probed less often, so do not count the idle time before the probe as a hang.
	since := max(d.last, d.proved-proofAfter)
	// A long commit that makes progress is slow, not hung. Its mere start, which the store also counts, proves nothing.
	if d.progress > max(d.last, d.proved)+tickEvery {
		since = d.progress
	}
	return d.asked && d.now.Mono-since > d.set.HeartbeatGrace*3/4
}

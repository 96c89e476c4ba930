package osd

import (
	"slices"
	"time"

	"zeph/pkg/store"
)

// commits measures the store's commit latency. A "proof" is a small probe write that the OSD submits for this purpose.
type commits struct {
	*env
	last  time.Duration // when any transaction last became durable
	idle  bool          // the last durable transaction was a proof
	asked bool          // the last proof is not durable yet

	proved time.Duration   // when the last proof was submitted
	took   []time.Duration // latencies of the most recent proofs, oldest first
}

const (
	proofAfter  = 500 * time.Millisecond // time between the last write and a proof
	proofEvery  = time.Second            // interval between proofs while there are other writes
	proofRest   = 2 * time.Second        // interval between proofs while the store is idle
	keptCommits = 9                      // capacity of took; the result of typical follows a change within seven proofs
	crowded     = 2 << 20                // with this many bytes queued, a proof measures the queue and not the disk
)

var proofKey = store.Key{Name: "proof"}

// noteDurable records that a transaction from the OSD or a PG has completed.
func (d *commits) noteDurable() { d.last, d.idle = d.now.Mono, false }

// proveDisk submits a proof if no write has become durable for a while, and once a second under load. Every pong
// reports how long the current commit has been running, so proofs let peers notice a hung disk even when the OSD is
// idle (protocol 15.1).
func (d *commits) proveDisk() {
	if !d.now.After(d.proofDue()) {
		return
	}
	d.asked, d.proved = true, d.now.Mono
	before := d.stats.InFlight
	t := new(store.Txn)
	t.WriteFull(proofKey, nil)
	d.submit(t, func() {
		d.idle, d.asked = true, false
		if max(before, d.stats.InFlight) < crowded {
			d.note(d.now.Mono - d.proved)
		}
	})
}

// proofDue returns when to submit the next proof. While the store is idle, proofs are timed to coincide with the OSD's
// other periodic work.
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

// note records how long a proof took.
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

// diskHangs reports whether the disk has been hung for so long that peers are about to report this OSD. The OSD then
// stops requesting leases until the disk recovers. As a result, its last lease expires at about the time the OSD is
// marked down, so the next primary has little or no wait (protocol 6.5).
func (d *commits) diskHangs() bool {
	since := max(d.last, d.proved-proofAfter) // an idle store goes longer between writes
	return d.asked && d.now.Mono-since > d.set.HeartbeatGrace*3/4
}

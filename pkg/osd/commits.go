package osd

import (
	"slices"
	"time"

	"zeph/pkg/store"
)

// commits measures how quickly the store makes transactions durable. A proof is a small write that this OSD submits to find that out.
type commits struct {
	*env
	last  time.Duration // when any transaction last became durable
	idle  bool          // that was a proof
	asked bool          // the last proof is not durable yet

	proved time.Duration   // when the last proof was submitted
	took   []time.Duration // how long the last proofs took to become durable, the oldest first
}

const (
	proofAfter  = 500 * time.Millisecond // time between the last write and a proof
	proofEvery  = time.Second            // interval of proofs while there are writes
	proofRest   = 2 * time.Second        // interval of proofs without writes in between
	keptCommits = 9                      // length of took: typical follows a change after seven proofs
	crowded     = 2 << 20                // bytes: if the store has as many to write, a proof waits for them, and does not measure the disk
)

var proofKey = store.Key{Name: "proof"}

// noteDurable records that a transaction of the OSD or of a PG has ended.
func (d *commits) noteDurable() { d.last, d.idle = d.now.Mono, false }

// proveDisk submits a proof if no write has become durable for a while, and once a second beside writes. Every pong says how long the commit in progress
// has taken. So with proofs, peers notice a disk that hangs even if the OSD is idle (protocol 15.1).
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

// proofDue returns when to submit the next proof. While the store is idle, that is when other periodic work is due, too.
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

// typical returns the lower quartile of the recorded durations, or 0 if there are none. A disk that is busy for some seconds still has some quick
// commits, but a slow disk has none.
func (d *commits) typical() time.Duration {
	if len(d.took) == 0 {
		return 0
	}
	sorted := slices.Clone(d.took)
	slices.Sort(sorted)
	return sorted[len(sorted)/4]
}

// diskHangs reports whether the disk has hung for so long that the peers will report this OSD soon. Then this OSD requests no more leases, until the
// disk works again. So its last lease ends at about the time at which the osdmap has it down, and the next primary hardly has to wait (protocol 6.5).
func (d *commits) diskHangs() bool {
	since := max(d.last, d.proved-proofAfter) // an idle store has nothing to write for a longer time
	return d.asked && d.now.Mono-since > d.set.HeartbeatGrace*3/4
}

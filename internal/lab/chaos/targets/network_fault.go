package targets

import (
	"errors"
	"slices"
	"sync"

	"zeph/internal/lab"
)

// labCut returns the partition that implements a network fault in a lab. A power loss is simulated by silently dropping
// packets, because otherwise the kernel would refuse connections to the killed process.
func (f *Fault) labCut() lab.Cut {
	c := lab.Cut{Daemon: f.Daemon, From: f.From, Direction: lab.Direction(f.Way), Refuse: f.Verb == "refuse", Large: f.Verb == "shrink"}
	c.Loss = int(f.Loss) * 100
	if f.Verb == "block" {
		c.Port = f.Text
	}
	return c
}

// delayQueues holds the packet delay queues, keyed by fault. The queues run in this process.
type delayQueues struct {
	mu  sync.Mutex
	all []delayQueue
}

type delayQueue struct {
	fault string
	queue *lab.Queue
}

func (d *delayQueues) add(f Fault, q *lab.Queue) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.all = append(d.all, delayQueue{f.String(), q})
}

// undo undoes a delay fault. It calls heal to remove the rules that direct packets to the fault's queue, and then
// closes the queue.
func (d *delayQueues) undo(f Fault, heal func(lab.Cut) error) error {
	d.mu.Lock()
	i := slices.IndexFunc(d.all, func(one delayQueue) bool { return one.fault == f.String() })
	if i < 0 {
		d.mu.Unlock()
		return nil
	}
	q := d.all[i].queue
	d.all = slices.Delete(d.all, i, i+1)
	d.mu.Unlock()
	cut := f.labCut()
	cut.Queue = q.Number
	return errors.Join(heal(cut), q.Close())
}

// close closes all queues. The rules that send packets to them must be removed first.
func (d *delayQueues) close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	err := InParallel(d.all, func(one delayQueue) error { return one.queue.Close() })
	d.all = nil
	return err
}

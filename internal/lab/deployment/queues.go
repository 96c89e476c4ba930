package deployment

import (
	"errors"
	"slices"
	"sync"

	"zeph/internal/fault"
	"zeph/internal/lab"
)

// queues holds the packets that the packet filter delays or throttles. This process serves the queues, so those faults
// lose their effect when it exits.
type queues struct {
	mu   sync.Mutex
	open []openQueue
}

type openQueue struct {
	fault fault.Fault
	queue *lab.Queue
}

// add opens the queue that a fault needs, if any, in a network namespace, and then calls inject with its number set.
func (q *queues) add(f fault.Fault, namespace string, inject func(fault.Fault) error) (err error) {
	var queue *lab.Queue
	switch f.Verb {
	case fault.Delay:
		queue, err = lab.OpenQueue(namespace, f.Delay)
	case fault.Choke:
		queue, err = lab.OpenThrottle(namespace, f.Rate)
	default:
		return inject(f)
	}
	if err != nil {
		return err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	f.Queue = queue.Number
	if err := inject(f); err != nil {
		return errors.Join(err, queue.Close())
	}
	q.open = append(q.open, openQueue{f, queue})
	return nil
}

// remove calls undo, and then closes the fault's queue. Like the list, it picks the oldest of several equal faults.
func (q *queues) remove(f fault.Fault, undo func() error) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	err := undo()
	if i := slices.IndexFunc(q.open, func(one openQueue) bool { return f.IsLike(&one.fault) }); i >= 0 {
		err = errors.Join(err, q.open[i].queue.Close())
		q.open = slices.Delete(q.open, i, i+1)
	}
	return err
}

// close closes all queues, which releases their packets.
func (q *queues) close() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	errs := inParallel(q.open, func(one openQueue) error { return one.queue.Close() })
	q.open = nil
	return errors.Join(errs...)
}

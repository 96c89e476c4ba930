package lab

import (
	"context"
	"errors"
	"time"
)

// CanDelay returns nil if this machine can delay packets, and otherwise an error that explains why not.
func CanDelay() error {
	if err := CanCut(""); err != nil {
		return err
	}
	q, err := OpenQueue("", 0)
	if err != nil {
		return err
	}
	return q.Close()
}

// Delay adds latency to the packets that match c, until Heal is called. The packets are held in a netfilter queue that
// the calling process services, so the delay also ends when that process exits.
func (l *Lab) Delay(ctx context.Context, c Cut, by time.Duration) (*Queue, error) {
	return l.addQueueRule(ctx, c, func(namespace string) (*Queue, error) { return OpenQueue(namespace, by) })
}

// Throttle limits the packets that match c to a combined rate in bytes per second, until Heal is called. Packets that
// exceed the rate are queued. The calling process services the queue, so throttling ends when that process exits.
func (l *Lab) Throttle(ctx context.Context, c Cut, rate int) (*Queue, error) {
	return l.addQueueRule(ctx, c, func(namespace string) (*Queue, error) { return OpenThrottle(namespace, rate) })
}

// addQueueRule opens a queue and adds a packet filter rule that sends packets to it.
func (l *Lab) addQueueRule(ctx context.Context, c Cut, open func(namespace string) (*Queue, error)) (*Queue, error) {
	s, err := l.load()
	if err != nil {
		return nil, err
	}
	namespace := ""
	if s.Netns {
		namespace = l.namespace(router)
	}
	q, err := open(namespace)
	if err != nil {
		return nil, err
	}
	c.Queue = q.Number
	if err := l.Cut(ctx, c); err != nil {
		return nil, errors.Join(err, q.Close())
	}
	return q, nil
}

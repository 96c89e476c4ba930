package hostaddr

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// The system's resolver waits 5 s for a dead DNS server before it asks the next, which is longer than a dial may take.
// So a lookup outlives the caller that has started it, and its answer serves the next attempt.

const (
	lookupLimit = time.Minute            // enough for several dead servers and search domains
	freshWait   = 250 * time.Millisecond // how long a lookup may take before the previous answer is used
	maxNames    = 1024
)

// resolver runs at most one lookup for each name, and remembers the last answer.
type resolver struct {
	ask func(ctx context.Context, host string) ([]netip.Addr, error)

	mu    sync.Mutex
	names map[string]*lookup // the newest lookup of each name
}

type lookup struct {
	began    time.Time
	previous []netip.Addr
	done     chan struct{} // closed once the following fields are set
	ips      []netip.Addr
	err      error
}

var system = &resolver{names: map[string]*lookup{}, ask: askSystem}

func askSystem(ctx context.Context, host string) (ips []netip.Addr, err error) {
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	for _, a := range found {
		ip, _ := netip.AddrFromSlice(a.IP)
		ips = append(ips, ip.Unmap().WithZone(a.Zone))
	}
	return ips, err
}

// LookUp returns the addresses of a host, or a *net.DNSError. While DNS is slow or down, it returns the last answer.
func LookUp(ctx context.Context, host string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	return system.lookUp(ctx, host)
}

func (r *resolver) lookUp(ctx context.Context, host string) ([]netip.Addr, error) {
	l := r.start(host)
	var isSlow <-chan time.Time
	if len(l.previous) > 0 {
		isSlow = time.After(time.Until(l.began.Add(freshWait)))
	}
	select {
	case <-l.done:
		return slices.Clone(l.ips), l.err
	case <-isSlow:
		return slices.Clone(l.previous), nil
	case <-ctx.Done():
		return nil, &net.DNSError{Name: host, Err: "no reply from DNS yet", IsTimeout: true, UnwrapErr: ctx.Err()}
	}
}

// start returns the lookup of a name that is in progress, starting one if necessary.
func (r *resolver) start(host string) *lookup {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := &lookup{began: time.Now(), done: make(chan struct{})}
	if last := r.names[host]; last != nil {
		select {
		case <-last.done:
			l.previous = last.ips
		default:
			return last
		}
	} else if len(r.names) >= maxNames {
		clear(r.names)
	}
	r.names[host] = l
	go func() {
		defer close(l.done)
		ctx, cancel := context.WithTimeout(context.Background(), lookupLimit)
		defer cancel()
		l.ips, l.err = r.ask(ctx, host)
		if failure, ok := errors.AsType[*net.DNSError](l.err); ok && !failure.IsNotFound && len(l.previous) > 0 {
			l.ips, l.err = l.previous, nil
		}
	}()
	return l
}

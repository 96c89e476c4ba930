package realtime

import (
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// measured records the start times of effects that the core has asked to have timed. Usually there are none, in which
// case the end method costs only one atomic load.
type measured struct {
	count atomic.Int32 // number of entries in the map "began", readable without the lock

	mu    sync.Mutex
	began map[core.Token]time.Duration
}

func (m *measured) begin(t core.Token, now time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.began == nil {
		m.began = make(map[core.Token]time.Duration)
	}
	m.began[t] = now
	m.count.Store(int32(len(m.began)))
}

// end returns how long the effect with the given token took, or 0 if it was not measured.
func (m *measured) end(t core.Token, clock func() time.Duration) wire.Micros {
	if m.count.Load() == 0 {
		return 0
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	began, ok := m.began[t]
	if !ok {
		return 0
	}
	delete(m.began, t)
	m.count.Store(int32(len(m.began)))
	return max(1, wire.MicrosOf(clock()-began))
}

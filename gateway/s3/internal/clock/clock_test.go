package clock

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/monpoll"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	decade = 3650 * 24 * time.Hour
	down   = time.Duration(1) // in place of a monitor's offset
)

// machines models the clocks of a gateway and its monitors, as offsets from the true time. The first monitor leads.
type machines struct {
	mu       sync.Mutex
	gateway  time.Duration
	mons     []time.Duration
	skews    []time.Duration // as the leader last measured them
	measured time.Time
	reported string // the last skew_ms

	isDeposed bool // the leader still replies, but the others no longer report to it
	barriers  int
	polls     monpoll.Fallback
}

func (m *machines) do(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *machines) local() (now time.Time) {
	m.do(func() { now = time.Now().Add(m.gateway) })
	return now
}

// measure lets the monitors report to the leader, unless they did in the last 3 s. The caller holds m.mu.
func (m *machines) measure() {
	if m.isDeposed || time.Since(m.measured) < 3*time.Second {
		return
	}
	m.skews, m.measured = nil, time.Now()
	for _, offset := range m.mons {
		m.skews = append(m.skews, offset-m.mons[0])
	}
}

func (m *machines) MonCommand(ctx context.Context, name string, args client.Args) (answer *client.Answer, err error) {
	err = m.polls.Send(ctx, name, args, func(args map[string]string) error {
		answer, err = m.serve(name, args)
		return err
	})
	return answer, err
}

func (m *machines) serve(name string, args client.Args) (*client.Answer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measure()
	allowsStale := args["allow_stale"] == "true"
	if !allowsStale {
		m.barriers++
	}
	var reply any
	switch {
	case m.mons[0] == down:
		return nil, client.ErrTimeout
	case name == "status":
		reply = status.Status{TimeMS: osdmap.UnixMilli(time.Now().Add(m.mons[0]).UnixMilli())}
	case name == "mon ls":
		var list status.MonList
		for i, skew := range m.skews {
			list.Mons = append(list.Mons, status.Mon{Voter: true, Leader: i == 0, Heard: m.mons[i] != down,
				Seconds: int64(time.Since(m.measured) / time.Second), SkewMS: skew.Milliseconds()})
		}
		reply = list
	default:
		m.reported = args["skew_ms"]
		return nil, errors.New("the report was lost")
	}
	text, err := json.Marshal(reply)
	return &client.Answer{JSON: text}, err
}

// start runs a Clock until the test ends.
func (m *machines) start(t *testing.T, log slog.Handler) *Clock {
	c := New(m, m.local)
	c.Sync(t.Context())
	go c.Run(t.Context(), slog.New(log))
	return c
}

// pass advances the fake time.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestDecisions(t *testing.T) {
	type offsets = []time.Duration
	const minutes = 10 * time.Minute
	for name, c := range map[string]struct {
		gateway        time.Duration
		mons           offsets
		stamp, passed  time.Duration
		retain, agreed error
	}{
		"all right":        {0, offsets{0}, 0, 0, nil, nil},
		"gateway ahead":    {decade, offsets{0}, decade, 0, ErrSkew, ErrSkew},
		"gateway behind":   {-decade, offsets{0, 0, 0}, 0, -decade, ErrSkew, ErrSkew},
		"minutes ahead":    {minutes, offsets{0}, 0, 0, nil, nil},
		"minutes behind":   {-minutes, offsets{0}, 0, -minutes, nil, nil},
		"leader ahead":     {0, offsets{decade, 0, 0}, 0, 0, nil, nil},
		"follower behind":  {0, offsets{0, -decade, 0}, 0, 0, nil, nil},
		"with the leader":  {decade, offsets{decade, 0, 0}, decade, 0, ErrSkew, ErrSkew},
		"monitors ahead":   {0, offsets{0, decade, decade}, decade, 0, ErrSkew, ErrSkew},
		"monitors behind":  {0, offsets{-decade}, 0, -decade, ErrSkew, ErrSkew},
		"one monitor down": {0, offsets{0, down, 0}, 0, 0, nil, nil},
		"split, ahead":     {decade, offsets{decade, down, 0}, decade, decade, nil, ErrUnknown},
		"split, behind":    {-decade, offsets{-decade, down, 0}, 0, -decade, ErrSkew, ErrSkew},
		"two against two":  {0, offsets{0, 0, -decade, -decade}, 0, 0, nil, ErrUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				clock := (&machines{gateway: c.gateway, mons: c.mons}).start(t, slog.DiscardHandler)
				clock.Await(t.Context())
				now := clock.Now()
				if stamp, err := now.Stamp(); err != nil || time.Until(stamp) != c.stamp {
					t.Errorf("a write is dated %v ahead, %v; want %v", time.Until(stamp), err, c.stamp)
				}
				if _, err := now.RetainFrom(); !errors.Is(err, c.retain) {
					t.Errorf("RetainFrom returned %v, want %v", err, c.retain)
				}
				if passed, err := now.Agreed(); !errors.Is(err, c.agreed) || time.Until(passed) != c.passed {
					t.Errorf("Agreed is %v ahead, %v; want %v, %v", time.Until(passed), err, c.passed, c.agreed)
				}
			})
		})
	}
}

// TestLeaderJumps moves the clock of a machine with the leader and the gateway, at each phase of the monitors' reports.
// The stale offsets must never make the wrong time count.
func TestLeaderJumps(t *testing.T) {
	for delay := time.Duration(0); delay < 15*time.Second; delay += 700 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			m := &machines{mons: make([]time.Duration, 3)}
			c := m.start(t, slog.DiscardHandler)
			pass(delay)
			m.do(func() {
				m.measure()
				m.gateway, m.mons[0] = decade, decade
			})
			for range 100 {
				if passed, err := c.Now().Passed(); err == nil && passed.After(time.Now()) {
					t.Fatalf("after a jump at %v, %v counts as passed", delay, passed)
				}
				pass(200 * time.Millisecond)
			}
			if _, err := c.Now().Passed(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestStartDuringElection starts a gateway while only one right monitor has reported to a wrong leader. Writes must
// wait for the third monitor, instead of permanently getting the leader's date.
func TestStartDuringElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machines{mons: []time.Duration{decade, 0, down}}
		c := m.start(t, slog.DiscardHandler)
		pass(retry)
		if stamp, err := c.Now().Stamp(); !errors.Is(err, ErrUnknown) {
			t.Errorf("before the third report, a write is dated %v ahead, %v", time.Until(stamp), err)
		}
		m.do(func() { m.mons[2], m.measured = 0, time.Time{} })
		c.Await(t.Context())
		if stamp, err := c.Now().Stamp(); err != nil || !stamp.Equal(time.Now()) {
			t.Errorf("a write is dated %v ahead, %v", time.Until(stamp), err)
		}
	})
}

// TestOutage checks that without monitors, writes go on once the time has been read, but nothing expires.
func TestOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machines{gateway: -time.Minute, mons: []time.Duration{down}}
		c := m.start(t, slog.DiscardHandler)
		if _, err := c.Now().Stamp(); !errors.Is(err, ErrUnknown) {
			t.Errorf("before the first reading, Stamp returned %v", err)
		}
		m.do(func() { m.mons[0] = 0 })
		c.Await(t.Context())
		m.do(func() { m.mons[0] = down })
		pass(time.Hour)
		if from, err := c.Now().RetainFrom(); err != nil || !from.Equal(time.Now()) {
			t.Errorf("a retention starts at %v, %v", from, err)
		}
		if _, err := c.Now().Passed(); !errors.Is(err, ErrUnknown) {
			t.Errorf("Passed returned %v", err)
		}
	})
}

// lockedLog collects log lines under the lock of its machines.
type lockedLog struct {
	m    *machines
	text string
}

func (l *lockedLog) Write(line []byte) (int, error) {
	l.m.do(func() { l.text += string(line) })
	return len(line), nil
}

func TestReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machines{mons: make([]time.Duration, 3)}
		log := &lockedLog{m: m}
		m.start(t, slog.NewTextHandler(log, nil))
		for _, step := range []struct {
			gateway          time.Duration
			reported, logged string
		}{{0, "", ""}, {-time.Hour, "-3600000", "60 min 0 s behind"}, {time.Minute, "0", "agrees"}} {
			m.do(func() { m.gateway, log.text = step.gateway, "" })
			pass(2 * trustFor)
			m.do(func() {
				loggedOnce := strings.Contains(log.text, step.logged) && strings.Count(log.text, "\n") <= 1
				if m.reported != step.reported || !loggedOnce {
					t.Errorf("at %v, the gateway reported %q and logged %q", step.gateway, m.reported, log.text)
				}
			})
		}
	})
}

func TestPollsWriteNoBarriers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machines{mons: []time.Duration{0, 0, 0}}
		c := m.start(t, slog.DiscardHandler)
		pass(time.Minute)
		if _, err := c.Now().Agreed(); err != nil || m.barriers > 0 {
			t.Errorf("got %d barriers, and the error %v", m.barriers, err)
		}
	})
}

// A deposed leader whose clock jumps with the gateway's must not make objects expire.
func TestDeposedLeaderConfirmsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machines{mons: []time.Duration{0, 0, 0}}
		c := m.start(t, slog.DiscardHandler)
		pass(time.Minute)
		m.do(func() { m.isDeposed, m.mons[0], m.gateway = true, decade, decade })
		for range 2 * trustFor / time.Second {
			pass(time.Second)
			if passed, _ := c.Now().Passed(); passed.After(time.Now()) {
				t.Fatalf("%v counts as passed", passed)
			}
		}
		if _, err := c.Now().Passed(); !errors.Is(err, ErrUnknown) {
			t.Errorf("got %v, want ErrUnknown", err)
		}
	})
}

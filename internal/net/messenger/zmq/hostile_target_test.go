package zmq_test

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// target is a daemon under attack, with an honest client that it must serve throughout.
type target struct {
	t      testing.TB
	m      *messenger.Messenger
	client *honestClient

	mu      sync.Mutex
	held    []*messenger.Message // requests with the text holdText; answerHeld replies to them
	reports []string             // texts of the reports that have arrived
}

// Entity names and gids used in these tests. By default, each rawClient is client.intruder with a unique gid.
const (
	daemonName = "osd.1"
	daemonGID  = wire.GID(7)
)

var clusterID = [16]byte{4: 'z', 15: 1}

// maxWait is the timeout of every wait in a test.
const maxWait = testenv.Patience

// holdText is the text of an echo that gets no reply until answerHeld is called.
const holdText = "hold"

// startTarget starts a daemon with all endpoints, and connects the honest client.
func startTarget(t testing.TB, limits messenger.Limits, change ...func(*messenger.Config)) *target {
	t.Helper()
	s := &target{t: t}
	cfg := messenger.Config{
		Entity: entityNamed(t, daemonName), GID: daemonGID, FSID: clusterID,
		// The TCP timeout is long, so that only the messenger's Limits disconnect peers.
		Transport: transportOf(t)(zmq.Settings{Unacknowledged: 10 * maxWait}),
		Listen: map[string]string{
			"control": "tcp://127.0.0.1:0", "data": "tcp://127.0.0.1:0",
			messenger.Hints: "tcp://127.0.0.1:0", messenger.Reports: "tcp://127.0.0.1:0",
		},
		Handler: s.handle, Limits: limits, Poison: true,
	}
	for _, f := range change {
		f(&cfg)
	}
	var err error
	if s.m, err = messenger.New(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.m.Close(context.Background()) })
	t.Cleanup(s.answerHeld)
	s.client = connectHonest(t, s.m, 1)
	if err := s.client.call(0); err != nil { // ensures that the daemon has counted the session
		t.Fatal(err)
	}
	return s
}

func entityNamed(t testing.TB, name string) wire.Entity {
	t.Helper()
	e, err := wire.ParseEntity(name)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// handle replies to an echo request with the request's own bulk payload, or with the requested number of zero bytes.
func (s *target) handle(m *messenger.Message) {
	var ask wire.Echo
	switch err := m.Parse(&ask); {
	case m.Type == wire.TypeNote && m.Request == 0:
		s.note(m)
	case m.Request == 0:
	case err != nil:
		_ = m.Fail(err)
	case ask.Text == holdText:
		s.mu.Lock()
		s.held = append(s.held, m)
		s.mu.Unlock()
		return
	case ask.Reply > 0:
		_ = m.Reply(&messenger.Message{Body: m.Body, Bulk: make([]byte, ask.Reply-1)})
	default:
		m.Retain()
		_ = m.Reply(&messenger.Message{Body: m.Body, Bulk: m.Bulk, Free: m.Release})
	}
	m.Release()
}

func (s *target) note(m *messenger.Message) {
	var note wire.Note
	if m.Parse(&note) != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reports = append(s.reports, note.Text)
}

func (s *target) receivedReports() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.reports...)
}

func (s *target) heldRequests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.held)
}

// answerHeld replies to the requests that were held.
func (s *target) answerHeld() {
	s.mu.Lock()
	held := s.held
	s.held = nil
	s.mu.Unlock()
	for _, m := range held {
		_ = m.Reply(&messenger.Message{Body: append([]byte(nil), m.Body...)})
		m.Release()
	}
}

// whileServing runs attack while the honest client keeps making calls.
func (s *target) whileServing(attack func()) {
	s.t.Helper()
	stop, result := make(chan struct{}), make(chan error, 1)
	go func() { result <- s.client.work(stop) }()
	func() {
		defer close(stop)
		attack()
	}()
	if err := <-result; err != nil {
		s.t.Error("the honest client was disturbed: ", err)
	}
}

// sessions returns the open sessions with peers whose name starts with name.
func (s *target) sessions(name string) (all []messenger.LinkStats) {
	for _, l := range s.m.Stats().Links {
		if l.Open && strings.HasPrefix(l.Peer, name) {
			all = append(all, l)
		}
	}
	return all
}

// waitForRawSessionsToEnd waits until the daemon has no open or half-open session with a rawClient.
func (s *target) waitForRawSessionsToEnd() {
	s.t.Helper()
	waitFor(s.t, "the sessions of raw clients have ended", func() bool {
		for _, l := range s.m.Stats().Links {
			if !l.Open || strings.HasPrefix(l.Peer, rawName) {
				return false
			}
		}
		return true
	})
}

// waitForFreeMemory waits until no traffic class has any bytes held or queued.
func (s *target) waitForFreeMemory() {
	s.t.Helper()
	waitFor(s.t, "all memory is free", func() bool {
		for _, c := range s.m.Stats().Classes {
			if c.Held != 0 || c.Queued != 0 {
				return false
			}
		}
		return true
	})
}

// waitFor waits until a condition holds.
func waitFor(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(maxWait); !holds(); yield() {
		if time.Now().After(end) {
			t.Fatalf("timeout after %v: %s", maxWait, what)
		}
	}
}

// yield lets other goroutines and processes run between two checks of a condition.
func yield() {
	runtime.Gosched()
	time.Sleep(time.Millisecond)
}

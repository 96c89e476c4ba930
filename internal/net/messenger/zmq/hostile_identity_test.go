package zmq_test

import (
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// wantAnswers checks that the next replies have the given texts, in any order.
func (raw *rawClient) wantAnswers(texts ...string) {
	raw.t.Helper()
	want := make(map[string]bool)
	for _, text := range texts {
		want[text] = true
	}
	for range texts {
		a, err := raw.readMessage()
		if err != nil || !want[a.text()] || a.Session != raw.id {
			raw.t.Errorf("received %q of session %v, %v; want %q of %v", a.body, a.Session, err, texts, raw.id)
			return
		}
		delete(want, a.text())
	}
}

// Two connections may announce the same ZMTP identity in their READY commands. Each still receives only its own
// replies.
func TestHostileSameIdentity(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	var twins [2]*rawClient
	for n := range twins {
		twins[n] = s.dialRaw("data")
		twins[n].identity = "client.honest"
		twins[n].openSession()
	}
	s.whileServing(func() { wantOwnAnswers(s, twins[0], twins[1]) })
}

// Two incarnations of one entity get their own replies.
func TestHostileSameEntity(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	a, b := s.dialRaw("data").openSession(), s.dialRaw("data").openSession()
	s.whileServing(func() { wantOwnAnswers(s, a, b) })
}

// A peer that uses the honest client's name but a different gid receives only its own replies.
func TestHostileSameName(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	a, b := s.dialRaw("data"), s.dialRaw("data").openSession()
	a.entity = entityNamed(t, "client.honest")
	a.openSession()
	s.whileServing(func() { wantOwnAnswers(s, a, b) })
}

// wantOwnAnswers checks that each client receives only its own replies when both send concurrent requests with the same
// ids, some of which get delayed replies.
func wantOwnAnswers(s *target, a, b *rawClient) {
	s.t.Helper()
	for range 20 {
		b.request = a.request
		_, _ = a.write(a.echo("of a", nil)), b.write(b.echo("of b", nil))
		_, _ = a.write(a.echo(holdText, nil)), b.write(b.echo(holdText, nil))
		a.wantAnswers("of a")
		b.wantAnswers("of b")
		waitFor(s.t, "two requests are held", func() bool { return s.heldRequests() == 2 })
		s.answerHeld()
		a.wantAnswers(holdText)
		b.wantAnswers(holdText)
	}
	a.wantEcho()
	b.wantEcho()
}

// A new session of the same incarnation and class replaces the earlier one, and receives none of the earlier session's
// replies.
func TestReplacedSession(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	s.whileServing(func() {
		for range 20 {
			first, second := s.dialRaw("data").openSession(), s.dialRaw("data")
			_ = first.write(first.echo(holdText, bulkOf(5000, 1)))
			waitFor(t, "a request is held", func() bool { return s.heldRequests() == 1 })
			second.gid = first.gid
			second.openSession()
			first.wantError(wire.Replaced, 0)
			first.wantClosed()
			s.answerHeld()
			second.wantEcho() // proves that no reply for the old session came first
			second.close()
		}
	})
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// If many connections claim the same identity, one of them ends up with a working session.
func TestHostileManyReplaced(t *testing.T) {
	const n = 50
	s := startTarget(t, messenger.Limits{})
	crowd := make([]*rawClient, n)
	s.whileServing(func() {
		for k := range crowd {
			crowd[k] = s.dialRaw("data").handshake()
			crowd[k].gid = crowd[0].gid
		}
		for _, raw := range crowd {
			_ = raw.write(raw.hello())
		}
		waitFor(t, "only one session is left", func() bool {
			st := s.m.Stats()
			data := st.Classes[wire.Data]
			return st.Strangers == 0 && data.Sessions+st.Refused >= n+1 && data.Sessions-data.Resets == 2
		})
	})
	alive := 0
	for _, raw := range crowd {
		a, err := raw.readMessage() // fails if this session was replaced before its welcome was sent
		if err != nil {
			continue
		}
		raw.id, raw.counter = a.Session, 1
		_ = raw.write(raw.echo("the last", nil))
		if a, err := raw.readMessage(); err == nil && a.code() == 0 && a.text() == "the last" {
			alive++
		}
	}
	if alive != 1 {
		t.Errorf("%d of the sessions work, want 1", alive)
	}
}

// One incarnation of a peer can have one session per traffic class at the same time.
func TestHostileSameRunOtherClass(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	data, control := s.dialRaw("data").openSession(), s.dialRaw("control")
	control.gid = data.gid
	control.openSession()
	s.whileServing(func() { wantOwnAnswers(s, data, control) })

	control.id, data.id = data.id, control.id // a session id is not valid on another connection
	for _, raw := range []*rawClient{data, control} {
		_ = raw.write(raw.echo("astray", nil))
		raw.wantError(wire.BadSession, raw.request)
		raw.wantClosed()
	}
}

package zmq_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// openReports returns a client with a control session, and a second connection whose reports carry that session's id.
func (s *target) openReports() (control, reports *rawClient) {
	s.t.Helper()
	control = s.dialRaw("control").openSession()
	control.wantEcho() // the daemon may register the session just after sending the welcome
	reports = s.dialRaw(messenger.Reports).handshake()
	reports.id, reports.gid = control.id, control.gid
	return control, reports
}

// report returns a report with a text.
func (raw *rawClient) report(text string, change ...func(*wire.Header)) []byte {
	h := raw.oneWay(wire.TypeNote)
	for _, f := range change {
		f(&h)
	}
	return wholeFrame(h, wire.AppendBody(nil, &wire.Note{Text: text}), nil)
}

// wantReport sends a valid report, and checks that it is the next one to arrive.
func (s *target) wantReport(raw *rawClient) {
	s.t.Helper()
	text := fmt.Sprint("honest ", raw.gid, raw.counter)
	before := s.receivedReports()
	_ = raw.write(raw.report(text))
	waitFor(s.t, "a report arrives", func() bool { return len(s.receivedReports()) > len(before) })
	if got := s.receivedReports()[len(before):]; !slices.Equal(got, []string{text}) {
		s.t.Errorf("reports %q arrived, want only %q", got, text)
	}
}

// Reports without a session are dropped, and their connection is closed like any other connection without a session.
func TestHostileReportsWithoutSession(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Hello: 300 * time.Millisecond})
	raw := s.dialRaw(messenger.Reports).handshake()
	for name, id := range map[string]wire.SessionID{"none": {}, "made up": {1, 2, 3}, "a publisher's": wire.PublisherSession(daemonGID)} {
		raw.id = id
		_ = raw.write(raw.report(name))
	}
	s.whileServing(raw.wantClosed)
	if dropped, arrived := s.m.Stats().ReportsUnheard, s.receivedReports(); dropped != 3 || len(arrived) != 0 {
		t.Errorf("%d reports were dropped, and %q arrived", dropped, arrived)
	}
}

// Invalid reports are dropped and counted. The connection stays open.
func TestHostileReports(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	_, reports := s.openReports()
	other := s.dialRaw("control").openSession()
	data := s.dialRaw("data")
	data.gid = reports.gid
	data.openSession()
	s.wantReport(reports)
	forged := map[string]func(*wire.Header){
		"another's session": func(h *wire.Header) { h.Session = other.id },
		"a session of data": func(h *wire.Header) { h.Session = data.id },
		"another's name":    func(h *wire.Header) { h.Entity = entityNamed(t, "client.honest") },
		"another's gid":     func(h *wire.Header) { h.GID = other.gid },
		"another kind":      func(h *wire.Header) { h.Kind = wire.OSD },
		"an equal counter":  func(h *wire.Header) { h.Counter-- },
		"a lower counter":   func(h *wire.Header) { h.Counter -= 2 },
		"counter 0":         func(h *wire.Header) { h.Counter = 0 },
		"a request":         func(h *wire.Header) { h.Request = 1 },
		"an answer":         func(h *wire.Header) { h.Flags = wire.Reply },
		"an error":          func(h *wire.Header) { h.Flags = wire.Reply | wire.Failed },
		"an unknown type":   func(h *wire.Header) { h.Type = 999 },
		"a hello":           func(h *wire.Header) { h.Type = wire.TypeHello },
		"a credit":          func(h *wire.Header) { h.Type = wire.TypeCredit },
		"published":         func(h *wire.Header) { h.Mode = wire.Published },
		"an unknown mode":   func(h *wire.Header) { h.Mode = 77 },
		"an unknown flag":   func(h *wire.Header) { h.Flags = 1 << 13 },
		"not a name":        func(h *wire.Header) { h.Entity[0] = 0 },
	}
	s.whileServing(func() {
		for name, change := range forged {
			before := s.m.Stats().ReportsUnheard
			_ = reports.write(reports.report(name, change))
			reports.counter += 2 // stay above any counter that a forged report has used
			s.wantReport(reports)
			if n := s.m.Stats().ReportsUnheard - before; n != 1 {
				t.Errorf("%s: %d reports were dropped", name, n)
			}
		}
		for range 100 {
			_ = reports.write(zmtpFrame(0, []byte("garbage")))
		}
		s.wantReport(reports)
	})
}

// A report is dropped if it carries the id of a session that has been closed.
func TestHostileReportsAfterSession(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	control, reports := s.openReports()
	s.wantReport(reports)
	control.close()
	s.waitForRawSessionsToEnd()
	s.whileServing(func() {
		before := len(s.receivedReports())
		_ = reports.write(reports.report("from beyond"))
		waitFor(t, "it is dropped", func() bool { return s.m.Stats().ReportsUnheard == 1 })
		if n := len(s.receivedReports()) - before; n != 0 {
			t.Errorf("%d reports arrived", n)
		}
	})
}

func TestHostileReportFrames(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond})
	for name, sent := range map[string]func(raw *rawClient) []byte{
		"64 KiB and a byte":  func(raw *rawClient) []byte { return halfFrame(raw.oneWay(wire.TypeNote), 64<<10+1-wire.HeaderSize, 0) },
		"2^62 bytes":         func(*rawClient) []byte { return zmtpLength(0, 1<<62) },
		"more to come":       func(raw *rawClient) []byte { return more(raw.report("in parts")) },
		"an unknown command": func(*rawClient) []byte { return zmtpCommandFrame("XYZZY", nil) },
		"half a report":      func(raw *rawClient) []byte { return raw.report("half")[:140] },
	} {
		t.Run(name, func(t *testing.T) {
			control, reports := s.openReports()
			reports.t = t
			s.wantReport(reports)
			_ = reports.write(sent(reports))
			reports.wantClosed()
			control.wantEcho()
			control.close()
		})
	}
	s.whileServing(s.waitForRawSessionsToEnd)
}

// A peer with a session may send PINGs to the endpoint for reports, but must read the replies.
func TestHostileReporterPings(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond})
	_, reports := s.openReports()
	reports.withSmallBuffer()
	s.wantReport(reports)
	pings := slices.Repeat(zmtpCommandFrame("PING", []byte{0, 9}), 10_000)
	defer reports.writeUntilStopped(pings)()
	s.whileServing(func() {
		waitFor(t, "the connection is closed", func() bool { return s.m.Stats().Refused == 1 })
	})
}

// The number of reports is not limited.
func TestHostileReportFlood(t *testing.T) {
	const n = 10_000
	s := startTarget(t, messenger.Limits{})
	_, reports := s.openReports()
	s.whileServing(func() {
		<-reports.flood(n, func() []byte { return reports.report("again") })
		waitFor(t, "all reports have arrived", func() bool { return len(s.receivedReports()) == n })
		s.wantReport(reports)
	})
}

package messenger

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// wireLog logs every message as one line of JSON, omitting the body and bulk data. Its writes are unbuffered, so it is
// meant for debugging rather than production.
type wireLog struct {
	mu   sync.Mutex
	enc  *json.Encoder
	file *os.File // the file to close; nil if the writer belongs to the caller
}

// WireLogVariable is the environment variable that names a file to which the process logs every message. Config.WireLog
// takes precedence. Several processes may share the file, because each line is appended in one write.
const WireLogVariable = "ZEPH_WIRE_LOG"

// openWireLog returns a log that writes to w or, if w is nil, to the file named by $ZEPH_WIRE_LOG. It returns nil if
// neither is set.
func openWireLog(w io.Writer) (*wireLog, error) {
	if w != nil {
		return &wireLog{enc: json.NewEncoder(w)}, nil
	}
	path := os.Getenv(WireLogVariable)
	if path == "" {
		return nil, nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("messenger: %s: %w", WireLogVariable, err)
	}
	return &wireLog{enc: json.NewEncoder(f), file: f}, nil
}

func (l *wireLog) close() error {
	if l == nil || l.file == nil {
		return nil
	}
	return l.file.Close()
}

type direction string

const (
	logSent     direction = "sent"
	logReceived direction = "received"
)

// WireLine describes a message, without its content. It is the line format of the ZEPH_WIRE_LOG file, and is also what
// a Tap returns.
type WireLine struct {
	Time    time.Time `json:"time"`
	Dir     direction `json:"dir"`
	Self    string    `json:"self"`
	Peer    string    `json:"peer,omitempty"`
	Class   string    `json:"class"`
	Type    string    `json:"type"`
	Flags   []string  `json:"flags,omitempty"`
	Session string    `json:"session"`
	Counter uint64    `json:"counter"`
	Request uint64    `json:"request,omitempty"`
	Epoch   uint32    `json:"epoch"`
	Body    uint32    `json:"body_bytes"`
	Bulk    uint32    `json:"bulk_bytes"`
	Trace   uint64    `json:"trace,omitempty"`
	Sealed  bool      `json:"sealed,omitempty"` // body and bulk were encrypted

	// For a reply, these fields are copied from the request.
	PG        string `json:"pg,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Object    string `json:"object,omitempty"`
	Command   string `json:"command,omitempty"`

	Result string `json:"result,omitempty"` // for a reply: ok, or why the request failed
	// for a reply: microseconds since the request; 0 if the request was not captured
	Took int64 `json:"took_us,omitempty"`
}

// logOutsideSession is like log, for a hint or report.
func (m *Messenger) logOutsideSession(d direction, peer Peer, endpoint string, h *wire.Header, body []byte) {
	if m.isWatched() {
		m.watch(d, peer, endpoint, h, body)
	}
}

func (m *Messenger) isWatched() bool { return m.tap.wanted.Load() || m.wirelog != nil }

func (m *Messenger) watch(d direction, peer Peer, endpoint string, h *wire.Header, body []byte) {
	if peer.Entity.IsZero() && d == logReceived { // a hello
		peer = Peer{Entity: h.Entity, GID: h.GID}
	}
	v := seen{at: time.Now().UTC(), dir: d, self: m.cfg.Entity, peer: peer, endpoint: endpoint, header: *h, subject: wire.SubjectOf(h.Type, h.Flags, body)}
	m.tap.add(&v)
	if m.wirelog != nil {
		m.wirelog.write(v.line())
	}
}

func (v *seen) line() WireLine {
	h, s := &v.header, &v.subject
	line := WireLine{
		Time: v.at, Dir: v.dir, Self: v.self.String(), Peer: v.peer.String(), Class: v.endpoint,
		Type: h.Type.String(), Flags: flagNames(h.Flags), Session: h.Session.String(), Counter: h.Counter, Request: h.Request,
		Epoch: uint32(h.Epoch), Body: h.Body, Bulk: h.Payload - h.Body, Trace: h.Trace, Sealed: h.Mode.IsSealed(),
		Namespace: s.Namespace, Object: s.Object, Command: s.Command, Took: (v.took + time.Microsecond - 1).Microseconds(),
	}
	if s.HasPG {
		line.PG = osdmap.PGID(s.PG).String()
	}
	switch {
	case h.Flags&wire.Reply == 0:
	case s.Code != 0:
		line.Result = s.Code.Error()
	default:
		line.Result = "ok"
	}
	return line
}

func (l *wireLog) write(line WireLine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.enc.Encode(line) // an error, such as a full disk, must not interrupt messaging
}

func flagNames(f wire.Flags) (names []string) {
	for _, n := range []struct {
		flag wire.Flags
		name string
	}{{wire.Reply, "reply"}, {wire.Failed, "failed"}, {wire.Origin, "origin"}, {wire.MustUnderstand, "must-understand"}} {
		if f&n.flag != 0 {
			names = append(names, n.name)
		}
	}
	return names
}

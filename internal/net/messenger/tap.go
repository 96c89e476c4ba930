package messenger

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Tap captures a process's most recent messages while a client is watching. When no client is watching, it costs only
// one atomic load per message. The messengers of a process may share one Tap.
type Tap struct {
	wanted atomic.Bool // a client has read the tap recently

	mu    sync.Mutex
	until time.Time // when capturing stops, unless another Read extends it
	kept  []seen    // ring buffer of captured messages; message n is at index n % maxKept
	count uint64    // number of messages captured so far; message numbers start at 1
	since uint64    // value of count when kept was allocated; older messages are gone
	asked map[exchange]question
}

const (
	tapLife = 5 * time.Second
	maxKept = 8 << 10
	// maxAsked limits how many requests are tracked while awaiting a reply. When it is exceeded, all tracked requests
	// are forgotten, and their replies are shown without PG, object and duration.
	maxAsked = 32 << 10
	maxTaken = 384 << 10 // maximum bytes of JSON in the result of one Read

	// TapCommand is the name of the command by which clients read a tap. The tap does not capture this command or its
	// replies.
	TapCommand = "tap"
)

// seen is the tap's record of a message that was sent or received.
type seen struct {
	at       time.Time
	dir      direction
	self     wire.Entity
	peer     Peer
	endpoint string
	header   wire.Header
	subject  wire.Subject  // for a reply, the subject of its request plus the result
	took     time.Duration // for a reply, the time since the request; 0 if the request was not seen
}

// exchange identifies a request and its reply.
type exchange struct {
	session wire.SessionID
	request uint64
	sent    bool // true if this process sent the request, false if it received it
}

// question is a request that is still awaiting its reply.
type question struct {
	at      time.Time
	subject wire.Subject
}

// TapFilter selects which captured messages to return. A field left at its zero value matches every message.
type TapFilter struct {
	Types  []wire.Type
	PG     osdmap.PGID
	HasPG  bool          // whether to filter by PG
	Pool   osdmap.PoolID // filter by the pool of the message's PG
	Object string
}

func (f *TapFilter) selects(v *seen) bool {
	s := &v.subject
	return (len(f.Types) == 0 || slices.Contains(f.Types, v.header.Type)) &&
		(!f.HasPG || (s.HasPG && osdmap.PGID(s.PG) == f.PG)) &&
		(f.Pool == 0 || (s.HasPG && s.PG.Pool == f.Pool)) &&
		(f.Object == "" || s.Object == f.Object)
}

// Tapped is a batch of messages read from a Tap.
type Tapped struct {
	Next     uint64     `json:"next"` // message number to pass to the next Read
	Lost     uint64     `json:"lost"` // messages that were overwritten before they could be read
	More     bool       `json:"more"` // more messages are already available
	Messages []WireLine `json:"messages"`
}

// Read returns the captured messages that match f, starting at the sequence number given by from. If from is 0, it
// returns no messages, only the next sequence number. Capturing continues for a few seconds after each Read.
func (t *Tap) Read(from uint64, f *TapFilter) *Tapped {
	selected, a := t.take(from, f)
	for i := range selected {
		a.Messages = append(a.Messages, selected[i].line())
	}
	return a
}

func (t *Tap) take(from uint64, f *TapFilter) ([]seen, *Tapped) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.until = time.Now().Add(tapLife)
	t.wanted.Store(true)
	a := &Tapped{Next: t.count + 1, Messages: []WireLine{}}
	if from == 0 || from > a.Next { // a new client, or one whose position dates from before this process restarted
		return nil, a
	}
	if oldest := a.Next - min(t.count-t.since, maxKept); from < oldest {
		a.Lost, from = oldest-from, oldest
	}
	var selected []seen
	for size := 0; from < a.Next; from++ {
		if v := &t.kept[from%maxKept]; f.selects(v) {
			if size += v.longestLine(); size > maxTaken {
				a.Next, a.More = from, true
				break
			}
			selected = append(selected, *v)
		}
	}
	return selected, a
}

// longestLine returns an upper bound, in bytes, on the message's size when encoded as a JSON line.
func (v *seen) longestLine() int {
	const escaped = 6 // worst-case JSON size of one input byte, as in \u0001
	return 1024 + escaped*(len(v.subject.Object)+len(v.subject.Namespace))
}

// add fills in a message's remaining fields, and captures it if a client is watching.
func (t *Tap) add(v *seen) {
	t.mu.Lock()
	defer t.mu.Unlock()
	matched := t.match(v)
	switch {
	case !t.wanted.Load() || v.subject.Command == TapCommand:
	// Skip a command reply whose request was not captured: it probably answers the tap command that started the
	// capture.
	case !matched && (v.header.Type == wire.TypeCommand || v.header.Type == wire.TypeForward):
	case v.at.After(t.until):
		t.wanted.Store(false)
		t.kept, t.asked, t.since = nil, nil, t.count
	default:
		if t.kept == nil {
			t.kept, t.since = make([]seen, maxKept), t.count
		}
		t.count++
		t.kept[t.count%maxKept] = *v
	}
}

// match pairs replies with requests: it records each request, and copies the request's subject (such as its PG and
// object) to the reply. It returns false for a reply whose request was not captured.
func (t *Tap) match(v *seen) bool {
	h := &v.header
	if h.Request == 0 {
		return true
	}
	key := exchange{h.Session, h.Request, (v.dir == logSent) == (h.Flags&wire.Reply == 0)}
	if h.Flags&wire.Reply == 0 {
		if t.asked == nil || len(t.asked) >= maxAsked {
			t.asked = make(map[exchange]question)
		}
		t.asked[key] = question{v.at, v.subject}
		return true
	}
	q, ok := t.asked[key]
	if !ok {
		return false
	}
	delete(t.asked, key)
	q.subject.Code = v.subject.Code
	v.subject, v.took = q.subject, max(v.at.Sub(q.at), 1)
	return true
}

package sim

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"slices"
	"strconv"
	"time"
)

// trace writes events as JSON lines and maintains a hash over them, so that two runs are identical if their hashes are.
// Free-form text is excluded from the hash, which means that rewording a log line or an error does not change the hash.
//
//	{"t":2113904,"node":"osd.1","event":"call","peer":"osd.0","type":"write","sent":2113801,"pg":"1.0","object":"reg.3"}
//
// Each line starts with the fields t, node and event; the remaining fields follow in a fixed order for each kind of
// event. Because nearly every run formats these lines to compute the hash, they are built by hand, which is faster than
// encoding/json. All methods are no-ops on a nil trace.
type trace struct {
	line   []byte // the current line, which is also the newest entry in the ring buffer
	hashed int    // how many bytes of line have been hashed or skipped
	hash   hash.Hash
	out    io.Writer // if nil, lines are only hashed
	last   [][]byte  // ring buffer of recent lines
	lines  uint64
	asides *trace // writes lines that are not hashed; nil unless the trace is for a diagram
}

// keptLines is how many recent lines are kept for violation reports.
const keptLines = 200

func newTrace(out io.Writer) *trace {
	return &trace{hash: sha256.New(), out: out, last: make([][]byte, keptLines)}
}

// begin starts a line with its time in microseconds, its node and its event.
func (t *trace) begin(now time.Duration, node, what string) *trace {
	if t == nil {
		return nil
	}
	t.line = strconv.AppendInt(append(t.last[t.lines%keptLines][:0], `{"t":`...), int64(now/time.Microsecond), 10)
	t.hashed = 0
	return t.word("node", node).word("event", what)
}

// name appends the name of a field, which must not need escaping.
func (t *trace) name(name string) {
	t.line = append(append(append(t.line, `,"`...), name...), `":`...)
}

// word appends a string field whose value needs no escaping, such as the name of a node or type.
func (t *trace) word(name, value string) *trace {
	if t == nil {
		return nil
	}
	t.name(name)
	t.line = append(append(append(t.line, '"'), value...), '"')
	return t
}

// str appends a string field to the current line.
func (t *trace) str(name, value string) *trace {
	if t == nil {
		return nil
	}
	t.name(name)
	t.line = appendString(t.line, value)
	return t
}

// text appends a field that is excluded from the hash, such as a log message, an error, a note or a Go type name.
func (t *trace) text(name, value string) *trace {
	if t == nil {
		return nil
	}
	t.hash.Write(t.line[t.hashed:])
	t.str(name, value)
	t.hashed = len(t.line)
	return t
}

// num appends a numeric field to the current line.
func (t *trace) num(name string, n uint64) *trace {
	if t == nil {
		return nil
	}
	t.name(name)
	t.line = strconv.AppendUint(t.line, n, 10)
	return t
}

// hex appends a number as a hexadecimal string, since many JSON parsers lose precision on large numbers.
func (t *trace) hex(name string, n uint64) *trace {
	if t == nil {
		return nil
	}
	t.name(name)
	t.line = append(strconv.AppendUint(append(t.line, '"'), n, 16), '"')
	return t
}

// end finishes the current line. If detail is non-nil, its result is added to the output as a field that is not hashed.
func (t *trace) end(detail func() string) {
	if t == nil {
		return
	}
	t.line = append(t.line, "}\n"...)
	t.hash.Write(t.line[t.hashed:])
	t.last[t.lines%keptLines] = t.line
	t.lines++
	if t.out == nil {
		return
	}
	if detail != nil {
		t.line = slices.Clone(t.line[:len(t.line)-2])
		t.str("detail", detail())
		t.line = append(t.line, "}\n"...)
	}
	t.out.Write(t.line) // errors are ignored here; the writer must record them itself
}

// sum returns the hash of all lines so far.
func (t *trace) sum() string {
	if t == nil {
		return ""
	}
	return hex.EncodeToString(t.hash.Sum(nil))
}

// newest returns up to n of the most recent lines.
func (t *trace) newest(n uint64) []string {
	if t == nil {
		return nil
	}
	n = min(n, t.lines, keptLines)
	lines := make([]string, 0, n)
	for i := t.lines - n; i < t.lines; i++ {
		line := t.last[i%keptLines]
		lines = append(lines, string(line[:len(line)-1]))
	}
	return lines
}

// appendString appends a JSON string.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c >= 0x7f {
			return appendEscaped(b, s)
		}
	}
	return append(append(b, s...), '"')
}

func appendEscaped(b []byte, s string) []byte {
	const hex = "0123456789abcdef"
	for _, c := range s { // invalid UTF-8 becomes U+FFFD
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', byte(c))
		case c == '\n':
			b = append(b, `\n`...)
		case c < ' ' || c == 0x7f:
			b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			b = append(b, string(c)...)
		}
	}
	return append(b, '"')
}

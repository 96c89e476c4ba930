package authcmd

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/core/mon"
	"zeph/internal/text/textfile"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// trail is the audit trail as read from the monitors' files.
type trail struct {
	files    []string
	records  map[uint64][]filedRecord // by sequence number; a record may be in several files
	noted    []notedHead
	before   *status.LogLine // the cluster log line that precedes the trail's oldest record; nil if unknown
	problems []string
}

// filedRecord is a record and its position in a file.
type filedRecord struct {
	mon.Record
	file string
	line int
}

// at returns the position, such as 2026-12.jsonl:17.
func (r *filedRecord) at() string { return fmt.Sprintf("%s:%d", r.file, r.line) }

// previous returns the hash and time of the preceding record, as stored in this one. The hash is empty in the first
// record of a chain, and in records written by release 0.2.
func (r *filedRecord) previous() (hash string, at osdmap.UnixMilli) {
	var l status.LogLine
	if json.Unmarshal(r.JSON, &l) != nil {
		return "", 0
	}
	return l.Prev, l.PrevTimeMS
}

// monthOf returns the base name of the monthly file that covers t.
func monthOf(t osdmap.UnixMilli) string { return time.UnixMilli(int64(t)).UTC().Format("2006-01") }

// notedHead is a hash from outside the audit files that the record with sequence number seq must match.
type notedHead struct {
	seq  uint64
	hash string // in hexadecimal
	from string // where the expected hash came from
}

// trailVerdict is the result of zeph audit verify.
type trailVerdict struct {
	OK       bool     `json:"ok"`
	Records  int      `json:"records"`
	First    uint64   `json:"first,omitempty"` // number of the oldest record
	Last     uint64   `json:"last,omitempty"`  // number of the newest record
	Head     string   `json:"head,omitempty"`  // hash of the newest record
	Compared int      `json:"compared"`        // number of records checked against a hash from outside the audit files
	Problems []string `json:"problems"`

	// Unverified is the sequence number of the oldest record if its content cannot be verified, and 0 otherwise.
	Unverified uint64 `json:"unverified,omitempty"`
}

func (v *trailVerdict) WriteText(w *bufio.Writer) {
	for _, p := range v.Problems {
		fmt.Fprintln(w, render.OneLine(p))
	}
	switch {
	case v.Records == 0:
		fmt.Fprintln(w, "no records")
	case !v.OK:
		fmt.Fprintf(w, "%s in records %d to %d\n", render.Plural(len(v.Problems), "problem"), v.First, v.Last)
	default:
		fmt.Fprintf(w, "records %d to %d are unchanged   head %d:%s\n",
			max(v.First, v.Unverified+1), v.Last, v.Last, v.Head)
		if v.Unverified != 0 {
			fmt.Fprintf(w, "record %d was NOT verified: add the previous month's file, or --head for record %d\n",
				v.Unverified, v.Unverified-1)
		}
		if v.Compared == 0 {
			fmt.Fprintln(w, "not compared with the cluster or a saved head: anyone who replaced all files could have recomputed the hashes")
		}
	}
}

func (t *trail) problem(format string, args ...any) {
	t.problems = append(t.problems, fmt.Sprintf(format, args...))
}

// maxRecord is the maximum length of a line, in bytes.
const maxRecord = 1 << 20

// readTrail reads the audit records in the given files.
func readTrail(files []string, noted []notedHead) (*trail, error) {
	t := &trail{files: files, records: make(map[uint64][]filedRecord), noted: noted}
	for _, path := range files {
		if err := t.read(path); err != nil {
			return nil, localfile.Error(path, localfile.Cause(err))
		}
	}
	return t, nil
}

// read adds the records in the given file to the trail.
func (t *trail) read(path string) error {
	src, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(bytes.NewReader(textfile.Decode(src)))
	lines.Buffer(nil, maxRecord)
	terminated := true
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n, line, err := bufio.ScanLines(data, atEOF)
		if n > 0 {
			terminated = data[n-1] == '\n'
		}
		return n, line, err
	})
	n, before := 0, uint64(0)
	for lines.Scan() {
		n++
		r := filedRecord{file: path, line: n}
		r.Record, err = mon.ParseRecord(slices.Clone(lines.Bytes()))
		switch {
		case err != nil:
			t.problem("%s: %v", r.at(), err)
			continue
		case r.Seq <= before:
			t.problem("%s: record %d comes after record %d", r.at(), r.Seq, before)
		}
		before = r.Seq
		t.records[r.Seq] = append(t.records[r.Seq], r)
	}
	if n == 0 {
		t.problem("%s: the file is empty", path)
	} else if !terminated {
		t.problem("%s:%d: the file is truncated: its last line is incomplete", path, n)
	}
	return lines.Err()
}

// ends returns the oldest and the newest record. The trail must not be empty.
func (t *trail) ends() (oldest, newest *filedRecord) {
	numbers := slices.Collect(maps.Keys(t.records))
	return &t.records[slices.Min(numbers)][0], &t.records[slices.Max(numbers)][0]
}

// anchor returns the hash that precedes the oldest record in the hash chain; it is empty if that record starts the
// chain. ok is false if the hash is unknown. anchor also reports a problem if earlier records from the same month are
// missing.
func (t *trail) anchor(v *trailVerdict) (head []byte, ok bool) {
	copies := t.records[v.First]
	r := &copies[0]
	hash, at := r.previous()
	if t.before != nil {
		hash, at = t.before.Head, t.before.TimeMS
	}
	if i := slices.IndexFunc(t.noted, func(n notedHead) bool { return n.seq+1 == v.First }); i >= 0 {
		hash = t.noted[i].hash
	} else if hash != "" && monthOf(at) == monthOf(r.Time) {
		t.problem("%s: this month's records before record %d are missing; "+
			"if its monitor joined later, add another monitor's file", r.at(), v.First)
	}
	startsChain := v.First <= 1 || slices.ContainsFunc(copies, func(r filedRecord) bool { return r.Follows(nil) })
	if hash != "" || t.before != nil || startsChain {
		head, _ = hex.DecodeString(hash) // a malformed hash simply fails to match
		return head, true
	}
	// Only release 0.2 writes records without the previous record's hash. So if the next record has that field and this
	// one does not, someone may have stripped it from this record to hide tampering.
	next := t.records[v.First+1]
	if len(next) > 0 {
		hash, _ = next[0].previous()
	}
	if len(next) == 0 || hash != "" {
		t.problem("%s: record %d was changed, or can only be verified with the previous month's file",
			r.at(), v.First)
	}
	v.Unverified = v.First
	return nil, false
}

// misdatedHint names the file to add if a wrong clock has put the records between two others into another month.
func (t *trail) misdatedHint(before, after uint64) string {
	first, last := &t.records[before][0], &t.records[after][0]
	hash, at := last.previous()
	isBetween := monthOf(first.Time) <= monthOf(at) && monthOf(at) <= monthOf(last.Time)
	if hash == "" || isBetween {
		return ""
	}
	return fmt.Sprintf("; a clock was wrong, so add %s.jsonl", monthOf(at))
}

// verify follows the hash chain and compares it with the expected hashes.
func (t *trail) verify() *trailVerdict {
	v := &trailVerdict{Records: len(t.records)}
	var head []byte // hash of the previous record
	var known bool  // whether head is known
	for i, seq := range slices.Sorted(maps.Keys(t.records)) {
		if i == 0 {
			v.First = seq
			head, known = t.anchor(v)
		} else if seq > v.Last+1 {
			t.problem("records %d to %d are missing%s", v.Last+1, seq-1, t.misdatedHint(v.Last, seq))
			known = false
		}
		v.Last = seq
		genuine := t.records[seq][0]
		for _, r := range t.records[seq] {
			if r.Follows(head) {
				genuine = r
			}
		}
		for _, r := range t.records[seq] {
			if !r.Follows(head) && (known || string(r.Line()) != string(genuine.Line())) {
				t.problem("%s: record %d was changed, or the one before it was", r.at(), seq)
			}
		}
		head, known = genuine.Head, true
		for _, n := range t.noted {
			if n.seq == seq {
				v.Compared++
				if n.hash != hex.EncodeToString(head) {
					t.problem("%s: the hash of record %d differs from %s: this record or older ones were replaced",
						genuine.at(), seq, n.from)
				}
			}
		}
	}
	for _, n := range t.noted {
		if _, ok := t.records[n.seq]; !ok && n.seq+1 != v.First {
			t.problem("record %d is missing, so its hash cannot be compared", n.seq)
		}
	}
	v.Head, v.Problems = hex.EncodeToString(head), append([]string{}, t.problems...)
	v.OK = len(v.Problems) == 0
	return v
}

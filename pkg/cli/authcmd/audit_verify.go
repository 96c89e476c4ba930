package authcmd

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"slices"

	"zeph/pkg/cli/localfile"
	"zeph/pkg/cli/render"
	"zeph/pkg/mon"
)

// trail is the audit trail as files of monitors have it.
type trail struct {
	records  map[uint64][]filedRecord // by number; several files may have the same record
	noted    []notedHead
	problems []string
}

// filedRecord is a record with its place.
type filedRecord struct {
	mon.Record
	at string // such as 2026-12.jsonl:17
}

// notedHead is the hash that a record must have.
type notedHead struct {
	seq  uint64
	hash string // in hexadecimal
	from string // whose hash it is
}

// trailVerdict is the result of zeph audit verify.
type trailVerdict struct {
	OK       bool     `json:"ok"`
	Records  int      `json:"records"`
	First    uint64   `json:"first,omitempty"` // number of the oldest record
	Last     uint64   `json:"last,omitempty"`  // number of the newest record
	Head     string   `json:"head,omitempty"`  // hash of the newest record
	Compared int      `json:"compared"`        // number of hashes from elsewhere that were found
	Problems []string `json:"problems"`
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
		fmt.Fprintf(w, "records %d to %d are unchanged   head %d:%s\n", v.First, v.Last, v.Last, v.Head)
		if v.Compared == 0 {
			fmt.Fprintln(w, "this was not compared with the cluster or a noted head: whoever replaced all files could have made new hashes")
		}
	}
}

func (t *trail) problem(format string, args ...any) {
	t.problems = append(t.problems, fmt.Sprintf(format, args...))
}

// maxRecord is the largest length of a line in bytes.
const maxRecord = 1 << 20

// read adds the records of a file.
func (t *trail) read(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return localfile.Error(path, localfile.Cause(err))
	}
	defer f.Close()
	if t.records == nil {
		t.records = make(map[uint64][]filedRecord)
	}
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxRecord)
	before := uint64(0)
	for n := 1; lines.Scan(); n++ {
		at := fmt.Sprintf("%s:%d", path, n)
		r, err := mon.ParseRecord(slices.Clone(lines.Bytes()))
		switch {
		case err != nil:
			t.problem("%s: %v", at, err)
			continue
		case r.Seq <= before:
			t.problem("%s: record %d stands after record %d", at, r.Seq, before)
		}
		before = r.Seq
		t.records[r.Seq] = append(t.records[r.Seq], filedRecord{r, at})
	}
	if err := lines.Err(); err != nil {
		return localfile.Error(path, localfile.Cause(err))
	}
	return nil
}

// newest returns the number of the newest record, or 0 if the files have no records.
func (t *trail) newest() uint64 {
	newest := uint64(0)
	for seq := range t.records {
		newest = max(newest, seq)
	}
	return newest
}

// verify follows the chain of hashes, and compares it with the noted ones.
func (t *trail) verify() *trailVerdict {
	v := &trailVerdict{Records: len(t.records)}
	var head []byte // of the record before; nil: not known
	for i, seq := range slices.Sorted(maps.Keys(t.records)) {
		if i == 0 {
			v.First = seq
		} else if seq > v.Last+1 {
			t.problem("records %d to %d are missing", v.Last+1, seq-1)
			head = nil
		}
		v.Last = seq
		genuine := t.records[seq][0]
		for _, r := range t.records[seq] {
			if r.Follows(head) {
				genuine = r
			}
		}
		for _, r := range t.records[seq] {
			// The hash before the first record is not known, unless the cluster's chain begins with it.
			if !r.Follows(head) && (head != nil || string(r.Line()) != string(genuine.Line())) {
				t.problem("%s: record %d was changed, or the one before it", r.at, seq)
			}
		}
		head = genuine.Head
		for _, n := range t.noted {
			if n.seq == seq {
				v.Compared++
				if n.hash != hex.EncodeToString(head) {
					t.problem("%s: record %d has another hash than %s: this record or older ones were replaced", genuine.at, seq, n.from)
				}
			}
		}
	}
	for _, n := range t.noted {
		if _, ok := t.records[n.seq]; !ok {
			t.problem("record %d is missing, whose hash was to be compared", n.seq)
		}
	}
	v.Head, v.Problems = hex.EncodeToString(head), append([]string{}, t.problems...)
	v.OK = len(v.Problems) == 0
	return v
}

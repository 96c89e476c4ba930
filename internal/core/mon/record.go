package mon

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// In a cluster with an auth database, the cluster log forms a hash chain. Each line has a hash, called its head, which
// is the SHA-256 of the previous head and the line's JSON record. The record is encoded once, by the leader that
// proposes it, so all monitors hash the same bytes even if they run different releases. Each record also includes the
// head and timestamp of its predecessor, so that the first record of an archive file can be verified without the
// preceding file.

// Archive is an effect that asks the runtime to append new cluster log records to archive files, which retain them
// after they are trimmed from the monitor's state. After a restart, the records that are still in the state are emitted
// again. Monitors emit Archive only if Config.Archive is set.
type Archive struct {
	Records []Record
}

// Record is a cluster log line in the hash chain.
type Record struct {
	Seq  uint64
	Time osdmap.UnixMilli
	Head []byte
	JSON []byte
}

// Line formats the record as an archive line: the head in hexadecimal, a space, and the JSON.
func (r *Record) Line() []byte {
	return append(append(hex.AppendEncode(nil, r.Head), ' '), append(r.JSON, '\n')...)
}

// ParseRecord parses a line produced by Record.Line. It does not verify the hash chain; see Follows.
func ParseRecord(line []byte) (Record, error) {
	text, record, ok := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
	head, err := hex.DecodeString(string(text))
	var l status.LogLine
	if !ok || err != nil || len(head) != sha256.Size || json.Unmarshal(record, &l) != nil {
		return Record{}, errors.New("not a record: expected 64 hexadecimal digits, a space and JSON")
	}
	return Record{Seq: l.Seq, Time: l.TimeMS, Head: head, JSON: record}, nil
}

// Follows reports whether r is the next record in the hash chain, given the hash of the previous record. For a
// cluster's first record, pass an empty hash.
func (r *Record) Follows(before []byte) bool { return bytes.Equal(r.Head, chainHead(before, r.JSON)) }

// recordOf encodes the hash chain record for l, whose sequence number and time must be set. before is the preceding
// line.
func recordOf(l, before *wire.LogLine) []byte {
	r := describeLine(l)
	if len(before.Head) > 0 {
		r.Prev, r.PrevTimeMS = hex.EncodeToString(before.Head), before.Time
	}
	return jsonOf(r)
}

// lastLine returns the newest line of the cluster log, or the zero line.
func (s *State) lastLine() *wire.LogLine {
	l, _ := s.lines.at(s.lines.end() - 1)
	return &l
}

// describe returns a cluster log line, including all fields of its hash chain record if it has one.
func (s *State) describe(l *wire.LogLine) (*status.LogLine, error) {
	r := describeLine(l)
	if record, ok := s.records.at(l.Seq); ok {
		return r, json.Unmarshal(record, r)
	}
	return r, nil
}

func describeLine(l *wire.LogLine) *status.LogLine {
	return &status.LogLine{
		Seq: l.Seq, TimeMS: l.Time, Level: l.Level, Channel: l.Channel, Who: l.Who, Login: l.Login, Proof: l.Proof, Text: l.Text, Epoch: l.Epoch,
		Head: hex.EncodeToString(l.Head),
	}
}

// addRecord appends a line to the cluster log and to the hash chain.
func (s *State) addRecord(record []byte) error {
	var r status.LogLine
	if err := json.Unmarshal(record, &r); err != nil {
		return fmt.Errorf("line of the cluster log: %w", err)
	}
	if r.Seq != s.lines.end() {
		return fmt.Errorf("line %d of the cluster log has the number %d", s.lines.end(), r.Seq)
	}
	s.appendRecord(&r, chainHead(s.lastLine().Head, record), record)
	return nil
}

func (s *State) appendRecord(r *status.LogLine, head, record []byte) {
	if s.records.n == 0 {
		s.records = listFrom[[]byte](r.Seq)
	}
	s.records = s.records.appended(record)
	s.lines = s.lines.appended(wireLine{
		Seq: r.Seq, Time: r.TimeMS, Level: r.Level, Who: r.Who, Text: r.Text, Epoch: r.Epoch, Channel: r.Channel, Login: r.Login, Proof: r.Proof, Head: head,
	})
}

func chainHead(before, record []byte) []byte {
	h := sha256.New()
	h.Write(before)
	h.Write(record)
	return h.Sum(nil)
}

// addLine appends a line to the cluster log, and to the hash chain if the cluster keeps one.
func (s *State) addLine(l wireLine) error {
	l.Seq, l.Time = s.lines.end(), s.time
	if s.auth != nil {
		l.Time = s.leads().dateOf(l.Time)
		return s.addRecord(recordOf(&l, s.lastLine()))
	}
	s.lines = s.lines.appended(l)
	return nil
}

// trimLines removes old lines.
func (s *State) trimLines() {
	s.lines = s.lines.last(keptLines)
	s.records = s.records.from(s.lines.start)
}

// restoreRecords appends the cluster log records from a snapshot. head is the chain hash of the first record.
func (s *State) restoreRecords(head []byte, records [][]byte) error {
	for i, record := range records {
		var r status.LogLine
		if err := json.Unmarshal(record, &r); err != nil {
			return fmt.Errorf("mon: decode a state: line of the cluster log: %w", err)
		}
		if i > 0 {
			head = chainHead(head, record)
		}
		s.appendRecord(&r, head, record)
	}
	return nil
}

// archive passes new records to the runtime.
func (c *Core) archive() {
	st := c.st
	from := max(c.nextRecord, st.records.start)
	if !c.cfg.Archive || from >= st.records.end() {
		return
	}
	var e Archive
	for ; from < st.records.end(); from++ {
		line, _ := st.lines.at(from)
		record, _ := st.records.at(from)
		e.Records = append(e.Records, Record{line.Seq, line.Time, line.Head, record})
	}
	c.nextRecord = from
	c.emit(e)
}

package workload

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"zeph/internal/textfile"
	"zeph/pkg/scenario"
	"zeph/pkg/store"
	"zeph/pkg/units"
)

// The columns of a trace, in their default order.
const (
	timeColumn = iota
	opColumn
	objectColumn
	sizeColumn
)

// columnNames lists the names that a header may use for each column.
var columnNames = [...][]string{
	timeColumn: {"time", "timestamp", "seconds", "t"}, opColumn: {"operation", "op", "type"},
	objectColumn: {"object", "name", "key"}, sizeColumn: {"size", "bytes", "length"},
}

var opNames = map[string]Op{
	"read": Read, "get": Read, "r": Read, "write": Replace, "put": Replace, "w": Replace,
	"delete": Delete, "remove": Delete, "del": Delete, "d": Delete,
}

// readTrace streams the trace's requests to yield, until it returns false. An error starts with the file and line.
func (p *Plan) readTrace(yield func(Request) bool) error {
	name := p.w.Trace
	if p.open == nil {
		return fmt.Errorf("%s: files cannot be read here; use zeph sim run or zeph experiment", name)
	}
	file, err := p.open(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer file.Close()
	var t traceParser
	lines, number := textfile.Lines(file), 0
	for lines.Scan() {
		number++
		req, ok, err := t.parse(lines.Text())
		if err != nil {
			return fmt.Errorf("%s:%d: %w", name, number, err)
		}
		if ok && !yield(req) {
			return nil
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("%s:%d: the line is too long; expected time, operation, object and size", name, number+1)
	case err != nil:
		return fmt.Errorf("%s: %w", name, err)
	case t.rows == 0:
		return fmt.Errorf("%s: it has no requests; expected rows such as 0.25,read,photo-17,65536", name)
	}
	return nil
}

// traceParser parses the lines of a trace, in order.
type traceParser struct {
	comma        string // the separator; empty until the first line
	columns      []int  // the column that each field holds; nil until the first line
	rows         int
	origin, last time.Duration
}

// parse parses a line. It returns false for a header, a comment or an empty line.
func (t *traceParser) parse(line string) (req Request, ok bool, err error) {
	line = strings.Trim(line, " \u00a0")
	if comma, isHint := strings.CutPrefix(line, "sep="); isHint && t.columns == nil && len(comma) == 1 { // from Excel
		t.comma = comma
		return req, false, nil
	}
	if strings.Trim(line, ",;\t ") == "" || line[0] == '#' {
		return req, false, nil
	}
	if !utf8.ValidString(line) || strings.ContainsRune(line, 0) {
		return req, false, textfile.ErrBinary
	}
	fields, err := t.split(line)
	if err != nil {
		return req, false, err
	}
	if t.columns == nil {
		t.columns = []int{timeColumn, opColumn, objectColumn, sizeColumn}
		if !strings.ContainsAny(fields[0], "0123456789") {
			return req, false, t.parseHeader(fields)
		}
	}
	var row [len(columnNames)]string
	for i, field := range fields {
		if i < len(t.columns) {
			row[t.columns[i]] = field
		} else if field != "" {
			return req, false, fmt.Errorf("%d fields: expected time, operation, object and size", len(fields))
		}
	}
	req, err = t.request(row)
	return req, true, err
}

// split returns the fields of a line. The first line determines the separator, since spreadsheets in many countries
// use a semicolon.
func (t *traceParser) split(line string) (fields []string, err error) {
	if t.comma == "" {
		t.comma = ","
		for _, other := range []string{";", "\t"} {
			if strings.Count(line, other) >= max(2, strings.Count(line, t.comma)) {
				t.comma = other
			}
		}
	}
	if fields = strings.Split(line, t.comma); strings.Contains(line, `"`) {
		r := csv.NewReader(strings.NewReader(line))
		r.Comma, r.TrimLeadingSpace = rune(t.comma[0]), t.comma != "\t"
		if fields, err = r.Read(); err != nil {
			return nil, errors.New(`unbalanced quotes; inside a quoted field, write " as ""`)
		}
	}
	for i := range fields {
		fields[i] = strings.TrimSpace(fields[i])
	}
	return fields, nil
}

func (t *traceParser) parseHeader(fields []string) error {
	t.columns = nil
	for len(fields) > 0 && fields[len(fields)-1] == "" {
		fields = fields[:len(fields)-1]
	}
	for _, field := range fields {
		column := slices.IndexFunc(columnNames[:], func(names []string) bool { return slices.Contains(names, strings.ToLower(field)) })
		if column < 0 || slices.Contains(t.columns, column) {
			return fmt.Errorf("column %.40q: expected time, operation, object and size, once each", field)
		}
		t.columns = append(t.columns, column)
	}
	for column, names := range columnNames {
		if !slices.Contains(t.columns, column) {
			return fmt.Errorf("the header has no column %s", names[0])
		}
	}
	return nil
}

// absoluteTime is the time from which the first row is taken for a date, and so becomes the start of the trace.
const absoluteTime = 365 * 24 * time.Hour

func (t *traceParser) request(row [len(columnNames)]string) (Request, error) {
	at, ok := parseTime(row[timeColumn])
	if !ok {
		return Request{}, fmt.Errorf("time %.40q: expected seconds such as 1.25, or a timestamp such as 2026-01-31T12:00:00Z", row[timeColumn])
	}
	if t.rows++; t.rows == 1 && at >= absoluteTime {
		t.origin = at
	}
	if at < t.last {
		return Request{}, fmt.Errorf("time %s is before the previous row; sort the trace by time", row[timeColumn])
	}
	t.last = at
	req := Request{Due: at - t.origin, Object: strings.Clone(row[objectColumn])}
	if req.Op, ok = opNames[strings.ToLower(row[opColumn])]; !ok {
		return req, fmt.Errorf("operation %.40q: expected read, write or delete", row[opColumn])
	}
	if req.Object == "" || len(req.Object) > store.MaxName {
		return req, fmt.Errorf("object %.40q: expected a name of 1 to %d bytes", req.Object, store.MaxName)
	}
	if row[sizeColumn] == "" && req.Op != Replace { // a read without a size reads the whole object
		return req, nil
	}
	size, err := units.ParseSize(row[sizeColumn])
	if err != nil {
		return req, fmt.Errorf("size %w", err)
	}
	if req.Op != Delete && size > scenario.MaxPut {
		return req, fmt.Errorf("size %s: expected at most 4MiB; list the chunks of a larger object as objects of their own", row[sizeColumn])
	}
	req.Size = int(min(size, scenario.MaxPut))
	return req, nil
}

var timestamp = regexp.MustCompile(
	`^(19[7-9]\d|2[01]\d\d)-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])[T ]([01]?\d|2[0-3]):([0-5]\d):([0-6]\d(?:\.\d+)?) ?(?:Z|UTC|([+-]\d\d):?(\d\d)?)?$`)

// smallNumber matches the way in which Python and spreadsheets print a time below a millisecond, such as 5e-05.
var smallNumber = regexp.MustCompile(`^(\d)(?:\.(\d+))?[eE]-0?([1-9]\d?)$`)

// parseTime parses a number of seconds, a duration, or a timestamp, which it counts from 1970.
func parseTime(text string) (time.Duration, bool) {
	text = strings.Replace(text, ",", ".", 1) // a decimal comma
	if d, err := units.ParseDuration(text); err == nil {
		return d, true
	}
	number := func(s string) int { n, _ := strconv.Atoi(s); return n } // the patterns allow only numbers, or nothing
	if m := smallNumber.FindStringSubmatch(text); m != nil {
		text = "0." + strings.Repeat("0", number(m[3])-1) + m[1] + m[2]
	}
	if whole, part, _ := strings.Cut(text, "."); len(part) > 9 && strings.Trim(whole+part, "0123456789") == "" {
		text = whole + "." + part[:9]
	}
	m := timestamp.FindStringSubmatch(text)
	if m == nil {
		d, err := units.ParseDuration(text)
		return d, err == nil
	}
	// Count months from March, so that a leap day is the last day of its year.
	month := (number(m[2]) + 9) % 12
	year := number(m[1]) - month/10
	const daysTo1970 = 719469
	days := 365*year + year/4 - year/100 + year/400 + (153*month+2)/5 + number(m[3]) - daysTo1970
	zone := 60*number(m[7]) + number(m[7][:min(1, len(m[7]))]+m[8])
	seconds, err := units.ParseDuration(m[6])
	return time.Duration((days*24+number(m[4]))*60+number(m[5])-zone)*time.Minute + seconds, err == nil
}

package workload

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/textfile"
)

// row is a request of a trace, with what the trace says about its object.
type row struct {
	Request
	total    int64 // the size of the object, or 0 if it is unknown
	unsized  bool  // the row has no size
	isNew    bool  // the row does not imply that the object existed before
	isPublic bool  // the trace has one of the publicFormats
	upload   uint8 // the row's role in a multipart upload, or 0
}

const (
	uploadPart = 1 + iota
	uploadEnd
)

// setRange limits a read or write to a range. An empty range moves no data.
func (r *row) setRange(offset, size int64) {
	r.Offset, r.Size, r.unsized = offset, size, false
	if size == 0 {
		r.Op = Stat
	}
}

// columnNames lists the names that a header may use for each column.
var columnNames = [columnCount][]string{
	timeColumn: {"time", "timestamp", "seconds", "t"}, opColumn: {"operation", "op", "type"},
	objectColumn: {"object", "name", "key"}, sizeColumn: {"size", "bytes", "length"}, offsetColumn: {"offset"},
}

// parser parses the lines of a trace, in order.
type parser struct {
	w *scenario.Workload

	// The first row determines these.
	format  *format // nil until then
	comma   byte    // the separator
	header  string  // the line, if there is one
	width   int     // the most fields that a CSV row may have
	ignored []string
	clock   clock

	fields   []string // reused for each line
	lastText string   // the previous row's time, which coarse traces repeat
	last     time.Duration

	skipped int      // number of rows that are not replayed
	reasons []string // the first few reasons for that
	grouped string   // the first size or offset that mayBeGrouped
}

const csvFormat = "csv"

// isPublic reports whether the trace has one of the publicFormats.
func (p *parser) isPublic() bool { return p.format.name != csvFormat }

// parse parses a line. It returns false for one that has no request to replay.
func (p *parser) parse(line string, r *row) (ok bool, err error) {
	if strings.IndexByte(line, 0) >= 0 {
		return false, textfile.ErrBinary
	}
	if !utf8.ValidString(line) { // names are only compared, so any legacy encoding can pass for Latin-1
		runes := make([]rune, len(line))
		for i := range runes {
			runes[i] = rune(line[i])
		}
		line = string(runes)
	}
	line = strings.Trim(line, " \u00a0\x1a")
	if comma, isHint := strings.CutPrefix(line, "sep="); isHint && p.format == nil && len(comma) == 1 { // from Excel
		p.comma = comma[0]
		return false, nil
	}
	if strings.Trim(line, ",;\t \"") == "" || isComment(line) || line == p.header {
		return false, nil
	}
	if p.format == nil {
		if isRow, err := p.start(line); !isRow || err != nil {
			return false, err
		}
	}
	if err := p.split(line, p.comma); err != nil {
		return false, err
	}
	if p.format.rejoin != nil {
		p.fields = p.format.rejoin(p.fields)
	}
	if n := len(p.fields); n > p.width && !p.format.spaces {
		return false, fmt.Errorf("%d fields: expected at most %d, as in the first row; quote a name that has a %q", n, p.width, p.comma)
	}
	skip, err := p.request(r)
	if skip != "" {
		const mostReasons = 4
		p.skipped++
		if len(p.reasons) < mostReasons && !slices.Contains(p.reasons, skip) {
			p.reasons = append(p.reasons, strings.Clone(skip))
		}
	}
	return skip == "" && err == nil, err
}

// isComment tells a comment from a row that starts with a spreadsheet's error, such as #VALUE! or #N/A.
func isComment(line string) bool {
	if line[0] != '#' {
		return false
	}
	cell := line[:max(0, strings.IndexAny(line, ",;\t"))]
	return !slices.Contains([]string{"#N/A", "#VALUE!", "#REF!", "#DIV/0!", "#NUM!", "#NAME?", "#NULL!"}, cell)
}

// start determines the format from the first line, and reports whether that is a request rather than a header or title.
func (p *parser) start(line string) (isRow bool, err error) {
	comma := p.comma
	if comma == 0 { // spreadsheets in many countries use a semicolon
		comma = ','
		for _, other := range []byte(";\t") {
			if strings.Count(line, string(other)) >= max(2, strings.Count(line, string(comma))) {
				comma = other
			}
		}
	}
	name := p.w.TraceFormat
	if p.w.TraceColumns != (scenario.TraceColumns{}) {
		if name = cmp.Or(name, csvFormat); name != csvFormat {
			return false, errors.New("trace_columns applies only to the trace_format csv")
		}
	}
	for i := range publicFormats {
		f, separator := &publicFormats[i], comma
		if f.spaces && strings.Count(line, " ") >= 2 && (name == f.name || !strings.Contains(line[:strings.IndexByte(line, ' ')], string(comma))) {
			separator = ' '
		}
		err := p.split(line, separator)
		if f.rejoin != nil && !slices.ContainsFunc(p.fields[:min(len(p.fields), sizeColumn+1)], isOp) { // or else it is CSV
			p.fields = f.rejoin(p.fields)
		}
		if name == f.name || (name == "" && err == nil && f.matches(p.fields)) {
			p.format, p.comma, p.width, p.clock.unit = f, separator, len(p.fields), cmp.Or(p.w.TraceTimeUnit, f.unit)
			if !strings.ContainsAny(line, "0123456789") {
				p.header = line
			}
			return p.header == "", nil
		}
	}
	if name != "" && name != csvFormat {
		return false, fmt.Errorf("trace_format %q: expected csv, cloudphysics, ibm, msr, twitter or s3", name)
	}
	if !strings.Contains(line, string(comma)) {
		words := strings.Fields(line)
		if strings.Count(line, "|") >= sizeColumn {
			comma = '|'
		} else if len(words) > sizeColumn && p.hasTime(words) {
			comma = ' '
		}
	}
	if err := p.split(line, comma); err != nil {
		return false, err
	}
	hasOp := slices.ContainsFunc(p.fields, isOp)
	if len(p.fields) < objectColumn+1 && !hasOp && !slices.ContainsFunc(p.fields, isTime) { // a title
		return false, nil
	}
	p.format, p.comma, p.width = &format{name: csvFormat, unit: time.Second}, comma, max(len(p.fields), sizeColumn+1)
	if !hasOp && !slices.ContainsFunc(p.fields, isTime) {
		p.header = line
	}
	err = p.mapColumns()
	p.clock.unit = cmp.Or(p.w.TraceTimeUnit, p.format.unit)
	return p.header == "", err
}

// hasTime reports whether the words of a first line have a time or its heading where the time column belongs.
func (p *parser) hasTime(words []string) bool {
	given := cmp.Or(p.w.TraceColumns.Time, "1")
	n, err := strconv.Atoi(given)
	if err != nil || n < 1 || n > len(words) {
		return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(word, given) })
	}
	heading, _ := cutUnit(words[n-1])
	return isTime(words[n-1]) || slices.Contains(columnNames[timeColumn], heading)
}

func isTime(text string) bool {
	_, ok := parseTime(text)
	return ok
}

// timeUnits maps the units that the name of the time column may end in, as in time_ms.
var timeUnits = map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": 1}

// mapColumns finds the columns of a CSV file whose first line is in p.fields.
func (p *parser) mapColumns() error {
	c, used := &p.w.TraceColumns, make([]bool, p.width)
	selected := [columnCount]string{c.Time, c.Operation, c.Object, c.Size, c.Offset}
	// Selected columns come before those that are found by default. The offset decides if the object is optional.
	for _, isSelected := range []bool{true, false} {
		for _, column := range []int{timeColumn, opColumn, offsetColumn, objectColumn, sizeColumn} {
			if isSelected != (selected[column] != "") {
				continue
			}
			if err := p.mapColumn(column, selected[column], used); err != nil {
				return err
			}
		}
	}
	for i, field := range p.fields {
		if !used[i] && p.header != "" && field != "" {
			p.ignored = append(p.ignored, field)
		} else if !used[i] {
			p.ignored = append(p.ignored, strconv.Itoa(i+1))
		}
	}
	if p.header != "" {
		_, unit := cutUnit(p.fields[p.format.columns[timeColumn][0]])
		p.format.unit = cmp.Or(timeUnits[unit], time.Second)
	}
	return nil
}

// mapColumn finds the fields of a column, and marks them as used. given is its value in trace_columns.
func (p *parser) mapColumn(column int, given string, used []bool) (err error) {
	f, key := p.format, columnNames[column][0]
	countsBytes := column == sizeColumn || column == offsetColumn
	if countsBytes {
		if given, f.factors[column], err = cutFactor(given); err != nil {
			return err
		}
	}
	isBlockTrace := f.factors[offsetColumn] != 0
	isOptional := given == "" && (column == offsetColumn || (column == objectColumn && isBlockTrace))
	for name := range strings.SplitSeq(given, "+") {
		at, err := p.findColumn(column, strings.TrimSpace(name))
		switch {
		case err != nil:
			return err
		case isOptional && (at < 0 || used[at]):
			return nil
		case at < 0:
			return fmt.Errorf("the first row has no column %s; select one with workload.trace_columns, such as {%s: 2}",
				cmp.Or(name, key), key)
		case used[at]:
			return fmt.Errorf("column %d is used twice; select the column for %s with workload.trace_columns", at+1, key)
		}
		f.columns[column], used[at] = append(f.columns[column], at), true
		if countsBytes && p.header != "" && at < len(p.fields) && countsSectors(p.fields[at]) {
			f.factors[column] = cmp.Or(f.factors[column], sectorSize)
		}
	}
	return nil
}

// cutUnit splits a heading such as "Time (ms)" or size_bytes into a name and a unit, in lowercase.
func cutUnit(heading string) (name, unit string) {
	heading = strings.TrimRight(strings.ToLower(heading), ")]")
	i := strings.LastIndexAny(heading, "_ ([")
	if unit = heading[i+1:]; i > 0 && (timeUnits[unit] != 0 || unit == "bytes" || unit == "sectors") {
		return strings.TrimSpace(heading[:i]), unit
	}
	return heading, ""
}

// findColumn returns the index of the field with a name or number, or by default of the usual field. It may be -1.
func (p *parser) findColumn(column int, name string) (int, error) {
	if n, err := strconv.Atoi(name); err == nil && n >= 1 && n <= p.width {
		return n - 1, nil
	}
	if p.header == "" && name == "" && column != offsetColumn {
		return column, nil
	}
	at := -1
	for i, field := range p.fields {
		plain, _ := cutUnit(field)
		matches := strings.EqualFold(field, name)
		if name == "" {
			matches = slices.Contains(columnNames[column], plain)
		}
		if p.header == "" || !matches {
			continue
		}
		if at >= 0 {
			return 0, fmt.Errorf("the columns %.40q and %.40q could both be the %s; select one with workload.trace_columns",
				p.fields[at], field, columnNames[column][0])
		}
		at = i
	}
	if at < 0 && name == "" && p.header != "" {
		at = slices.IndexFunc(p.fields, func(field string) bool {
			return slices.Contains(sectorNames[column], strings.ToLower(field))
		})
	}
	return at, nil
}

// split puts the fields of a line into p.fields, without the empty ones at its end.
func (p *parser) split(line string, comma byte) error {
	p.fields = p.fields[:0]
	for line != "" && (comma != ' ' || len(p.fields) < s3Fields || p.format == nil || !p.format.spaces) {
		var field string
		switch line = strings.TrimLeft(line, " "); {
		case comma == ' ' && line != "" && (line[0] == '[' || line[0] == '"'): // logs do not escape quotes
			end := `" `
			if line[0] == '[' {
				end = "] "
			}
			field, line, _ = strings.Cut(line[1:], end)
			field = strings.TrimSuffix(field, end[:1])
		case strings.HasPrefix(line, `"`):
			for strings.HasPrefix(line, `"`) { // a doubled quote continues the field
				text, rest, closed := strings.Cut(line[1:], `"`)
				if !closed {
					return errQuotes
				}
				field, line = field+text, rest
				if strings.HasPrefix(rest, `"`) {
					field += `"`
				}
			}
			if line = strings.TrimLeft(line, " "); line != "" && line[0] != comma {
				return errQuotes
			}
			line = line[min(1, len(line)):]
		default:
			field, line, _ = strings.Cut(line, string(comma))
		}
		p.fields = append(p.fields, strings.TrimSpace(field))
	}
	for n := len(p.fields); n > 0 && p.fields[n-1] == ""; n-- {
		p.fields = p.fields[:n-1]
	}
	return nil
}

var errQuotes = errors.New(`unbalanced quotes; inside a quoted field, write " as ""`)

// column returns the text of a column in the current line.
func (p *parser) column(column int) (text string) {
	for i, at := range p.format.columns[column] {
		if i > 0 {
			text += "/"
		}
		if at < len(p.fields) {
			text += p.fields[at]
		}
	}
	return text
}

// operation parses an operation. It returns a reason if the row is not to be replayed.
func (p *parser) operation(name string) (op Op, skip string, err error) {
	if op, known := opNames[strings.ToLower(name)]; known && !p.format.isSCSI {
		return op, "", nil
	}
	code, hasPrefix, isCode := scsiCode(name)
	op, transfers := scsiOps[code]
	switch {
	case isCode && transfers:
		return op, "", nil
	case isCode && (hasPrefix || p.format.isSCSI): // any other number could be decimal, in which 42 is a write
		return 0, fmt.Sprintf("SCSI command 0x%02x", code), nil
	case p.format.spaces && strings.Count(name, ".") >= 2: // such as a listing
		return 0, name, nil
	}
	return 0, "", fmt.Errorf("operation %.40q: expected read, write, head, delete, or a hexadecimal SCSI code such as 2a",
		name)
}

// request parses the current line. It returns a reason if the row is not to be replayed.
func (p *parser) request(r *row) (skip string, err error) {
	if text := p.column(timeColumn); text != p.lastText || text == "" {
		at, ok := p.clock.parse(text)
		if !ok || text == "" {
			return "", fmt.Errorf("time %.40q: expected seconds such as 1.25, or a timestamp such as 2026-01-31T12:00:00Z; "+
				"for another unit, set workload.trace_time_unit", text)
		}
		if at < p.last && !p.isPublic() {
			return "", fmt.Errorf("time %s is before the previous row; sort the trace by time", text)
		}
		p.lastText, p.last = text, at
	}
	*r = row{Request: Request{Due: p.last, Object: strings.Clone(p.column(objectColumn))}, isPublic: p.isPublic()}
	name, size, offset := p.column(opColumn), p.column(sizeColumn), p.column(offsetColumn)
	if r.Op, skip, err = p.operation(name); skip != "" || err != nil {
		return skip, err
	}
	if p.format.columns[objectColumn] == nil {
		r.Object = onlyDisk
	}
	if r.Object == "" {
		return "", errors.New("object: expected a name")
	}
	for _, text := range []string{size, offset} {
		if p.grouped == "" && mayBeGrouped(text) {
			p.grouped = strings.Clone(text)
		}
	}
	if p.grouped != "" && strings.Contains(p.lastText, ",") { // with a decimal comma, the point cannot be a decimal point
		return "", fmt.Errorf("size or offset %s: expected whole bytes, without a thousands separator", p.grouped)
	}
	// A read without a size reads the whole object.
	r.unsized = size == "" || size == "-"
	needsSize := !p.format.spaces && (r.Op == Write || r.Op == Replace)
	if !r.unsized || needsSize {
		if r.Size, err = p.bytesIn(sizeColumn, size, maxSize); err != nil {
			return "", fmt.Errorf("size %w", err)
		}
	}
	if offset != "" && offset != "-" && r.Op != Stat && r.Op != Delete {
		at, err := p.bytesIn(offsetColumn, offset, maxOffset)
		if err != nil {
			return "", fmt.Errorf("offset %w", err)
		}
		r.Offset = at
		if r.Op == Replace && at > 0 {
			r.Op = Write
		}
		if !r.unsized && r.Op != Replace {
			r.setRange(at, r.Size)
		}
	} else if r.Op == Write {
		r.Op = Replace
	} else if r.Op == Read && r.Size == 0 && !p.isPublic() {
		r.unsized = true
	}
	if r.Op == Delete || (r.Op == Stat && r.Offset == 0) {
		r.total = r.Size
	}
	if p.format.refine != nil {
		return p.format.refine(r, p.fields)
	}
	return "", nil
}

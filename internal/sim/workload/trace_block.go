package workload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/units"
)

// Traces of block devices count in sectors, may give an operation as its SCSI code, and often name no object.

const (
	sectorSize = 512
	onlyDisk   = "disk" // the object of a trace that names none
)

// sectorNames lists the headings of columns in sectors. They apply if a header has none of the columnNames.
var sectorNames = [columnCount][]string{sizeColumn: {"sectors"}, offsetColumn: {"lbn", "lba", "sector"}}

// scsiOps maps the codes of the commands that transfer data: READ, WRITE, and WRITE AND VERIFY, in all their lengths.
var scsiOps = map[uint64]Op{
	0x08: Read, 0x28: Read, 0xa8: Read, 0x88: Read,
	0x0a: Write, 0x2a: Write, 0xaa: Write, 0x8a: Write,
	0x2e: Write, 0xae: Write, 0x8e: Write,
}

// scsiCode parses a hexadecimal operation code, such as 2a or 0x2A.
func scsiCode(text string) (code uint64, hasPrefix, ok bool) {
	digits, hasPrefix := strings.CutPrefix(strings.ToLower(text), "0x")
	code, err := strconv.ParseUint(digits, 16, 8)
	return code, hasPrefix, err == nil
}

// isCloudPhysics reports whether a first row is the header of a CloudPhysics trace, or one of its requests.
func isCloudPhysics(f []string) bool {
	if len(f) != 5 {
		return false
	}
	_, _, isCode := scsiCode(f[2])
	isRequest := (f[0] == "1" || f[0] == "2") && isCode && isNumber(f[1]) && isNumber(f[3]) && isNumber(f[4])
	return isRequest || strings.EqualFold(strings.Join(f, ","), "version,time,op,size,lbn")
}

// cutFactor splits the selection of a column, such as 5*512, into the column and the bytes that its numbers count. The
// latter is 0 if it is not given.
func cutFactor(given string) (column string, factor int64, err error) {
	column, text, found := strings.Cut(given, "*")
	if !found {
		return given, 0, nil
	}
	n, err := units.ParseSize(strings.TrimSpace(text))
	if err != nil || n < 1 || n > maxSize {
		return "", 0, fmt.Errorf("trace_columns %q: expected a column and its unit in bytes, such as 5*512", given)
	}
	return column, int64(n), nil
}

// countsSectors reports whether a heading says that its column is in sectors.
func countsSectors(heading string) bool {
	name, unit := cutUnit(heading)
	return unit == "sectors" || (unit == "" && slices.Contains(slices.Concat(sectorNames[:]...), name))
}

// bytesIn parses the text of the size or offset column, which may count sectors or blocks.
func (p *parser) bytesIn(column int, text string, most int64) (int64, error) {
	factor := p.format.factors[column]
	if factor <= 1 {
		return parseBytes(text, most)
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil || int64(n) > most/factor {
		return 0, fmt.Errorf("%.40q: expected a whole number of %d-byte units, up to %d", text, factor, most/factor)
	}
	return int64(n) * factor, nil
}

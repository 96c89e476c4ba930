package workload

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
)

// The columns of a trace, in the order of a CSV file without a header.
const (
	timeColumn = iota
	opColumn
	objectColumn
	sizeColumn
	offsetColumn // optional
	columnCount
)

// mapping holds the indexes of the fields that make up each column.
type mapping [columnCount][]int

// format describes a kind of trace.
type format struct {
	name    string
	columns mapping
	unit    time.Duration      // of its times, and also their resolution
	factors [columnCount]int64 // the bytes that a size or offset counts; 0 if the trace does not say, which means 1
	isSCSI  bool               // every operation is a SCSI code
	spaces  bool               // fields are separated by spaces, and may be in brackets
	// matches reports whether a first row is in this format.
	matches func(fields []string) bool
	// rejoin undoes the split of a name that contains the separator, if the format does not quote names.
	rejoin func(fields []string) []string
	// refine applies what the columns cannot express. It returns a reason if the row is not to be replayed.
	refine func(r *row, fields []string) (skip string, err error)
	note   string // what the replay leaves out
}

// publicFormats lists the formats other than CSV; docs/reference/traces.md describes them.
var publicFormats = []format{{
	name: "ibm", columns: mapping{{0}, {1}, {2}, {3}}, unit: time.Millisecond, spaces: true, refine: refineIBM,
	matches: func(f []string) bool { return len(f) >= 3 && isNumber(f[0]) && strings.HasPrefix(f[1], "REST.") },
}, {
	name: "s3", columns: mapping{{2}, {6}, {1, 7}, {12}}, unit: time.Second, spaces: true, refine: refineS3,
	matches: func(f []string) bool { return len(f) >= s3Fields && isoTime(f[2]) != f[2] },
	note:    "the log has no offsets, so ranges are read from the start of their objects; versions are ignored",
}, {
	name: "msr", columns: mapping{{0}, {3}, {1, 2}, {5}, {4}}, unit: 100 * time.Nanosecond,
	matches: func(f []string) bool {
		return len(f) == 7 && (strings.EqualFold(f[2], "DiskNumber") || (isFileTime(f[0]) && isOp(f[3])))
	},
	note: "the recorded response times are ignored",
}, {
	name: "twitter", columns: mapping{{0}, {5}, {1}, {3}}, unit: time.Second, rejoin: rejoinTwitter, refine: refineTwitter,
	matches: func(f []string) bool {
		return len(f) == 7 && isNumber(f[0]) && isNumber(f[2]) && isOp(f[5]) && !isOp(f[1])
	},
	note: "TTLs, client ids and the conditions of writes are ignored, and appends overwrite",
}, {
	name: "cloudphysics", columns: mapping{{1}, {2}, nil, {3}, {4}}, unit: time.Second, matches: isCloudPhysics,
	factors: [columnCount]int64{offsetColumn: sectorSize}, isSCSI: true,
}}

// opNames maps the operations of all formats, in lowercase. A Write without an offset replaces its object.
var opNames = map[string]Op{
	"read": Read, "get": Read, "r": Read, "write": Write, "w": Write, "put": Replace, "head": Stat, "stat": Stat,
	"delete": Delete, "remove": Delete, "del": Delete, "d": Delete,

	"gets": Read, "set": Replace, "add": Replace, "replace": Replace, "cas": Replace, "incr": Replace, "decr": Replace,
	"append": Write, "prepend": Write,

	"rest.get.object": Read, "website.get.object": Read, "rest.copy.object_get": Read, "rest.copy.part_get": Read,
	"rest.head.object": Stat, "website.head.object": Stat, "rest.post.upload": Stat,
	"rest.put.object": Replace, "rest.post.object": Replace, "rest.copy.object": Replace,
	"rest.put.part": Write, "rest.copy.part": Write,
	"rest.delete.object": Delete, "batch.delete.object": Delete, "s3.expire.object": Delete,
}

func isOp(text string) bool {
	_, ok := opNames[strings.ToLower(text)]
	return ok
}

// isFileTime reports whether a number has the magnitude of a Windows file time, which counts 100 ns from 1601.
func isFileTime(text string) bool {
	whole, _, _ := strings.Cut(withoutExponent(text), ".")
	return len(whole) == 18 && isNumber(whole)
}

// refineIBM applies a range, whose end is inclusive.
func refineIBM(r *row, f []string) (string, error) {
	r.total = r.Size
	if len(f) <= 4 || r.Op != Read || (len(f) == 6 && f[5] == "-1") { // 0 -1 is all of an empty object
		return "", nil
	}
	first, err := parseBytes(f[4], maxOffset)
	last, errLast := parseBytes(f[len(f)-1], maxOffset)
	if len(f) != 6 || err != nil || errLast != nil || last < first || last-first >= maxSize {
		return "", errors.New("expected the first and the last byte of a range after the size")
	}
	r.setRange(first, max(0, min(last+1, cmp.Or(r.total, last+1))-first))
	return "", nil
}

// The fields of an S3 access log that the mapping does not cover.
const (
	s3Status = 9
	s3Sent   = 11
	s3Fields = 13 // the rest are not needed, and may have stray quotes
)

func refineS3(r *row, f []string) (string, error) {
	if len(f) < s3Fields {
		return "", fmt.Errorf("%d fields: expected at least %d in an access log", len(f), s3Fields)
	}
	status, name := f[s3Status], strings.ToUpper(f[6])
	r.total = r.Size
	switch {
	case !r.Op.Writes() && (status == "304" || status == "404"):
		r.Op, r.isNew = Stat, status == "404"
	case status != "-" && !strings.HasPrefix(status, "2"):
		return "status " + status, nil
	case strings.HasSuffix(name, ".PART"):
		r.Op, r.upload, r.isNew, r.total = Write, uploadPart, true, 0
	case name == "REST.POST.UPLOAD":
		r.upload, r.isNew = uploadEnd, true
	case r.Op == Read && f[s3Sent] != "-":
		sent, err := parseBytes(f[s3Sent], maxSize)
		if err != nil {
			return "", fmt.Errorf("bytes sent %w", err)
		}
		r.setRange(0, min(sent, cmp.Or(r.total, sent)))
	}
	return "", nil
}

// rejoinTwitter restores a key with commas. Only the number of fields after it tells where it ends.
func rejoinTwitter(f []string) []string {
	const afterKey = 5
	end := len(f) - afterKey
	if end <= 2 || !isOp(f[len(f)-2]) || !isNumber(f[end]) || !isNumber(f[end+1]) {
		return f
	}
	return slices.Concat(f[:1], []string{strings.Join(f[1:end], ",")}, f[end:])
}

// refineTwitter recognizes a miss, which has no value.
func refineTwitter(r *row, f []string) (string, error) {
	if r.Op == Read && r.Size == 0 {
		r.Op, r.isNew = Stat, true
	} else if opNames[strings.ToLower(f[5])] == Write {
		r.Op = Write
	}
	return "", nil
}

// Limits of a row.
const (
	maxSize   = 5 << 40 // as for an object in S3
	maxOffset = 1 << 60
)

// mayBeGrouped reports whether the point in a number of bytes could be a thousands separator, as in 4.096.
func mayBeGrouped(text string) bool {
	whole, part, _ := strings.Cut(text, ".")
	return len(whole) <= 3 && len(part) == 3 && isNumber(whole) && isNumber(part)
}

// parseBytes parses a size or an offset.
func parseBytes(text string, most int64) (int64, error) {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		n, err = units.ParseSize(text)
	}
	if err == nil && n > uint64(most) {
		err = fmt.Errorf("%s: expected at most %s", text, units.SizeText(uint64(most)))
	}
	return int64(n), err
}

// Package filestat defines the attribute in which an object records the mode and time of the file that it came from.
//
// The value also has the checksum of the data, as in "0644 1700000000.123456789 f15915c6f8b56754". Writes keep an
// object's attributes, so the checksum tells whether the value still describes the data. If it does not, the mode
// remains as an upper limit, just as a private file stays private when it is overwritten or appended to.
package filestat

import (
	"bytes"
	"fmt"
	"io/fs"
	"strconv"
	"time"
)

// Attr is the name of the attribute.
const Attr = "file.stat"

// Stat is what an object records of a file, besides its content.
type Stat struct {
	Mode     fs.FileMode // only permission bits
	Modified time.Time   // zero unless IsCurrent is set

	HasMode   bool // if false, the object has no valid attribute
	IsCurrent bool // the attribute describes the object's current data
}

// Encode returns the attribute's value for data with the given checksum.
func (s Stat) Encode(sum string) []byte {
	return fmt.Appendf(nil, "%04o %d.%09d %s", uint32(s.Mode), s.Modified.Unix(), s.Modified.Nanosecond(), sum)
}

// Parse returns what an object's attributes record. sum is the checksum of its data, or empty if that is unknown.
func Parse(attrs map[string][]byte, sum string) Stat {
	digits, rest, _ := bytes.Cut(attrs[Attr], []byte(" "))
	if len(digits) != len("0644") {
		return Stat{}
	}
	mode, err := strconv.ParseUint(string(digits), 8, 9)
	if err != nil {
		return Stat{}
	}
	var seconds, nanos int64
	fmt.Sscanf(string(rest), "%d.%d", &seconds, &nanos) // the comparison below detects any error
	s := Stat{Mode: fs.FileMode(mode), Modified: time.Unix(seconds, nanos), HasMode: true, IsCurrent: true}
	if sum == "" || !bytes.Equal(s.Encode(sum), attrs[Attr]) {
		return Stat{Mode: s.Mode, HasMode: true}
	}
	return s
}

// IsPrivate reports whether the mode keeps some users from reading the file.
func (s Stat) IsPrivate() bool { return s.HasMode && s.Mode&0o044 != 0o044 }

// Limit returns the permission bits that a file with the object's data may have. Whoever may read it may also execute
// it, so that a download does not disable the script that it replaces.
func (s Stat) Limit() fs.FileMode {
	if !s.HasMode {
		return fs.ModePerm
	}
	return s.Mode | (s.Mode&0o444)>>2
}

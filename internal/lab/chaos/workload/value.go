package workload

import (
	"bytes"
	"fmt"
	"strings"
)

// A value is a unique string that ends with a semicolon, such as `w0.1.1.17;`. An object's data starts with the value
// that was written to it. The value may be followed by padding records derived from it, so that a reader can verify
// every byte. Append-only objects contain just a sequence of values, without padding.

// ValueBody returns the object contents that encode value.
func ValueBody(value string) []byte {
	var b bytes.Buffer
	b.WriteString(value)
	for i := range recordCount(value) {
		b.WriteString(valueRecord(value, i))
	}
	return b.Bytes()
}

// BodySize returns the length of ValueBody in bytes.
func BodySize(value string) int { return len(value) + recordCount(value)*len(valueRecord(value, 0)) }

// largePrefix marks a value that is padded with records to 1 MiB.
const largePrefix = "large."

// firstSmallStatic is the value of the first static object that is small enough to pass through an OSD's journal. The
// earlier ones bypass it.
const firstSmallStatic = "s.5;"

// recordCount returns how many padding records follow a value. Most values have none, since small objects are the
// common case. Values that start with largePrefix are padded to 1 MiB, and the rest have up to about 100 KiB of
// padding.
func recordCount(value string) int {
	if strings.HasPrefix(value, largePrefix) {
		return 1<<20/len(valueRecord(value, 0)) + 1
	}
	if strings.HasPrefix(value, "s.") {
		if value >= firstSmallStatic {
			return 100
		}
		return 4000
	}
	if h := Hash(value); h%8 == 0 {
		return int(h>>3) % 4000
	}
	return 0
}

// valueRecord returns the i'th padding record of a value. Each record's text is unique, so it can be located on disk.
func valueRecord(value string, i int) string { return fmt.Sprintf("%s%05d;", value, i) }

// ReadValue returns the value that an object's contents encode. If the contents match no value, it returns a
// description of the corruption.
func ReadValue(object string, data []byte) string {
	if strings.HasPrefix(object, "log.") {
		return string(data)
	}
	value, _, found := strings.Cut(string(data), ";")
	value += ";"
	if found && bytes.Equal(data, ValueBody(value)) {
		return value
	}
	want := ValueBody(value)
	n := 0
	for n < len(data) && n < len(want) && data[n] == want[n] {
		n++
	}
	return fmt.Sprintf("GARBLED %s: %d bytes, expected %d, the first wrong one at %d", value, len(data), len(want), n)
}

// SplitValues splits the contents of an append-only object into its values.
func SplitValues(text string) []string {
	parts := strings.SplitAfter(text, ";")
	if n := len(parts); parts[n-1] == "" {
		return parts[:n-1]
	}
	return parts
}

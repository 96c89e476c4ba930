// Package tracefile opens the traces that internal/sim/workload parses. It is a package of its own so that the
// simulator's WebAssembly build, which reads no files, does not contain a decompressor.
package tracefile

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// containers lists the formats that a user has to unpack, with their magic numbers.
var containers = []struct {
	offset               int
	magic, name, command string
}{
	{0, "\x28\xb5\x2f\xfd", "zstd", "zstd -d"}, {0, "\xfd7zXZ\x00", "xz", "xz -d"}, {4, "1AY&SY", "bzip2", "bzip2 -d"},
	{0, "PK\x03\x04", "zip", "unzip"}, {257, "ustar\x00", "tar", "tar xf"}, {257, "ustar  \x00", "tar", "tar xf"},
}

// Open opens a trace, and decompresses it if its content is gzip. The error does not repeat the name.
func Open(name string) (io.ReadCloser, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("expected a regular file, because it is read more than once")
	}
	file, err := os.Open(name)
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, e.Err
	} else if err != nil {
		return nil, err
	}
	text, err := unpack(file)
	if err != nil {
		file.Close()
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{text, file}, nil
}

func unpack(file io.Reader) (io.Reader, error) {
	r := bufio.NewReaderSize(file, 64<<10)
	if magic, _ := r.Peek(2); string(magic) == "\x1f\x8b" {
		inner, err := gzip.NewReader(r)
		if err != nil {
			return nil, fmt.Errorf("corrupt gzip file: %w", err)
		}
		r = bufio.NewReaderSize(inner, 64<<10)
	}
	head, err := r.Peek(512)
	if err != nil && err != io.EOF {
		return nil, err
	}
	for _, c := range containers {
		if strings.HasPrefix(string(head[min(c.offset, len(head)):]), c.magic) {
			return nil, fmt.Errorf("it is a %s file: expected text or gzip; unpack it with %s", c.name, c.command)
		}
	}
	return r, nil
}

package archive

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/store"
)

// Omap holds an omap in its encoded form, one line for each entry. A large omap spills into a temporary file, because
// it must be known to be complete before any of it is written to an archive or a pool. A nil *Omap is empty.
type Omap struct {
	Entries, Bytes uint64 // Bytes is the length of all keys and values

	keep    bool // if false, only the checksum is kept
	sum     *xxhash.Digest
	tail    []byte   // the lines that follow those in file
	file    *os.File // nil until the omap spills
	spilled int64    // bytes in file
}

const (
	spillBytes = 1 << 20
	maxLine    = 3*store.MaxRowKey + 2*store.MaxRowValue
)

// NewOmap returns an empty omap. Unless keep is set, it can only be compared, by its Sum.
func NewOmap(keep bool) *Omap { return &Omap{keep: keep, sum: xxhash.New()} }

// Memory returns about how many bytes the omap holds in memory, at most, while it is being read. m may be nil.
func (m *Omap) Memory() uint64 {
	if m == nil {
		return 0
	}
	return min(m.Bytes, spillBytes)
}

// Add appends an entry. Keys must be added in ascending order.
func (m *Omap) Add(key string, value []byte) error {
	start := len(m.tail)
	for _, c := range []byte(key) {
		if c <= ' ' || c == '%' || c == 0x7f {
			m.tail = fmt.Appendf(m.tail, "%%%02X", c)
		} else {
			m.tail = append(m.tail, c)
		}
	}
	m.tail = append(base64.StdEncoding.AppendEncode(append(m.tail, ' '), value), '\n')
	m.sum.Write(m.tail[start:])
	m.Entries++
	m.Bytes += uint64(len(key) + len(value))
	if !m.keep {
		m.tail = m.tail[:0]
	}
	if len(m.tail) < spillBytes {
		return nil
	}
	if err := m.spill(); err != nil {
		return fmt.Errorf("a large omap needs a temporary file; set TMPDIR to a directory with free space: %w", err)
	}
	return nil
}

func (m *Omap) spill() (err error) {
	if m.file == nil {
		if m.file, err = os.CreateTemp("", "zeph-omap-"); err != nil {
			return err
		}
		os.Remove(m.file.Name()) // so that a crash leaves nothing behind; on Windows this fails, and Close removes it
	}
	n, err := m.file.Write(m.tail)
	m.spilled, m.tail = m.spilled+int64(n), m.tail[:0]
	return err
}

// Sum returns the checksum of the encoded omap, or "" if it is empty.
func (m *Omap) Sum() string {
	if m == nil || m.Entries == 0 {
		return ""
	}
	return Sum(m.sum.Sum64())
}

func (m *Omap) size() uint64 { return uint64(m.spilled) + uint64(len(m.tail)) }

func (m *Omap) lines() io.Reader {
	if m.file == nil {
		return bytes.NewReader(m.tail)
	}
	return io.MultiReader(io.NewSectionReader(m.file, 0, m.spilled), bytes.NewReader(m.tail))
}

// Each calls use for the entries in key order, until it returns an error.
func (m *Omap) Each(use func(key string, value []byte) error) error {
	if m == nil {
		return nil
	}
	return parseOmap(m.lines(), use)
}

// Close releases the temporary file.
func (m *Omap) Close() {
	if m != nil && m.file != nil {
		m.file.Close()
		os.Remove(m.file.Name())
		m.file = nil
	}
}

var errOmap = fmt.Errorf("%w: the omap is invalid", ErrCorrupt)

// parseOmap calls use for each entry of an encoded omap.
func parseOmap(r io.Reader, use func(key string, value []byte) error) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	last := ""
	for n := 1; lines.Scan(); n++ {
		escaped, encoded, found := bytes.Cut(lines.Bytes(), []byte(" "))
		key, keyErr := url.PathUnescape(string(escaped))
		value, valueErr := base64.StdEncoding.AppendDecode(nil, encoded)
		if !found || keyErr != nil || valueErr != nil || key <= last ||
			len(key) > store.MaxRowKey || len(value) > store.MaxRowValue || n > store.MaxOmapRows {
			return errOmap
		}
		if err := use(key, value); err != nil {
			return err
		}
		last = key
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return errOmap
	}
	return lines.Err()
}

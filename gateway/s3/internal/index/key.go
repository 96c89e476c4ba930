package index

import (
	"errors"
	"fmt"
	"hash/fnv"
	"strings"
	"unicode/utf8"

	"zeph/pkg/store"
)

// Row size limits, in bytes.
const (
	MaxKey     = 1000                         // longest key that release 0.2 can read
	MaxLongKey = 1024                         // longest key; see long.go
	MaxSub     = store.MaxRowKey - MaxKey - 3 // 3 bytes for the kind and the zero bytes after key and sub
	MaxValue   = store.MaxRowValue
)

// ErrKey is returned for a key that cannot be stored in the index.
var ErrKey = errors.New("the key cannot be used")

// CheckKey returns an error that wraps ErrKey if key cannot be stored in the index.
func CheckKey(key string) error {
	switch {
	case len(key) > MaxLongKey:
		return fmt.Errorf("%w: it has %d bytes, and the limit is %d", ErrKey, len(key), MaxLongKey)
	case key == "" || strings.Contains(key, "\x00") || !utf8.ValidString(key):
		return fmt.Errorf("%w: %q is empty, has a zero byte, or is not UTF-8", ErrKey, key)
	}
	return nil
}

// rowKey returns a row's sort key, which is also its omap key unless the row's key is longer than MaxKey (see
// storedKey). Omap keys must be UTF-8.
//
// The result ends with a zero byte, which cannot occur in key or sub. Dropping that byte gives the string that sorts
// immediately before the row's key, so a read of the rows after that string starts with this row.
func rowKey(kind byte, key, sub string) string {
	k := string(rune(kind)) + key + "\x00"
	if sub != "" {
		k += sub + "\x00"
	}
	return k
}

// parseRow converts an omap entry to a Row.
func parseRow(omapKey string, value []byte) (Row, error) {
	key, sub, ok := strings.Cut(omapKey, "\x00")
	unterminated := sub != "" && !strings.HasSuffix(sub, "\x00")
	if !ok || key == "" || unterminated {
		return Row{}, fmt.Errorf("the index has an invalid row %q: another application may have stored it", omapKey)
	}
	return Row{Kind: key[0], Key: key[1:], Sub: strings.TrimSuffix(sub, "\x00"), Value: value}, nil
}

// shardOf returns the index of the shard that holds a key's rows. The result must never change, because it determines
// where rows are stored.
func shardOf(key string, shards int) int {
	h := fnv.New64a()
	h.Write([]byte(key))
	return int(h.Sum64() % uint64(shards))
}

// from converts the position to an omap key; a scan reads the rows after that key. The result is never the key of an
// actual row.
func (p Position) from(kind byte) string {
	k := string(rune(kind)) + possible(p.Key)
	switch {
	case p.PastAll:
		return afterPrefix(k)
	case p.PastKey:
		return k + "\x01"
	case p == Position{}:
		return k
	}
	return rowKey(kind, possible(p.Key), possible(p.Sub))
}

// possible returns the longest prefix of text that is valid in a row key. It is needed because S3 clients may pass an
// arbitrary string as the start of a listing.
func possible(text string) string {
	text, _, _ = strings.Cut(text[:min(len(text), MaxLongKey)], "\x00")
	for i, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)) {
			return text[:i]
		}
	}
	return text
}

// afterPrefix returns the lowest string that sorts after all strings with the given prefix, which must start with a
// kind byte.
func afterPrefix(prefix string) string {
	for {
		last, n := utf8.DecodeLastRuneInString(prefix)
		prefix = prefix[:len(prefix)-n]
		switch last {
		case utf8.MaxRune:
			continue
		case 0xD7FF: // the next code points are surrogates, which UTF-8 cannot encode
			last = 0xDFFF
		}
		return prefix + string(last+1)
	}
}

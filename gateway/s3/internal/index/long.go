package index

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"zeph/pkg/client"
)

// A key longer than MaxKey does not fit into an omap key, so it is split into a head and a tail. Each of its rows is
// stored as two omap entries in the key's shard:
//
//	0x01 KIND hash(HEAD) TAIL 0x00 [SUB 0x00]    the row; rows with the same kind and head are in key order
//	KIND HEAD 0x00 U+10FFFF hash(row) 0x00       an empty pointer, which sorts before all longer keys with that head
//
// A scan that reaches a pointer, or that starts among the keys with a given head, also reads the rows stored under that
// head and merges them into its results. Buckets without long keys therefore incur no overhead. Because each row has
// its own pointer, adding or removing a row never depends on the rows of another key.

const (
	headBytes = 900 // minimum length of a long key's head; leaves room in the omap key for the pointer's suffix

	// pointerMark follows the head in a pointer's omap key. It makes the pointer sort after all rows whose key is
	// exactly the head, whatever their subkeys.
	pointerMark = "\x00" + string(utf8.MaxRune)
)

// headOf returns the shortest prefix of a key that is at least headBytes long and ends at a character boundary, or ""
// if the key is too short. No head is a prefix of another head.
func headOf(key string) string {
	if len(key) < headBytes {
		return ""
	}
	n := headBytes
	for n < len(key) && !utf8.RuneStart(key[n]) {
		n++
	}
	return key[:n]
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// headPrefix returns the omap key prefix of the rows of long keys with the given kind and head.
func headPrefix(kind byte, head string) string { return "\x01" + string(rune(kind)) + digest(head) }

// storedKey returns the omap key that holds a row's value. It equals rowKey unless the key is long.
func storedKey(kind byte, key, sub string) string {
	k := rowKey(kind, key, sub)
	if len(key) <= MaxKey {
		return k
	}
	head := headOf(key)
	return headPrefix(kind, head) + k[1+len(head):]
}

// parseStored converts an omap entry to a Row. It returns a Row with no value unless the entry holds a row with the
// given kind and key.
func parseStored(kind byte, key string, entry client.Row) (Row, error) {
	sub, ok := strings.CutPrefix(entry.Key, storedKey(kind, key, ""))
	if !ok || isPointer(entry.Key) {
		return Row{}, nil
	}
	return parseRow(rowKey(kind, key, "")+sub, entry.Value)
}

// pointerKey returns the omap key of the pointer to a row of a long key.
func pointerKey(kind byte, key, sub string) string {
	return string(rune(kind)) + headOf(key) + pointerMark + digest(rowKey(kind, key, sub)) + "\x00"
}

// isPointer reports whether an omap key belongs to a pointer.
func isPointer(omapKey string) bool {
	return len(omapKey) > headBytes && strings.Contains(omapKey[headBytes:], pointerMark)
}

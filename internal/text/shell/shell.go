// Package shell quotes the names in commands that messages advise, so that a command can be pasted into a shell.
//
// The names of pools, objects, snapshots, clients, monitors and files may contain any of a shell's special characters.
// CRUSH buckets, rules and erasure code profiles have names that never need quotes.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,@%+"

// Quote returns a word in a form that a shell reads as that one word. A word that needs no quotes is unchanged. One
// with unprintable characters becomes $'a\011b', because a terminal would not show them as they are.
func Quote(word string) string {
	if word != "" && strings.Trim(word, plain) == "" {
		return word
	}
	if utf8.ValidString(word) && !strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(word) {
		if strings.IndexByte(plain, c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	return "$'" + b.String() + "'"
}

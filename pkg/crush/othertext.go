package crush

import (
	"bytes"
	"slices"
	"strings"
)

// mapWords are the keywords, other than bucket types, that can start a line of a text map.
var mapWords = []string{
	"tunable", "device", "type", "id", "alg", "hash", "item", "rule", "ruleset", "min_size", "max_size", "step",
	"choose_args", "bucket_id", "weight_set", "ids",
}

// isOtherText reports whether a line is clearly not part of the map, such as a title, shell command or prompt that was
// pasted along with it. It returns false for a line that resembles a declaration, so that the parser reports a typo
// instead of skipping the line.
func isOtherText(line []byte) bool {
	words := strings.Fields(string(line))
	if len(words) == 0 || words[0][0] == '#' {
		return true
	}
	isNumber := func(s string) bool { return strings.Trim(s, "-0123456789") == "" }
	declares := len(words) >= 3 && (isNumber(words[1]) || (len(words) == 3 && isNumber(words[2])))
	return !declares && !bytes.ContainsAny(line, punctuation) && !slices.Contains(mapWords, words[0])
}

// blankOtherText replaces unrelated lines before the map with blank lines, which preserves line numbers for error
// messages. If the text has no declaration at all, it is returned unchanged, so that the parser reports an error.
func blankOtherText(text []byte) []byte {
	skipped := 0
	for line := range bytes.Lines(text) {
		if isOtherText(line) {
			skipped += len(line)
			continue
		}
		if first, _, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" ")); skipped == 0 || !slices.Contains(mapWords[:3], string(first)) {
			return text
		}
		blank := bytes.Repeat([]byte("\n"), bytes.Count(text[:skipped], []byte("\n")))
		return append(blank, text[skipped:]...)
	}
	return text
}

// isOnlyOtherText reports whether the given line and all following lines are unrelated text rather than part of the
// map.
func isOnlyOtherText(text []byte, from int) bool {
	n := 0
	for line := range bytes.Lines(text) {
		if n++; n >= from && !isOtherText(line) {
			return false
		}
	}
	return true
}

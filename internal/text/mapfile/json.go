package mapfile

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode"
)

// ErrNoJSON is returned by Find if the text has no JSON object.
var ErrNoJSON = errors.New("the text has no JSON object")

// Find searches text for the JSON object that has all the given keys. The object may be a field of an outer object,
// like the osdmap in the output of "ceph report". If no object has the keys, found is false, and Find returns the
// largest outer object.
func Find(text []byte, keys ...string) (v Value, found bool, err error) {
	longest := 0 // size in bytes of the largest object, counting only its valid prefix
	problem := ""
	for i := 0; ; {
		start := bytes.IndexByte(text[i:], '{')
		if start < 0 {
			break
		}
		start += i
		end, trouble := scan(text, start)
		i = max(end, start+1)
		object := Value{text: text, from: start, to: end}
		// If the largest object so far has a syntax error, ignore later objects, because they may be fragments nested
		// inside it.
		if !found && problem == "" && end-start > longest {
			longest, problem, v = end-start, trouble, object
		}
		if trouble != "" {
			continue
		}
		match, ok := object.with(keys)
		if ok && found && !bytes.Equal(match.raw(), v.raw()) {
			return Value{}, false, match.Errorf("a second map starts here: keep only one in the file")
		}
		if ok {
			v, found = match, true
		}
	}
	switch {
	case found:
		return v, true, nil
	case longest == 0:
		return Value{}, false, ErrNoJSON
	case problem != "":
		return Value{}, false, errorAt(text, v.to, "invalid JSON: %s", problem)
	}
	return v, false, nil
}

// with returns v if it is an object that has all the given keys. Otherwise it returns a field of v that is such an
// object.
func (v Value) with(keys []string) (Value, bool) {
	if v.hasAll(keys) {
		return v, true
	}
	for _, field := range v.fields() {
		if field.hasAll(keys) {
			return field, true
		}
	}
	return Value{}, false
}

func (v Value) hasAll(keys []string) bool {
	missing := slices.Clone(keys)
	for key := range v.fields() {
		missing = slices.DeleteFunc(missing, func(k string) bool { return k == key })
		if len(missing) == 0 {
			return true
		}
	}
	return false
}

const noKey = "no key in it"

// scan returns the offset just past the JSON object that begins at start. If the object is invalid, problem describes
// the syntax error and end is the error's offset.
//
// A brace that is not followed by a key does not start an object; it is unrelated text or part of a text CRUSH map. In
// that case, end equals start.
func scan(text []byte, start int) (end int, problem string) {
	var open []byte // brackets that have not been closed yet
	i := start
	wantKey, wantValue := false, true
	for {
		i = skipSpace(text, i)
		if i == len(text) {
			return i, "unexpected end of text inside an object"
		}
		c := text[i]
		switch {
		case (c == '}' || c == ']') && len(open) > 0 && open[len(open)-1] == c-2 && (wantKey || !wantValue || c == ']'):
			open = open[:len(open)-1]
			i++
			if len(open) == 0 {
				if bytes.IndexByte(text[start:i], '"') < 0 {
					return start, noKey
				}
				return i, ""
			}
			wantKey, wantValue = false, false
		case wantKey:
			next := i
			if c == '"' {
				if next = skipString(text, i); next < 0 {
					return i, "unterminated string"
				}
				next = skipSpace(text, next)
			}
			if c != '"' || next == len(text) || text[next] != ':' {
				if len(open) == 1 && bytes.IndexByte(text[start:i], '"') < 0 {
					return start, noKey
				}
				return i, "expected a key in quotes and a colon"
			}
			i = next + 1
			wantKey, wantValue = false, true
		case !wantValue:
			if c != ',' {
				return i, "expected a comma or the end of the list or object"
			}
			i++
			wantKey = open[len(open)-1] == '{'
			wantValue = !wantKey
		case c == '{' || c == '[':
			open = append(open, c)
			i++
			wantKey, wantValue = c == '{', c == '['
		default:
			next := skipScalar(text, i)
			if next < 0 {
				return i, "expected a value"
			}
			i = next
			wantValue = false
		}
	}
}

// skipSpace returns the offset of the next character that is not whitespace. Non-breaking spaces count as whitespace,
// because they appear in text copied from a web page.
func skipSpace(text []byte, i int) int {
	for i < len(text) {
		switch c := text[i]; {
		case c == ' ' || c == '\n' || c == '\t' || c == '\r':
			i++
		case c == 0xc2 && i+1 < len(text) && text[i+1] == 0xa0:
			i += 2
		default:
			return i
		}
	}
	return i
}

// skipString returns the offset after the string at i, or -1 if the string does not end on its line.
func skipString(text []byte, i int) int {
	for i++; i < len(text) && text[i] != '\n'; i++ {
		switch text[i] {
		case '"':
			return i + 1
		case '\\':
			i++
		}
	}
	return -1
}

// skipScalar returns the offset just past the string, number or other unquoted token at i, or -1 if there is none.
func skipScalar(text []byte, i int) int {
	if text[i] == '"' {
		return skipString(text, i)
	}
	end := i
	for end < len(text) && isWordByte(text[end]) {
		end++
	}
	const longestNumber = 400 // more digits than any floating-point number needs
	word := string(text[i:min(end, i+longestNumber)])
	if end-i > longestNumber || (!isNumber(word) && !isWord(word)) {
		return -1
	}
	return end
}

func isWordByte(c byte) bool {
	alphanumeric := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
	return alphanumeric || strings.IndexByte("+-._#()", c) >= 0
}

// isWord reports whether an unquoted token is non-numeric: true, false, null, or a C library's spelling of a non-finite
// number, such as -inf, nan(0x8000) or 1.#QNAN.
func isWord(word string) bool {
	return strings.ContainsFunc(word, unicode.IsLetter) && !isNumber(word)
}

// isNumber reports whether a token is a decimal number, with an optional minus sign, fraction and exponent.
func isNumber(word string) bool {
	rest := strings.TrimPrefix(word, "-")
	whole := strings.TrimLeft(rest, "0123456789")
	if len(whole) == len(rest) {
		return false
	}
	if strings.HasPrefix(whole, ".") {
		whole = strings.TrimLeft(whole[1:], "0123456789")
	}
	if whole == "" {
		return true
	}
	if whole[0] != 'e' && whole[0] != 'E' {
		return false
	}
	power := strings.TrimLeft(whole[1:], "+-")
	return len(whole)-len(power) <= 2 && power != "" && strings.Trim(power, "0123456789") == ""
}

package mapfile

import (
	"bytes"
	"encoding/json"
	"iter"
	"strconv"
	"strings"
)

// Value is a JSON value within a file's text. The zero Value represents a missing value, and is treated like null.
type Value struct {
	text     []byte // the whole file, for the positions in errors
	from, to int
	twice    bool // the enclosing object repeats this key with a different value
}

// Errorf returns an error about the value, with its position in the file.
func (v Value) Errorf(format string, args ...any) error {
	return errorAt(v.text, v.from, format, args...)
}

func (v Value) raw() []byte { return v.text[v.from:v.to] }

// starts reports whether the value starts with c. A value's first character determines its type.
func (v Value) starts(c byte) bool { return v.from < v.to && v.text[v.from] == c }

// IsNone reports whether the value is missing or null.
func (v Value) IsNone() bool { return v.from == v.to || string(v.raw()) == "null" }

// IsBareWord reports whether the value is an unquoted token that is not valid JSON, such as inf or -nan.
func (v Value) IsBareWord() bool {
	if v.IsNone() || !isWordByte(v.text[v.from]) {
		return false
	}
	word := string(v.raw())
	return isWord(word) && word != "true" && word != "false"
}

// Twice reports whether the enclosing object repeats this value's key with a different value.
func (v Value) Twice() bool { return v.twice }

// String returns the value as JSON on one line, shortened for messages.
func (v Value) String() string {
	const most = 80
	var line bytes.Buffer
	for i := v.from; i < v.to && line.Len() <= most; {
		if next := skipSpace(v.text, i); next > i {
			i = next
			continue
		}
		next := i + 1
		if v.text[i] == '"' {
			next = skipString(v.text, i)
		}
		line.Write(v.text[i:next])
		i = next
	}
	s := strings.ToValidUTF8(line.String(), "�")
	if len(s) > most {
		return strings.ToValidUTF8(s[:most], "") + "…"
	}
	return s
}

// Object returns the fields of an object.
func (v Value) Object() (map[string]Value, bool) {
	if !v.starts('{') {
		return nil, false
	}
	all := make(map[string]Value)
	for key, field := range v.fields() {
		if first, again := all[key]; again {
			first.twice = first.twice || !bytes.Equal(first.raw(), field.raw())
			field = first
		}
		all[key] = field
	}
	return all, true
}

// List returns the elements of an array.
func (v Value) List() ([]Value, bool) {
	if !v.starts('[') {
		return nil, false
	}
	all := []Value{}
	for i := skipSpace(v.text, v.from+1); v.text[i] != ']'; i = v.skipComma(i) {
		element := Value{text: v.text, from: i, to: skipValue(v.text, i)}
		all = append(all, element)
		i = element.to
	}
	return all, true
}

// Text returns the content of a string. Bytes that are not valid UTF-8 are replaced by "�".
func (v Value) Text() (string, bool) {
	if !v.starts('"') {
		return "", false
	}
	inner := v.text[v.from+1 : v.to-1]
	if bytes.IndexByte(inner, '\\') < 0 {
		return strings.ToValidUTF8(string(inner), "�"), true
	}
	var s string
	if json.Unmarshal(v.raw(), &s) != nil {
		return string(inner), true // the string has an unknown escape sequence: return it unchanged
	}
	return s, true
}

// Number returns the text of a number, which may be quoted.
func (v Value) Number() (string, bool) {
	word := string(v.raw())
	if s, quoted := v.Text(); quoted {
		word = strings.TrimSpace(s)
	}
	return word, isNumber(word)
}

// Int returns the value as an integer. It accepts a zero fraction, as in 9.0, because spreadsheets write integers that
// way.
func (v Value) Int() (int64, bool) {
	word, ok := v.Number()
	if whole, fraction, _ := strings.Cut(word, "."); strings.Trim(fraction, "0") == "" {
		word = whole
	}
	n, err := strconv.ParseInt(word, 10, 64)
	return n, ok && err == nil
}

// fields iterates over the fields of an object, in order. It yields nothing if v is not an object.
func (v Value) fields() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		if !v.starts('{') {
			return
		}
		for i := skipSpace(v.text, v.from+1); v.text[i] != '}'; i = v.skipComma(i) {
			key := Value{text: v.text, from: i, to: skipString(v.text, i)}
			colon := skipSpace(v.text, key.to)
			field := Value{text: v.text, from: skipSpace(v.text, colon+1)}
			field.to = skipValue(v.text, field.from)
			if name, _ := key.Text(); !yield(name, field) {
				return
			}
			i = field.to
		}
	}
}

// skipComma returns the offset of the next element after i, or of the closing bracket.
func (v Value) skipComma(i int) int {
	if i = skipSpace(v.text, i); v.text[i] == ',' {
		i = skipSpace(v.text, i+1)
	}
	return i
}

// skipValue returns the offset after the value at i. The value must already have been validated by scan.
func skipValue(text []byte, i int) int {
	depth := 0
	for {
		switch c := text[i]; c {
		case '"':
			i = skipString(text, i)
		case '{', '[':
			depth++
			i++
		case '}', ']':
			depth--
			i++
		default:
			if isWordByte(c) {
				for isWordByte(text[i]) {
					i++
				}
			} else {
				i++
				continue
			}
		}
		if depth == 0 {
			return i
		}
	}
}

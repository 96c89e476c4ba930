package mapfile

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func asUTF16(text string, order binary.AppendByteOrder) []byte {
	var src []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		src = order.AppendUint16(src, unit)
	}
	return src
}

func TestTextReadsAllForms(t *testing.T) {
	t.Parallel()
	const want = "device 0 osd.0\n# grün 🐙\n"
	for name, src := range map[string][]byte{
		"as it is":            []byte(want),
		"byte-order mark":     []byte("\ufeff" + want),
		"UTF-16, little":      asUTF16("\ufeff"+want, binary.LittleEndian),
		"UTF-16, big":         asUTF16("\ufeff"+want, binary.BigEndian),
		"classic Mac":         []byte(strings.ReplaceAll(want, "\n", "\r")),
		"colours":             []byte("\x1b[1;39mdevice\x1b[0m 0 osd.0\n\x1b[32m# grün 🐙\n\x1b[0m"),
		"colours, cut at end": []byte(want + "\x1b[3"),
	} {
		if text, err := Text(src); err != nil || string(text) != want {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
	if text, err := Text([]byte("a\r\nb\r\n")); err != nil || string(text) != "a\r\nb\r\n" {
		t.Errorf("Windows: %q, %v", text, err)
	}
}

func TestTextNamesBinaries(t *testing.T) {
	t.Parallel()
	for start, want := range map[string]string{
		"\x08\x07\x53\x06\x00\x00":         "osdmaptool FILE --dump json",
		"\x00\x00\x01\x00\x08\x00\x00\x00": "crushtool -d",
		"\x1f\x8b\x08\x00":                 "gunzip",
		"\x01\x02\x00\x00\x00":             "unknown binary",
	} {
		if _, err := Text([]byte(start)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", start, err, want)
		}
	}
}

func TestFindPicksTheObject(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ text, want string }{
		{`{"a": 1, "b": 2}`, `{"a":1,"b":2}`},
		{"# ceph osd dump {now}\n{\"a\": 1, \"b\": [2]}\ndumped all {}\n", `{"a":1,"b":[2]}`},
		{"{\"x\": 1}\n{\"a\": 1, \"b\": 2}", `{"a":1,"b":2}`},
		{`{"health": {"a": 1}, "map": {"a": inf, "b": -nan}, "z": 0}`, `{"a":inf,"b":-nan}`},
		{`[{"a": 1, "b": 2,},]`, `{"a":1,"b":2,}`},
		{"{\u00a0\"a\":\u00a01, \"b\": 2}", `{"a":1,"b":2}`},
		{`{"a": 1, "b": 2} {"a": 1, "b": 2}`, `{"a":1,"b":2}`},
	} {
		v, found, err := Find([]byte(tt.text), "a", "b")
		if err != nil || !found || v.String() != tt.want {
			t.Errorf("%s: %v, %v, %v", tt.text, v, found, err)
		}
	}
}

func TestFindNamesThePlace(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"no JSON, but {braces} and {}":               "no JSON object",
		"{\"a\": 1,\n \"b\" 2}":                      "line 2:2: invalid JSON: expected a key",
		"{\"a\": 1,\n \"b\": 2":                      "line 2:8: invalid JSON: unexpected end of text inside an object",
		"{\"a\": 1\n \"b\": 2}":                      "line 2:2: invalid JSON: expected a comma",
		"{\"a\": 1.2.3}":                             "line 1:7: invalid JSON: expected a value",
		"{\"a\": \"x\n\"}":                           "line 1:7: invalid JSON: expected a value",
		"{\"a\": [1}":                                "line 1:9: invalid JSON: expected a comma or the end",
		"{\"a\": 1, \"b\": {\"x\": [1, 2, 3]} 4}":    "line 1:32: invalid JSON: expected a comma or the end",
		"{\"a\": 1, \"b\": 1}\n{\"a\": 1, \"b\": 2}": "line 2:1: a second map starts here",
	} {
		if _, _, err := Find([]byte(text), "a", "b"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	v, found, err := Find([]byte(`{"x": 1} {"x": 1, "y": 2}`), "a")
	if err != nil || found || v.String() != `{"x":1,"y":2}` {
		t.Errorf("without the keys: %v, %v, %v", v, found, err)
	}
}

func TestValues(t *testing.T) {
	t.Parallel()
	v, _, err := Find([]byte(`{"int": "7", "point": 9.0, "float": 0.5, "inf": inf, "null": null, "twice": 1, "twice": 2,
		"same": 1, "same": 1, "text": "a\u00e9\n", "list": [1, "b", {}], "empty": []}`), "int")
	if err != nil {
		t.Fatal(err)
	}
	fields, _ := v.Object()
	for key, want := range map[string]int64{"int": 7, "point": 9, "same": 1} {
		if n, ok := fields[key].Int(); !ok || n != want {
			t.Errorf("%s is %d, %v", key, n, ok)
		}
	}
	for _, key := range []string{"float", "inf", "null", "text", "list", "missing"} {
		if n, ok := fields[key].Int(); ok {
			t.Errorf("%s is taken for %d", key, n)
		}
	}
	if s, ok := fields["text"].Text(); !ok || s != "aé\n" {
		t.Errorf("text is %q", s)
	}
	if list, ok := fields["list"].List(); !ok || len(list) != 3 || list[1].String() != `"b"` {
		t.Errorf("list is %v", list)
	}
	if list, ok := fields["empty"].List(); !ok || len(list) != 0 {
		t.Errorf("empty is %v", list)
	}
	if !fields["twice"].Twice() || fields["same"].Twice() || !fields["null"].IsNone() || !fields["missing"].IsNone() || fields["int"].IsNone() {
		t.Error("twice, same, null or missing is taken for another")
	}
}

// plain converts a value to the types that encoding/json uses.
func plain(v Value) any {
	if fields, ok := v.Object(); ok {
		all := make(map[string]any)
		for key, field := range fields {
			all[key] = plain(field)
		}
		return all
	}
	if list, ok := v.List(); ok {
		all := []any{}
		for _, element := range list {
			all = append(all, plain(element))
		}
		return all
	}
	if s, ok := v.Text(); ok {
		return s
	}
	_, _ = v.Int()
	switch word := v.String(); word {
	case "true", "false":
		return word == "true"
	case "null":
		return nil
	default:
		return json.Number(word)
	}
}

// FuzzFind checks that Find returns either an object or an error for any input, and that it parses valid JSON the same
// way as encoding/json.
func FuzzFind(f *testing.F) {
	for _, seed := range []string{
		`{"a": 1}`, "talk {\"a\": [inf, {\"b\": null}], \"c\": \"\\u00e9\\\"\"} talk", `{"a": {"b": {`, `{"{"{"{"`, `{"a":1,}`, "\xff\xfe{\x00",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, src []byte) {
		text, err := Text(src)
		if err != nil {
			return
		}
		v, _, err := Find(text, "a")
		if len(text) > 1000 {
			return // plain would be too slow, because it parses each value once per level of nesting
		}
		if err == nil {
			plain(v)
		}
		dec := json.NewDecoder(bytes.NewReader(text))
		dec.UseNumber()
		var want map[string]any
		if !utf8.Valid(text) || !json.Valid(text) || dec.Decode(&want) != nil || len(want) == 0 {
			return
		}
		if v, _, err = Find(text, "no such key"); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if got := plain(v); !hasTwice(v) && !reflect.DeepEqual(got, any(want)) {
			t.Fatalf("%q is read as %v, want %v", text, got, want)
		}
	})
}

// hasTwice reports whether an object in the value has a duplicate key, which JSON parsers handle in different ways.
func hasTwice(v Value) bool {
	fields, _ := v.Object()
	n := 0
	for _, field := range v.fields() {
		if n++; hasTwice(field) {
			return true
		}
	}
	list, _ := v.List()
	for _, element := range list {
		if hasTwice(element) {
			return true
		}
	}
	return n > len(fields)
}

// TestFindEnds checks that Find scans a megabyte of text with many opening braces in a single pass. Restarting the
// parser at every brace would take hours.
func TestFindEnds(t *testing.T) {
	t.Parallel()
	for _, part := range []string{`{"`, `{"a":`, `{"a" `, `{`, `{ "a": 1 `, `{"a\`, `{"\`, `{"a":[`, `{"a":1}`, "{\"\n"} {
		text := strings.Repeat(part, 1<<20/len(part))
		if _, found, _ := Find([]byte(text), "b"); found {
			t.Errorf("%s: found", part)
		}
	}
}

package policyproc

import (
	"os"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core/mon"
)

var effectCases = map[string]string{
	`{"effect":"timer","id":"a","ms":1.5}`:                                                          "",
	`{"effect":"command","id":1,"name":"osd out","args":{"ids":[1,"h2"],"yes":true}}`:               "",
	`{"effect":"request","id":1,"op":"write","pool":"p","object":"o","data":"","if_version":"1'2"}`: "",

	`null`:                      "one JSON object",
	`{"effect":"done"} {}`:      "one JSON object",
	`{"effect":"sleep"}`:        "one of command, done, log,",
	`{"effect":"done","ms":1}`:  `unknown field "ms"`,
	`{"effect":"osds","ID":1}`:  `unknown field "ID"`,
	`{"effect":"osds","id":[]}`: "id: expected",

	`{"effect":"timer","id":1}`:                                "needs the field \"ms\"",
	`{"effect":"timer","id":1,"ms":0}`:                         "at least 1",
	`{"effect":"timer","id":1,"ms":"1s"}`:                      "ms: expected a number",
	`{"effect":"measure","name":"a","value":null}`:             "needs the field \"value\"",
	`{"effect":"measure","name":"../a","value":1}`:             "name: expected",
	`{"effect":"measure","name":"actions","value":1}`:          "reserved",
	`{"effect":"measure","name":"a","value":1,"summary":"p9"}`: "one of last, max",
	`{"effect":"command","id":1,"name":"a","args":["b"]}`:      "args: expected an object",
	`{"effect":"command","id":1,"name":"a","args":{"b":null}}`: "args: expected each value",

	`{"effect":"request","id":1,"op":"write","pool":"p","object":"o"}`:                    "either data or size",
	`{"effect":"request","id":1,"op":"write","pool":"p","object":"o","size":-1}`:          "size: expected a whole number",
	`{"effect":"request","id":1,"op":"read","pool":"p","object":"o","if_absent":true}`:    "no condition",
	`{"effect":"request","id":1,"op":"remove","pool":"p","object":"o","namespace":""}`:    "may only read",
	`{"effect":"request","id":1,"op":"remove","pool":"p","object":"o","if_version":"1'"}`: "if_version: expected",
}

func TestParseEffect(t *testing.T) {
	t.Parallel()
	for line, want := range effectCases {
		if _, err := parseEffect([]byte(line)); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: want %q, got %v", line, want, err)
		}
	}
}

func FuzzParseEffect(f *testing.F) {
	for line := range effectCases {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		e, err := parseEffect([]byte(line))
		if err != nil || e.Effect != "command" {
			return
		}
		if c, err := e.command(); err == nil && c.IsChange && c.PG.Pool == 0 && c.Args[len(c.Args)-1].Name != "guard" {
			t.Errorf("%s bypasses the guard", line)
		}
	})
}

func TestComputedNumbersArePlain(t *testing.T) {
	t.Parallel()
	var a argument
	err := a.UnmarshalJSON([]byte(`[4.0, 1e-05, 1.5E+3, 1.10, 9007199254740993, "1.0"]`))
	if want := argument("4 0.00001 1500 1.10 9007199254740993 1.0"); a != want || err != nil {
		t.Errorf("got %q, %v", a, err)
	}
}

func TestSplitWords(t *testing.T) {
	t.Parallel()
	for line, want := range map[string][]string{
		` python3  a.py `:         {"python3", "a.py"},
		`a 'b c'"d \"" e\ f '' ü`: {"a", `b cd "`, "e f", "", "ü"},
		`sh -c 'a | b'`:           {"sh", "-c", "a | b"},
		`a | b`:                   nil,
		`a 'b`:                    nil,
		` `:                       nil,
	} {
		if got, err := splitWords(line); !slices.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%s: got %q, %v", line, got, err)
		}
	}
}

func FuzzSplitWords(f *testing.F) {
	f.Add(`a 'b c'"d \"" e\`)
	f.Fuzz(func(t *testing.T, line string) {
		if words, err := splitWords(line); err == nil && words[0] == "" {
			t.Errorf("%q has no command", line)
		}
	})
}

func TestReferenceIsComplete(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../docs/reference/policies.md")
	if err != nil {
		t.Fatal(err)
	}
	names := []string{codeFailed}
	for name, kind := range commands {
		if names = append(names, name); !kind.toPG && !mon.IsCommand(name) {
			t.Errorf("the monitors have no command %s", name)
		}
	}
	for name, kind := range effectKinds {
		names = slices.Concat(names, []string{name}, kind.required, kind.optional)
	}
	for _, e := range errorCodes {
		names = append(names, e.code)
	}
	for _, name := range names {
		if !strings.Contains(string(text), "`"+name+"`") {
			t.Errorf("the reference does not mention `%s`", name)
		}
	}
}

package script

import (
	"reflect"
	"strings"
	"testing"
)

const lesson = `Prose comes first.

> one
| out
|
|   indented
! err
= 2
> two  words

Prose comes last.
`

func TestParse(t *testing.T) {
	want := &Script{
		Steps: []Step{
			{Line: 3, Command: "one", Results: []string{"| out", "|", "|   indented", "! err", "= 2"}, prose: []string{"Prose comes first.", ""}},
			{Line: 9, Command: "two  words"},
		},
		end: []string{"", "Prose comes last."},
	}
	for name, text := range map[string]string{
		"LF":               lesson,
		"CRLF":             strings.ReplaceAll(lesson, "\n", "\r\n"),
		"no final newline": strings.TrimSuffix(lesson, "\n"),
		"byte order mark":  "\ufeff" + lesson,
	} {
		got, err := Parse("a.txt", text)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %#v, %v", name, got, err)
		} else if got.String() != lesson {
			t.Errorf("%s: String returns\n%s", name, got)
		}
	}
}

var invalid = map[string]string{
	"":                      `a.txt:1: no commands: a command starts with "> "`,
	"write a\n\tdone\n":     `a.txt:1: no commands: a command starts with "> "`,
	"> one\n>two\n":         `a.txt:2: expected a space after ">"`,
	"> one\n|out\n":         `a.txt:2: expected a space after "|"`,
	"> one\n>\n":            `a.txt:2: expected a command after ">"`,
	">  \t\n":               `a.txt:1: expected a command after ">"`,
	"| out\n> one\n":        `a.txt:1: a line that starts with "|" must follow a command or its results`,
	"> one\n\n! err\n":      `a.txt:3: a line that starts with "!" must follow a command or its results`,
	"> one\nProse.\n= 1\n ": `a.txt:3: a line that starts with "=" must follow a command or its results`,
}

func TestParseErrors(t *testing.T) {
	for text, want := range invalid {
		if _, err := Parse("a.txt", text); err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// FuzzParse checks that each step has the right line number, and that writing a script loses nothing.
func FuzzParse(f *testing.F) {
	f.Add(lesson)
	f.Add("\ufeff> a\r\n| b\r\r\n\r")
	for text := range invalid {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse("a.txt", text)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "a.txt:") {
				t.Fatalf("the error does not name the file: %v", err)
			}
			return
		}
		lines := strings.Split(text, "\n")
		for _, step := range s.Steps {
			if len(strings.Fields(step.Command)) == 0 || !strings.Contains(lines[step.Line-1], "> "+step.Command) {
				t.Fatalf("line %d is not the command %q", step.Line, step.Command)
			}
		}
		if again, err := Parse("a.txt", s.String()); err != nil || !reflect.DeepEqual(again, s) {
			t.Fatalf("written and parsed again: %#v, %v; want %#v", again, err, s)
		}
	})
}

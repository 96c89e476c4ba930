package scenario

import (
	"strings"
	"testing"
)

func TestStepsThatCannotTakeEffect(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"{do: command, to: osd out 3}":                                           "are not part of its name",
		"{do: command, to: osd out 3, outcome: rejected}":                        "are not part of its name",
		"{do: command, to: osd out, args: [osd=3]}":                              `unknown argument "osd"`,
		"{do: command, to: config set, args: [name=osd_max_backfill, value=2]}":  "does not exist",
		"{do: command, to: config set, args: [name=osd_max_backfills, value=x]}": "expected a whole number",
		"{do: command, to: config rm, args: [name=osd_max_backfill]}":            "does not exist",
		"{do: command, to: flag set, args: [flag=full]}":                         "cannot be set by hand",
		"{do: command, to: status}":                                              "only reads",
		"{do: start, osd: 1}, {do: kill, osd: 1}":                                "no earlier step is one of: kill",
		"{do: kill, osd: 1}, {do: resume, osd: 1}":                               "no earlier step is one of: pause",
		"{do: heal}": "no earlier step is one of: cut",
		"{do: kill, osd: 5}, {do: add, count: 1}": "only a later step adds osd.5",

		"{do: add, count: 1}, {do: kill, osd: 5}, {do: start, osd: 5}":           "",
		"{do: command, to: config set, args: [name=osd_max_backfills, value=2]}": "",
		"{do: start, osd: 1, outcome: any}":                                      "",
	} {
		text := []byte("steps: [" + steps + "]")
		if _, err := Parse("", text); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", steps, err, want)
		}
		if _, err := ParseStored("", text); err != nil {
			t.Errorf("%s does not open as a stored file: %v", steps, err)
		}
	}
}

func TestInvalidOutcomes(t *testing.T) {
	t.Parallel()
	for step, want := range map[string]string{
		"{do: kill, osd: 1, outcome: rejected}":         "cannot reject it",
		"{do: out, osd: 1, for: 1s, outcome: rejected}": "nothing to undo",
		"{do: check, that: clean, outcome: any}":        "has no key outcome",
		"{do: out, osd: 1, outcome: maybe}":             "expected rejected or any",
	} {
		if _, err := Parse("", []byte("steps: ["+step+"]")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", step, err, want)
		}
	}
}

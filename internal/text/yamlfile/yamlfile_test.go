package yamlfile

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// cases maps each YAML input to its expected value, or to a substring of the expected error.
var cases = map[string]string{
	"":                                      "<nil>",
	"# nothing\n---\n":                      "<nil>",
	"\xef\xbb\xbfa: b\r\nc: d # e\r\n":      "map[a:b c:d]",
	"\xff\xfea\x00:\x00 \x00b\x00":          "map[a:b]",
	"%YAML 1.2\n---\na: b\n...\n# end\n":    "map[a:b]",
	"---\n---\na: b\n---\n":                 "map[a:b]",
	"a: &x [b, c]\nd: *x\n":                 "map[a:[b c] d:[b c]]",
	"a: !!str b\n? c\n: d\n":                "map[a:b c:d]",
	"a: |\n  ---\n":                         "map[a:---\n]",
	"a: b\n---\na: c\n":                     "[3:1] a second document",
	"a: b\n---\n---\nc: d\n":                "a second document",
	"a: b\n...\nc: d\n":                     "a second document",
	"{a: b} {c: d}":                         "invalid YAML",
	"a: b\na: c\n":                          `"a"`,
	"a: {b: 1, 'b': 2}\n":                   `"b"`,
	"a: &k b\nb: 1\n*k : 2\n":               `"b"`,
	"a: *x\n":                               "no such anchor",
	"a: &x [*x]\n":                          "no such anchor",
	"a: !env HOME\n":                        "the tag !env",
	"\x00\x00\x00\x00\x00":                  "not a text file",
	"a: " + strings.Repeat("[", maxDepth+1): "nested too deeply",
}

func TestParse(t *testing.T) {
	for text, want := range cases {
		var value any
		body, err := Parse([]byte(text))
		if err == nil && body != nil {
			err = yaml.NodeToValue(body, &value)
		}
		if err == nil && fmt.Sprint(value) != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v; want %s", text, value, err, want)
		}
	}
}

func TestAliasesCannotExplode(t *testing.T) {
	text := "a0: &a0 x\n"
	for i := range 40 {
		text += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), "more than 100000 values") {
		t.Error(err)
	}
}

func FuzzParse(f *testing.F) {
	for text := range cases {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := Parse(text); err != nil && !errors.As(err, new(*Error)) {
			t.Errorf("%T: %v", err, err)
		}
	})
}

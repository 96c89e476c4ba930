package daemon

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestConfigFile checks that every setting in a --config file is either applied or rejected.
func TestConfigFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "toy.yaml")
	for text, want := range map[string]string{
		"\xef\xbb\xbftoy_number: 3\r\ndata: d # x\r\n": "3 d []",
		"---\ndata:\nlisten: []\n":                     "1  []",
		"data: [a, b]\ntoy-number: [4]\n":              "4 a b []",
		"data: &d x\nlisten: [*d, y]\n":                "1 x [x y]",
		"toy-number: [3, 4]\n":                         "[1:13] toy-number: expected one value, not a list of 2",
		"listen: [[a], b]\n":                           "not a sequence",
		"listen:\n  - control: a\n":                    "not a mapping",
		"listen: [a, ~]\n":                             "not a null",
		"data: {a: b}\n":                               "not a mapping",
		"data: a\n---\ndata: b\n":                      "a second document",
		"toy-number: 3\ntoy_number: 4\n":               `"toy-number" is repeated`,
		"config: other.yaml\n":                         `unknown setting "config"`,
		"toy-number = 3\n":                             "expected YAML",
	} {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		var c Common
		var n int
		var out bytes.Buffer
		root := program(&c, &n, func() error { _, err := fmt.Fprintln(&out, n, c.Data, c.Listen); return err })
		root.Commands()[0].Flags().Lookup("data").Annotations = map[string][]string{Words: {}}
		execute(t.Context(), root, []string{"run", "--config", file}, &out, &out)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q: %q is not in %s", text, want, &out)
		}
	}
}

func TestUnknownVariablesAreNamed(t *testing.T) {
	for _, name := range []string{"ZEPH_TOY_NUMBER", "ZEPH_TOY_NUMBR", "ZEPH_S3_SECRET_KEY", "ZEPH_PUBLIC_NETWORK"} {
		t.Setenv(name, "5")
	}
	var out bytes.Buffer
	code := execute(t.Context(), program(new(Common), new(int), func() error { return nil }), []string{"run"}, &out, &out)
	said := out.String()
	if code != 0 || !strings.Contains(said, "ZEPH_TOY_NUMBR") || strings.Contains(said, "NUMBER") || strings.Contains(said, "SECRET") || strings.Contains(said, "NETWORK") {
		t.Errorf("exit code %d: %s", code, said)
	}
}

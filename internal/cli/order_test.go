package cli

import (
	"os"
	"strings"
	"testing"
)

// TestSwappedArguments checks the advice printed when a command fails because its arguments are swapped. The local
// directory "demo" has the same name as the pool.
func TestSwappedArguments(t *testing.T) {
	s := newShell(t)
	t.Chdir(t.TempDir())
	for _, dir := range []string{"dir", "demo"} {
		if err := os.Mkdir(dir, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile("file", []byte("data"), 0o666); err != nil {
		t.Fatal(err)
	}
	s.ok(nil, "put", "demo/a", "file")
	for line, want := range map[string]string{
		"put file demo/a":                 "first: zeph put demo/a file",
		"put file demo/a --xattr a=b":     "first: zeph put --xattr a=b demo/a file",
		"put - demo/a":                    "first: zeph put demo/a -",
		"put -r dir demo/dir":             "first: zeph put -r demo/dir dir",
		"put -r dir demo":                 "first: zeph put -r demo dir",
		"append file demo/a":              "first: zeph append demo/a file",
		"cas file demo/a --absent":        "first: zeph cas --absent demo/a file",
		"get out demo/a":                  "first: zeph get demo/a out",
		"get ./out demo/a":                "first: zeph get demo/a ./out",
		"get -r out demo":                 "first: zeph get -r demo out",
		"cp file demo/a":                  "to upload: zeph put demo/a file",
		"cp demo/a .":                     "to download: zeph get demo/a .",
		"put demo/a missing":              "",
		"put typo/a file":                 "",
		"get typo/a dir/out":              "",
		"get demo dir/out":                "",
		"get demo/missing out":            "",
		"put demo/a file --xattr invalid": "",
	} {
		_, stderr, code := s.run(nil, strings.Fields(line)...)
		if code == 0 || !strings.Contains(stderr, want) || want == "" && strings.Contains(stderr, "comes first") {
			t.Errorf("zeph %s: exit code %d, expected the advice %q in:\n%s", line, code, want, stderr)
		}
	}
}

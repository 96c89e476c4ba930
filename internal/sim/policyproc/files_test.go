package policyproc

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestFiles is not parallel, because it changes the working directory.
func TestFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"p/main.py":       "import os, util\nfrom lib.deep import x\n# see other.py\nother = open('model.json'), 'out/results.csv'",
		"p/util.py":       "import main",
		"p/other.py":      "",
		"p/lib/deep.py":   "from . import near",
		"p/lib/near.py":   "",
		"model.json":      "",
		"out/study.json":  "",
		"out/results.csv": "",
		"run":             "#!/bin/sh\nexec node js/a.js",
		"js/a.js":         "const b = require('./b')",
		"js/b.js":         "",
		"js/.hidden":      "",

		"q/main.py":         "sys.path.insert(0, os.path.join(here, '..', 'common'))\nimport pkg, shared, extra",
		"q/pkg/__init__.py": "import beside",
		"q/beside.py":       "",
		"common/shared.py":  "",
		"onpath/extra.py":   "",
	} {
		write(name, text)
	}
	if err := os.Symlink("p/util.py", "link.py"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHONPATH", "onpath")
	const python = "model.json p/lib/deep.py p/lib/near.py p/main.py p/util.py"
	for line, want := range map[string]string{
		"python3 p/main.py":         python,
		"sh -c 'python3 p/main.py'": python,
		"python3 link.py":           "link.py " + python,
		"python3 q/main.py":         "common/shared.py onpath/extra.py q/beside.py q/main.py q/pkg/__init__.py",
		"./run":                     "js/a.js js/b.js run",
		"node js --with=model.json": "js/a.js js/b.js model.json",
	} {
		var f Files
		err := f.AddCommand(line)
		if got := strings.Join(slices.Sorted(maps.Keys(f.Hashes)), " "); err != nil || got != want {
			t.Errorf("%s: got %s, %v", line, got, err)
		}
	}

	var f Files
	if err := f.AddCommand("python3 p/main.py"); err != nil {
		t.Fatal(err)
	}
	if err := f.Add("js/.hidden"); err != nil {
		t.Fatal(err)
	}
	write("js/.hidden", "changed")
	write("model.json", "changed")
	write("p/main.py", "import os, util\nfrom lib.deep import x\n# see other.py\nother = open('model.json'), 'out/results.csv'")
	write("p/util.py", "changed")
	inputs, others := f.Changed()
	if !slices.Equal(inputs, []string{"js/.hidden", "p/util.py"}) || !slices.Equal(others, []string{"model.json"}) {
		t.Errorf("got %q and %q", inputs, others)
	}
}

//go:build unix

package userscript

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	_ "zeph/internal/test/testenv"
)

func TestScriptsFromWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	const body = "if true; then\r\n  echo 'got' $1\r\nfi\r\n"
	for name, text := range map[string]string{
		"a": "#!/bin/sh -e\r\n" + body, "a b": "\ufeff#!/usr/bin/env sh\r\n" + body, "bare.sh": body,
		"other": "#!/usr/bin/env echo\r\n", "copy": string(Converted("copy", []byte("\ufeff#!/bin/sh\r\n"+body))),
	} {
		if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	check := func(want string, words ...string) {
		t.Helper()
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil || string(out) != want+"\n" {
			t.Errorf("%q: got %q, %v; want %q", words, out, err, want)
		}
	}
	check("got 7", "./copy", "7")
	check("./other 7", Command([]string{"./other", "7"})...)
	for _, line := range []string{"./a 7", "sh -e bare.sh 7", "env X=1 ./a 7"} {
		check("got 7", Command(strings.Fields(line))...)
	}
	for _, line := range []string{"'./a b' 7", `X=1 ./a\ b 7 2>&1`, "true && sh bare.sh $((3+4)) | cat"} {
		check("got 7", "sh", "-c", ShellLine(line))
	}
	for _, line := range []string{"echo 'x; ./a'", "cat ./a", "cd other; ./a", "./copy  1", "sh"} {
		if got := ShellLine(line); got != line {
			t.Errorf("%q became %q", line, got)
		}
	}
}

func TestDataIsNotConverted(t *testing.T) {
	for name, content := range map[string]string{"table.csv": "a\r\n", "archive.sh": "#!/bin/sh\n\x00\r\n"} {
		if got := Converted(name, []byte(content)); string(got) != content {
			t.Errorf("%s became %q", name, got)
		}
	}
}

func FuzzShellLine(f *testing.F) {
	f.Add(`A="b \" c" sh -e 'x y' | (z\ ; "`)
	f.Fuzz(func(t *testing.T, line string) {
		if got := ShellLine(line); got != line && !strings.Contains(line, "/") {
			t.Errorf("%q names no script, but became %q", line, got)
		}
	})
}

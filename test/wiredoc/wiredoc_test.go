package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/pkg/wire"
)

const root = "../.."

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// TestFilesAreUpToDate fails if package wire has changed since the page and the schema were generated.
func TestFilesAreUpToDate(t *testing.T) {
	t.Parallel()
	files, err := generate(root)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range files {
		if !bytes.Equal(readFile(t, name), want) {
			t.Errorf("%s is out of date: run go generate ./pkg/wire", name)
		}
	}
}

func TestSectionsAreThereOnce(t *testing.T) {
	t.Parallel()
	src, err := readSource(root)
	if err != nil {
		t.Fatal(err)
	}
	page := readFile(t, pageFile)
	for name, broken := range map[string][]byte{
		"missing": bytes.Replace(page, []byte("<!-- generated: codes -->"), nil, 1),
		"twice":   append(bytes.Clone(page), "\n<!-- generated: codes -->\n<!-- end -->\n"...),
		"unknown": append(bytes.Clone(page), "\n<!-- generated: weather -->\n<!-- end -->\n"...),
	} {
		if _, err := fill(src, broken); err == nil {
			t.Errorf("a page with a section %s is accepted", name)
		}
	}
}

// Every constant in a generated table needs a doc comment, which the table shows as its description.
func TestEverythingIsExplained(t *testing.T) {
	t.Parallel()
	src, err := readSource(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, typ := range []string{"Mode", "Flags", "Need", "Kind", "Type", "Code", "Outcome", "StepOp"} {
		if len(src.consts[typ]) == 0 {
			t.Errorf("there are no constants of type %s", typ)
		}
		for _, c := range src.consts[typ] {
			if c.text == "" {
				t.Errorf("%s has no comment", c.name)
			}
		}
	}
}

func TestNames(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"Hello": "hello", "SubWriteReply": "sub-write-reply", "PG": "pg", "PGVersion": "pg-version",
		"SessionID": "session-id", "UUID": "uuid", "StepOp": "step-op", "ToGID": "to-gid",
	} {
		if got := kebab(name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

// scripts/zeph.lua must list the types of package wire by the same names.
func TestDissectorKnowsTypes(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile(filepath.Join(root, "scripts", "zeph.lua"))
	if err != nil {
		t.Fatal(err)
	}
	for n := wire.Type(0); n < 1000; n++ {
		if entry := fmt.Sprintf("[%d] = %q", n, n); n.Known() && !bytes.Contains(script, []byte(entry)) {
			t.Errorf("scripts/zeph.lua lacks %s", entry)
		}
	}
}

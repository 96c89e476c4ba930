package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

func TestCollectManual(t *testing.T) {
	t.Parallel()
	tree := fstest.MapFS{
		"README.md":  {Data: []byte("[a](docs/a.md#x) [top](#top) [web](https://example.org/b.md)")},
		"docs/a.md":  {Data: []byte("![a\npicture](b.png) [back](../README.md) [the source](../pkg)")},
		"docs/b.png": {Data: []byte("[not](markdown)")},
		"docs/c.md":  {Data: []byte("not linked")},
		"pkg/d.go":   {Data: []byte("package d")},
	}
	files, err := collectManual(tree)
	if err != nil {
		t.Fatal(err)
	}
	got := make(map[string]string)
	for _, f := range files {
		got[f.name] = string(f.text)
	}
	want := map[string]string{
		"README.md":  string(tree["README.md"].Data),
		"docs/a.md":  "![a\npicture](b.png) [back](../README.md) the source",
		"docs/b.png": "[not](markdown)",
	}
	if !maps.Equal(got, want) || len(files) != len(want) {
		t.Errorf("got %d files, %q; want %q", len(files), got, want)
	}

	delete(tree, "docs/b.png")
	if _, err := collectManual(tree); err == nil || !strings.Contains(err.Error(), "docs/a.md has a broken link") {
		t.Errorf("without the picture: %v", err)
	}
}

// TestReleasesContainManual checks that each kind of download has every page, and that all relative links resolve.
func TestReleasesContainManual(t *testing.T) {
	r, p := example(t)
	var err error
	if r.pages, err = collectManual(os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	pages, err := filepath.Glob("docs/*/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages: %v", err)
	}
	if err := r.packDebian(p); err != nil {
		t.Fatal(err)
	}
	for _, p.os = range []string{"darwin", "windows"} {
		if err := r.pack(p); err != nil {
			t.Fatal(err)
		}
	}
	target := regexp.MustCompile(`\]\(([^)\s#:]+)[)#]`)
	for download, dir := range map[string]string{
		"zeph_1.2.0~rc1_arm64.deb":           "usr/share/doc/zeph",
		"zeph-1.2.0-rc1-darwin-arm64.tar.gz": "zeph-1.2.0-rc1-darwin-arm64",
		"zeph-1.2.0-rc1-windows-arm64.zip":   "zeph-1.2.0-rc1-windows-arm64",
	} {
		files := unpack(t, filepath.Join(r.out, download))
		for _, page := range append(pages, "README.md", "docs/README.md", "LICENSE") {
			if _, ok := files[path.Join(dir, page)]; !ok {
				t.Errorf("%s is missing %s", download, page)
			}
		}
		for name, text := range files {
			if path.Ext(name) != ".md" {
				continue
			}
			for _, m := range target.FindAllSubmatch(text, -1) {
				if _, ok := files[path.Join(path.Dir(name), string(m[1]))]; !ok {
					t.Errorf("%s: %s links to %s, which is missing", download, name, m[1])
				}
			}
		}
	}
}

// unpack returns the contents of an archive, or of the files that a Debian package installs, by path.
func unpack(t *testing.T, name string) map[string][]byte {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	data, err := os.ReadFile(name)
	check(err)
	files := make(map[string][]byte)
	switch path.Ext(name) {
	case ".zip":
		archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
		check(err)
		for _, f := range archive.File {
			if !f.Mode().IsDir() {
				files[f.Name], err = fs.ReadFile(archive, f.Name)
				check(err)
			}
		}
		return files
	case ".deb":
		const arHeader = 60 // size in bytes of an ar member's header
		data = data[bytes.Index(data, []byte("data.tar.gz"))+arHeader:]
	}
	plain, err := gzip.NewReader(bytes.NewReader(data))
	check(err)
	plain.Multistream(false) // stop after the first gzip stream, because ar may append a padding byte
	for archive := tar.NewReader(plain); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return files
		}
		check(err)
		files[path.Clean(h.Name)], err = io.ReadAll(archive)
		check(err)
	}
}

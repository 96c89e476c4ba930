package main

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	filesPerDir = 8        // in a nested tree, as in a package manager's
	largeFiles  = 4        // in a mixed tree
	largeSize   = 64 << 20 // in bytes; the most that the web UI accepts
)

// input is a directory that exists, or a tree to generate.
type input struct {
	dir   string
	shape string // nested, flat or mixed; empty for a directory
	files int
}

func parseInput(text string) (input, error) {
	shape, count, _ := strings.Cut(text, ":")
	if shape == "nested" || shape == "flat" || shape == "mixed" {
		n, err := strconv.Atoi(count)
		if err != nil || n < 1 {
			return input{}, fmt.Errorf("input %q: expected a number of files after the colon", text)
		}
		return input{shape: shape, files: n}, nil
	}
	if info, err := os.Stat(text); err != nil || !info.IsDir() {
		return input{}, fmt.Errorf("input %q: expected a directory, nested:FILES, flat:FILES or mixed:FILES", text)
	}
	return input{dir: text}, nil
}

func (in input) String() string {
	if in.shape == "" {
		return filepath.Base(in.dir)
	}
	return fmt.Sprintf("%s:%d", in.shape, in.files)
}

// write creates the input's files in a new directory. It leaves out links and special files, which the interfaces
// treat differently.
func (in input) write(to string) error {
	if in.shape == "" {
		names, err := survey(in.dir)
		for _, name := range names.names {
			data, err := os.ReadFile(filepath.Join(in.dir, name))
			if err != nil {
				return err
			}
			if err := writeFile(to, name, data); err != nil {
				return err
			}
		}
		return err
	}
	source := rand.NewChaCha8([32]byte{})
	sizes := rand.New(source)
	for i := range in.files {
		name, size := fmt.Sprintf("f%d", i), 1<<(6+sizes.IntN(9)) // 64 B to 16 KiB
		if in.shape != "flat" {
			dir := i / filesPerDir
			name = fmt.Sprintf("p%d/d%d/%s", dir/filesPerDir, dir, name)
		}
		if in.shape == "mixed" && i < largeFiles {
			size = largeSize
		}
		data := make([]byte, size)
		_, _ = source.Read(data) // never fails
		if err := writeFile(to, name, data); err != nil {
			return err
		}
	}
	return nil
}

func writeFile(dir, name string, data []byte) error {
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}

// tree describes the regular files below a directory.
type tree struct {
	names []string // relative to the directory, with slashes
	bytes int64
}

func survey(dir string) (t tree, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			t.names, t.bytes = append(t.names, name), t.bytes+info.Size()
		}
		return err
	})
	return t, err
}

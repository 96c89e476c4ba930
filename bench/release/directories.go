package main

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// directories is the workload that moves a source tree with each of directoryCommands.
var directories = row{operation: "directories"}

// directoryCommands run in this order. TREE is the source tree, LOCAL a new directory, and POOL a new prefix.
var directoryCommands = []struct{ name, line string }{
	{"put", "put POOL/a/ TREE"},
	{"get -r", "get -r POOL/a/ LOCAL/a"},
	{"sync up", "sync --quiet TREE POOL/b/"},
	{"sync down", "sync --quiet POOL/b/ LOCAL/b"},
	{"cp -r", "cp -r POOL/a/ POOL/c/"},
	{"rm -r", "rm -r --yes POOL/c/"},
}

const (
	// The tree has the files of one in this many directories of Go's source, about 2,000.
	treeFraction = 6
	// directoriesTime estimates how long one build takes for all commands.
	directoriesTime = 3500 * time.Millisecond
)

// sourceTree is a directory of real files.
type sourceTree struct {
	dir   string
	files int
}

// copySourceTree copies a part of Go's source to a new directory. It takes whole directories, to keep their sizes.
func copySourceTree(ctx context.Context, dir string) (sourceTree, error) {
	root, err := output(ctx, "go", "env", "GOROOT")
	if err != nil {
		return sourceTree{}, err
	}
	tree, seen, isTaken := sourceTree{dir: dir}, 0, map[string]bool{}
	source := os.DirFS(filepath.Join(strings.TrimSpace(string(root)), "src"))
	err = fs.WalkDir(source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			isTaken[path] = seen%treeFraction == 0
			seen++
		}
		if !entry.Type().IsRegular() || !isTaken[filepath.Dir(path)] {
			return nil
		}
		tree.files++
		data, err := fs.ReadFile(source, path)
		to := filepath.Join(dir, path)
		return errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, data, 0o644))
	})
	return tree, err
}

// moveTree runs directoryCommands, and returns the files per second of each.
func (l benchLab) moveTree(ctx context.Context) (rates []float64, err error) {
	run := rand.Text()
	local := filepath.Join(filepath.Dir(l.dir), run)
	defer func() { err = errors.Join(err, os.RemoveAll(local)) }()
	places := strings.NewReplacer("TREE", l.tree.dir, "LOCAL", local, "POOL", "demo/"+run)
	for _, command := range directoryCommands {
		args := []string{"--cluster", filepath.Join(l.dir, "zeph.yaml")}
		for word := range strings.FieldsSeq(command.line) {
			args = append(args, places.Replace(word))
		}
		if _, err := output(ctx, "sync"); err != nil { // or the command would pay for earlier writes
			return nil, err
		}
		start := time.Now()
		if _, err := l.zeph(ctx, args...); err != nil {
			return nil, err
		}
		rates = append(rates, float64(l.tree.files)/time.Since(start).Seconds())
	}
	return rates, nil
}

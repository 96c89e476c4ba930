package client_test

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"zeph/pkg/client"
	"zeph/zephtest"
)

func TestFS(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, pool := t.Context(), zephtest.Start(t, 1, 1).Pool("demo")
	pool.Client().SetPiece(100)
	fsys := pool.FS(ctx)
	must(fstest.TestFS(fsys))

	files := map[string]int{"a": 1, "d/empty": 0, "d/e/striped": 250, "d.txt": 100, "ü ber": 3}
	hidden := []string{"a/below a file", "/abs", "x/", "x//y", "d/../up", "."}
	for _, name := range hidden {
		files[name] = 1
	}
	for name, size := range files {
		info, err := pool.Put(ctx, name, strings.NewReader(strings.Repeat("z", size)), client.PutOptions{})
		must(err)
		if stat, err := pool.Stat(ctx, name); err != nil || stat != info {
			t.Errorf("Put returned %+v, and Stat %+v, %v", info, stat, err)
		}
	}
	other, err := pool.Namespace("other")
	must(err)
	_, err = other.Put(ctx, "d/elsewhere", strings.NewReader(""), client.PutOptions{})
	must(err)
	w, err := pool.Create(ctx, "unfinished/upload", client.PutOptions{})
	must(err)
	_, err = w.Write(make([]byte, 250))
	must(err)

	must(fstest.TestFS(fsys, "a", "d/empty", "d/e/striped"))
	must(fstest.TestFS(other.FS(ctx), "d/elsewhere"))
	var walked []string
	must(fs.WalkDir(fsys, ".", func(name string, _ fs.DirEntry, err error) error {
		walked = append(walked, name)
		return err
	}))
	if want := []string{".", "a", "d", "d/e", "d/e/striped", "d/empty", "d.txt", "ü ber"}; !slices.Equal(walked, want) {
		t.Errorf("walked %q, want %q", walked, want)
	}
	_, err = fs.ReadFile(fsys, "a/below a file")
	must(err)
	for name, want := range map[string]error{
		"missing": client.ErrNotFound, "x": client.ErrNotFound, "unfinished": client.ErrNotFound,
		"/abs": fs.ErrInvalid, "\xff": fs.ErrInvalid, strings.Repeat("n", 5000): client.ErrName,
	} {
		_, err := fsys.Open(name)
		if !errors.Is(err, want) || !errors.Is(err, fs.ErrNotExist) || !errors.As(err, new(*fs.PathError)) {
			t.Errorf("open %.20q: %v, want %v", name, err, want)
		}
	}
	if _, err := fs.ReadDir(fsys, "a"); err == nil {
		t.Error("a file was read as a directory")
	}
	if _, err := fs.ReadFile(fsys, "d"); err == nil {
		t.Error("a directory was read as a file")
	}

	w.Abort()

	// If an open object changes, File sends a request to verify that only its metadata has changed. Check that a real
	// OSD handles this request.
	pool.Client().SetPiece(client.PieceSize)
	_, err = pool.Put(ctx, "plain", strings.NewReader(strings.Repeat("z", 200<<10)), client.PutOptions{})
	must(err)
	f, err := pool.Open(ctx, "plain")
	must(err)
	defer f.Close()
	must(pool.NoteOfPut(ctx, "plain"))
	_, err = io.ReadAll(f)
	must(err)
}

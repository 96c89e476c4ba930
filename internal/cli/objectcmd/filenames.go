package objectcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
)

// refusal records an object that cannot be downloaded into the destination directory, and the reason.
type refusal struct {
	name string
	err  error
}

// downloadPair returns the pair for downloading a listed object into a directory.
func downloadPair(info *client.Info, prefix string) (*filePair, error) {
	local, err := fileFor(info.Name, prefix)
	if errors.Is(err, errWindowsName) {
		return nil, fmt.Errorf("%w: get it separately, under another name", err)
	} else if err != nil {
		return nil, err
	}
	return listedPair(filepath.ToSlash(local), info), nil
}

// withoutCollisions sorts downloads by path. It rejects an object whose path collides with another object's file or with
// a directory that another object needs, and adds it to refused, which it sorts by name.
func withoutCollisions(files []*filePair, refused []refusal) ([]*filePair, []refusal) {
	refuse := func(f *filePair, err error) {
		refused = append(refused, refusal{f.object, err})
		f.listed = false
	}
	slices.SortFunc(files, func(a, b *filePair) int {
		if a.path != b.path {
			return cmp.Compare(a.path, b.path)
		}
		return cmp.Or(cmp.Compare(len(a.object), len(b.object)), cmp.Compare(a.object, b.object))
	})
	below := make(map[string]string) // maps each directory to the name of one object stored under it
	taken := files[:0]
	for _, f := range files {
		if n := len(taken); n > 0 && taken[n-1].path == f.path {
			refuse(f, sameFileError(f.object, taken[n-1].object))
			continue
		}
		taken = append(taken, f)
		for dir := path.Dir(f.path); dir != "." && below[dir] == ""; dir = path.Dir(dir) {
			below[dir] = f.object
		}
	}
	files = slices.DeleteFunc(taken, func(f *filePair) bool {
		if below[f.path] != "" {
			refuse(f, fmt.Errorf("object %s: its file would conflict with a directory that %s needs: get it separately",
				client.QuoteName(f.object), client.QuoteName(below[f.path])))
		}
		return below[f.path] != ""
	})
	slices.SortFunc(refused, func(a, b refusal) int { return cmp.Compare(a.name, b.name) })
	return files, refused
}

// fileFor returns the path of an object's file, relative to the directory. Object names are untrusted, so it rejects
// any that would escape the directory, or that this system would take for something else.
func fileFor(name, prefix string) (string, error) {
	rel := strings.TrimPrefix(name, prefix)
	if prefix != "" && !strings.HasSuffix(prefix, "/") {
		if after, ok := strings.CutPrefix(rel, "/"); ok {
			rel = after
		} else {
			rel = path.Base(prefix) + rel // the prefix ends inside a path element, such as photos/ca for photos/cat.jpg
		}
	}
	rel = unescapeName(rel)
	if err := checkLocalPath(rel); err != nil {
		return "", fmt.Errorf("object %s: %w", client.QuoteName(name), err)
	}
	local := filepath.FromSlash(rel)
	if !filepath.IsLocal(local) || strings.HasSuffix(rel, "/") || strings.Contains(rel, "\x00") || filepath.Clean(local) == "." {
		return "", fmt.Errorf("object %s cannot be written as a file under a directory", client.QuoteName(name))
	}
	return filepath.Clean(local), nil
}

// fileName returns the default local file name for an object.
func fileName(t target) (string, error) {
	name := unescapeName(path.Base(t.name))
	err := checkLocalPath(name)
	if name == "/" || name == "." || name == ".." || strings.Contains(name, "\x00") {
		err = errors.New("its name is not a valid file name")
	}
	if err != nil {
		err = fmt.Errorf("get: object %s: %w", t.shown(), err)
		return "", cmdline.WithAdvice(err, "choose the file's name: zeph get POOL/NAME FILE")
	}
	return name, nil
}

// Object names are UTF-8, but a file name may be any bytes. Each byte that is not UTF-8 is therefore stored as the
// private-use character escapeBase plus the byte. So are the bytes of those characters, which keeps the names distinct.
// Percent-encoding would be more readable, but would change names that are already stored.
const escapeBase = 0x10FE00

func isEscape(r rune) bool { return r >= escapeBase+utf8.RuneSelf && r <= escapeBase+0xff }

// escapeName returns the object name for a file name.
func escapeName(name string) string {
	var b strings.Builder
	for size := 0; name != ""; name = name[size:] {
		var r rune
		if r, size = utf8.DecodeRuneInString(name); isEscape(r) || (r == utf8.RuneError && size == 1) {
			r, size = escapeBase+rune(name[0]), 1
		}
		b.WriteRune(r)
	}
	return b.String()
}

// unescapeName is the inverse of escapeName. It leaves a name that escapeName cannot have produced unchanged.
func unescapeName(name string) string {
	if !strings.ContainsFunc(name, isEscape) {
		return name
	}
	var b []byte
	for _, r := range name {
		if isEscape(r) {
			b = append(b, byte(r-escapeBase))
		} else {
			b = utf8.AppendRune(b, r)
		}
	}
	if escapeName(string(b)) != name {
		return name
	}
	return string(b)
}

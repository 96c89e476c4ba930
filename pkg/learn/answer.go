package learn

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/textfile"
)

// Size limits for a student's answer, well above what any answer needs.
const (
	maxFiles = 200
	maxBytes = 8 << 20
)

// GroupFile is the file in a submitted zip archive (see Pack) that names the group that submitted it.
const GroupFile = "group.txt"

// Answer is the solution to a lab, submitted by a student or a group.
type Answer struct {
	Lab   *Lab
	Group string            // who submitted it; empty unless it was read from a zip archive
	Path  string            // path of the answer's directory or zip archive
	files map[string][]byte // file contents, keyed by slash-separated relative path
}

// Problem is an error that explains why a student's answer is invalid.
type Problem struct {
	File string
	Line int // 1-based; 0 means the whole file
	Text string
}

func (p *Problem) Error() string {
	switch {
	case p.File == "":
		return p.Text
	case p.Line == 0:
		return p.File + ": " + p.Text
	}
	return fmt.Sprintf("%s:%d: %s", p.File, p.Line, p.Text)
}

// problemf returns a *Problem that points at a line in one of the answer's files.
func (a *Answer) problemf(file string, line int, format string, args ...any) *Problem {
	return &Problem{a.at(file), line, fmt.Sprintf(format, args...)}
}

// at returns the path to show in messages for one of the answer's files.
func (a *Answer) at(file string) string { return filepath.Join(a.Path, filepath.FromSlash(file)) }

// Open reads an answer from a directory, or from a file that Pack has written.
func Open(name string) (*Answer, error) {
	a, err := readFiles(name)
	if err != nil {
		return nil, err
	}
	if a.labName() != "" {
		if a.Lab, err = a.namedLab(); err != nil {
			return nil, err
		}
	} else if _, ok := a.find(osdFile); ok {
		config, err := a.osdConfig()
		if err != nil {
			return nil, err
		}
		a.Lab, _ = Find(config.Lab) // osdConfig has checked the number
	} else if a.Lab = a.labOf(); a.Lab == nil {
		return nil, &Problem{File: name, Text: "no lab answer found here. To start a lab: zeph learn start 1"}
	}
	if group, ok := a.files[GroupFile]; ok {
		a.Group = strings.TrimSpace(string(group))
	}
	return a, nil
}

// readFiles reads the files of a directory or zip archive.
func readFiles(name string) (*Answer, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, &Problem{File: name, Text: cause(err)}
	}
	a := &Answer{Path: name, files: make(map[string][]byte)}
	if info.IsDir() {
		err = a.readFolder(os.DirFS(name))
	} else {
		err = a.readPacked(name)
	}
	return a, err
}

// labOf infers the answer's lab from its file names.
func (a *Answer) labOf() *Lab {
	for _, l := range labs {
		for _, name := range l.answerFiles() {
			if _, ok := a.find(name); ok && l.definition == nil {
				return l
			}
		}
	}
	return nil
}

// readFolder reads all files in a directory that may belong to an answer.
func (a *Answer) readFolder(files fs.FS) error {
	size := int64(0)
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return &Problem{File: a.at(name), Text: cause(err)}
		case name != "." && isClutter(path.Base(name)):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case d.IsDir():
			return nil
		}
		info, err := fs.Stat(files, name) // follows symbolic links
		if err != nil || !info.Mode().IsRegular() {
			return nil
		}
		if size += info.Size(); size > maxBytes || len(a.files) == maxFiles {
			return &Problem{File: a.Path, Text: fmt.Sprintf("the directory has more than %d files or %d MiB, which is too much for an answer. Is it the right directory?", maxFiles, maxBytes>>20)}
		}
		a.files[name], err = fs.ReadFile(files, name)
		if err != nil {
			return &Problem{File: a.at(name), Text: cause(err)}
		}
		return nil
	})
}

// readPacked reads an answer from a zip archive written by Pack, without extracting it to disk.
func (a *Answer) readPacked(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return &Problem{File: name, Text: cause(err)}
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err != nil {
		return &Problem{File: name, Text: cause(err)}
	}
	packed, err := zip.NewReader(bytes.NewReader(text), int64(len(text)))
	if err != nil || len(text) > maxBytes {
		return &Problem{File: name, Text: "this is not an answer: expected a directory, or a file written by zeph learn pack"}
	}
	left := int64(maxBytes)
	for _, f := range packed.File {
		if f.FileInfo().IsDir() || isClutter(path.Base(f.Name)) {
			continue
		}
		if !fs.ValidPath(f.Name) || len(a.files) == maxFiles {
			return &Problem{File: name, Text: fmt.Sprintf("unexpected entry %q in the archive: pack the answer with zeph learn pack", f.Name)}
		}
		r, err := f.Open()
		if err != nil {
			return &Problem{File: name, Text: f.Name + ": " + err.Error()}
		}
		content, err := io.ReadAll(io.LimitReader(r, left+1))
		r.Close()
		if left -= int64(len(content)); err != nil || left < 0 {
			return &Problem{File: name, Text: fmt.Sprintf("%s cannot be unpacked, or the answer is larger than %d MiB", f.Name, maxBytes>>20)}
		}
		a.files[f.Name] = content
	}
	return nil
}

// isClutter reports whether a file or directory should be left out of the answer. This covers the output of zeph learn,
// hidden files, editor backups and build artifacts.
func isClutter(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "#") || strings.HasSuffix(name, "~") ||
		slices.Contains([]string{StoryFile, ResultFile, clusterFolder, clusterLink, "__pycache__", "__MACOSX", "node_modules", "target", "Thumbs.db", "desktop.ini"}, name) ||
		slices.Contains([]string{".bak", ".swp", ".orig", ".tmp", ".zip"}, strings.ToLower(path.Ext(name)))
}

// find locates the named file in the answer. It tolerates variants of the name, because editors may save one-osd.yaml
// as One-OSD.yaml, one-osd.yml or one-osd.yaml.txt.
func (a *Answer) find(name string) (string, bool) {
	if _, ok := a.files[name]; ok {
		return name, true
	}
	short := func(name string) string {
		name = strings.ToLower(name)
		if ext := path.Ext(strings.TrimSuffix(name, ".txt")); ext != "" {
			name = strings.TrimSuffix(name, ".txt")
		}
		if base, ok := strings.CutSuffix(name, ".yml"); ok {
			name = base + ".yaml"
		}
		return name
	}
	found := ""
	for other := range a.files {
		if short(other) == short(name) && (found == "" || other < found) {
			found = other
		}
	}
	return found, found != ""
}

// text returns the named file's contents as UTF-8 with Unix line endings, along with the path to show in messages.
func (a *Answer) text(name string) (text []byte, at string, err error) {
	found, ok := a.find(name)
	if !ok {
		return nil, "", a.problemf(name, 0, "the file is missing. To get a fresh copy: zeph learn start %s OTHER-DIR", a.Lab.ID())
	}
	if text, err = textfile.Text(a.files[found]); err != nil {
		return nil, "", a.problemf(found, 0, "this is not a text file. Save it as plain text")
	}
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), a.at(found), nil
}

// cause returns the message of a file error, stripped of the file name and the system call.
func cause(err error) string {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err.Error()
	}
	return err.Error()
}

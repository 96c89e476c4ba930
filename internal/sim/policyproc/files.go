package policyproc

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Limits on the search for a program's files.
const (
	maxFiles   = 1000
	maxScanned = 1 << 20 // bytes of a source file that are searched for the names of others
)

// sourceTypes lists the extensions of source files.
var sourceTypes = strings.Fields(".py .js .mjs .cjs .ts .rb .pl .pm .php .sh .awk .lua .jl .R .go .rs .c .h .cc .cpp .java")

var (
	pathWord    = regexp.MustCompile(`[\pL\pN_./-]+`)
	importLine  = regexp.MustCompile(`^\s*(from|use|\.)\s|\b(import|import_module|require|require_relative|source|include)\b`)
	quotedText  = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)
	commentLine = regexp.MustCompile(`^\s*(#[ !]|//)`)
)

// Files identifies the version of one or more programs. The zero value is empty.
type Files struct {
	// Hashes holds the SHA-256 of each file, by its path from the working directory.
	Hashes map[string]string

	infos   map[string]fs.FileInfo // as they were when the files were hashed
	isInput map[string]bool        // the files that must not change while the programs run; others may be their output
	roots   []string               // the directories in which any source file may find a module
}

// AddCommand adds the files that a command line names, the modules that they import, and the files that they name in
// turn. The search is textual, so that it works for any language.
func (f *Files) AddCommand(line string) error {
	words, err := splitWords(line)
	if err != nil {
		return err
	}
	f.addSearchPath(os.Getenv("PYTHONPATH"))
	for _, word := range words { // as in env PYTHONPATH=lib python3 FILE
		if list, ok := strings.CutPrefix(word, "PYTHONPATH="); ok {
			f.addSearchPath(list)
		}
	}
	var named []string
	for i, word := range words[1:] {
		named = append(named, word)
		named = append(named, pathWord.FindAllString(word, -1)...) // as in --model=FILE, or sh -c 'python3 FILE'
		if words[i] == "-m" || words[i] == "-c" {
			named = append(named, f.namedIn("import "+word, ".", ".py")...)
		}
	}
	hasSource := false
	for _, name := range named {
		info, err := os.Stat(name)
		if err != nil || (info.IsDir() && !slices.Contains(words, name)) {
			continue
		}
		hasSource = hasSource || info.IsDir() || isSource(name)
		if err := f.addAll(name, false); err != nil {
			return err
		}
	}
	// An interpreter is not part of the program, and may differ between the machines that share a study.
	if hasSource && !strings.Contains(words[0], "/") {
		return nil
	}
	path, err := exec.LookPath(words[0])
	if err != nil {
		return err
	}
	return f.addFile(path, true)
}

// addSearchPath adds those directories of a list that are the user's own: relative ones, and those below the working
// directory, except for installed packages.
func (f *Files) addSearchPath(list string) {
	here, _ := os.Getwd()
	for _, dir := range filepath.SplitList(list) {
		if below, err := filepath.Rel(here, dir); err == nil && filepath.IsLocal(below) {
			dir = below
		}
		if !filepath.IsAbs(dir) && !strings.HasSuffix(filepath.Clean(dir), "-packages") {
			f.addRoot(dir)
		}
	}
}

func (f *Files) addRoot(dir string) {
	dir = filepath.Clean(dir)
	if info, err := os.Stat(dir); err == nil && info.IsDir() && !slices.Contains(f.roots, dir) {
		f.roots = append(f.roots, dir)
	}
}

// Add adds an input: a file, or all files in a directory except for hidden ones, caches and studies.
func (f *Files) Add(path string) error { return f.addAll(path, true) }

func (f *Files) addAll(path string, isInput bool) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	names := []string{path}
	if info.IsDir() {
		names = filesIn(path, "")
	}
	for _, name := range names {
		if err := f.addFile(name, isSource(name)); err != nil {
			return err
		}
		if clean := filepath.Clean(name); isInput && f.Hashes[clean] != "" {
			f.isInput[clean] = true
		}
	}
	return nil
}

func isSource(name string) bool { return slices.Contains(sourceTypes, filepath.Ext(name)) }

// addFile adds a regular file, and the files that its code names. It skips anything else.
func (f *Files) addFile(name string, isCode bool) error {
	name = filepath.Clean(name)
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() || f.Hashes[name] != "" {
		return nil
	}
	if len(f.Hashes) == maxFiles {
		return fmt.Errorf("the program has more than %d files, such as %s; move it to a directory of its own", maxFiles, name)
	}
	if f.Hashes == nil {
		f.Hashes, f.infos, f.isInput = make(map[string]string), make(map[string]fs.FileInfo), make(map[string]bool)
	}
	f.infos[name], f.isInput[name] = info, isCode
	if f.Hashes[name], err = hashOf(name); err != nil || !isCode {
		return err
	}
	if info.Size() > maxScanned {
		return nil
	}
	text, err := os.ReadFile(name)
	if err != nil || slices.Contains(text, 0) {
		return err
	}
	extension := filepath.Ext(name)
	if first, _, _ := strings.Cut(string(text), "\n"); extension == "" && strings.Contains(first, "python") {
		extension = ".py"
	}
	if _, err := os.Readlink(name); err == nil { // an interpreter looks for modules beside the link's target
		target, _ := filepath.EvalSymlinks(name)
		f.addRoot(filepath.Dir(target))
	}
	for _, other := range f.namedIn(string(text), filepath.Dir(name), extension) {
		if isStudy(filepath.Dir(other)) && !isSource(other) {
			continue
		}
		if err := f.addFile(other, isSource(other)); err != nil {
			return err
		}
	}
	return nil
}

// namedIn returns the paths that a source file may refer to, most of which do not exist. dir and extension describe the
// file itself. It also adds the roots that the file reveals.
func (f *Files) namedIn(text, dir, extension string) (paths []string) {
	if _, err := os.Stat(filepath.Join(dir, "__init__.py")); err != nil { // a package is not a root
		f.addRoot(dir)
	}
	for line := range strings.Lines(text) {
		if commentLine.MatchString(line) {
			continue
		}
		if strings.Contains(line, "sys.path") {
			f.addRootsIn(line, dir)
		}
		imports := extension != "" && importLine.MatchString(line)
		for _, word := range pathWord.FindAllString(line, -1) {
			switch {
			case filepath.Ext(word) == "":
			case !filepath.IsAbs(word):
				paths = append(paths, word, filepath.Join(dir, word))
			case isSource(word):
				paths = append(paths, word, filepath.Join(dir, word)) // the latter as in "$(dirname "$0")/lib.sh"
			}
			module := word
			if !strings.Contains(word, "/") { // a.b is in the module or package a
				module, _, _ = strings.Cut(strings.TrimLeft(word, "."), ".")
			}
			if !imports || strings.Trim(module, "./") == "" {
				continue
			}
			for _, root := range append([]string{dir}, f.roots...) {
				path := filepath.Join(root, module)
				paths = append(append(paths, path+extension), filesIn(path, extension)...)
			}
		}
	}
	return paths
}

// addRootsIn adds the directories that a line may put on Python's sys.path. It joins the line's strings to a path, which
// may start at the working directory, at the file's directory dir, or at its parent.
func (f *Files) addRootsIn(line, dir string) {
	path := ""
	for _, quoted := range quotedText.FindAllStringSubmatch(line, -1) {
		path = filepath.Join(path, quoted[1]+quoted[2])
	}
	for _, base := range []string{".", dir, filepath.Join(dir, "..")} {
		f.addRoot(filepath.Join(base, path))
	}
	if filepath.IsAbs(path) && !strings.HasSuffix(path, "-packages") {
		f.addRoot(path)
	}
}

// filesIn returns up to one more than maxFiles of the files below a directory whose names have a suffix.
func filesIn(dir, suffix string) (names []string) {
	root := dir + string(filepath.Separator) // follows a symbolic link
	_ = filepath.WalkDir(root, func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == root { // the program cannot read what this process cannot
			return nil
		}
		isHidden := strings.HasPrefix(e.Name(), ".") || e.Name() == "__pycache__"
		switch {
		case len(names) > maxFiles:
			return fs.SkipAll
		case e.IsDir() && (isHidden || isStudy(name)):
			return fs.SkipDir
		case !e.IsDir() && !isHidden && strings.HasSuffix(name, suffix):
			names = append(names, name)
		}
		return nil
	})
	return names
}

// isStudy reports whether a directory holds the results of zeph experiment.
func isStudy(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "study.json"))
	return err == nil
}

func hashOf(name string) (string, error) {
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return fmt.Sprintf("%x", hash.Sum(nil)), err
}

// Changed returns the names of the files that have changed since they were added. Those that are not known to be inputs
// may have been written by a program.
func (f *Files) Changed() (inputs, others []string) {
	for _, name := range slices.Sorted(maps.Keys(f.infos)) {
		was := f.infos[name]
		if is, err := os.Stat(name); err == nil && is.Size() == was.Size() && is.ModTime().Equal(was.ModTime()) {
			continue
		}
		switch hash, _ := hashOf(name); {
		case hash == f.Hashes[name]:
		case f.isInput[name]:
			inputs = append(inputs, name)
		default:
			others = append(others, name)
		}
	}
	return inputs, others
}

// Package programs provides this module's binaries to tests. "make test" builds them once for all packages.
//
// Go's test cache repeats a result until the test binary changes, or a file or environment variable that the test
// process itself has read. It does not see what a child process runs or reads, so this package reads something in its
// place: the binary's hash from the environment, or else the binary's source files.
package programs

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// The environment variables that "make test" sets.
const (
	builtDir   = "ZEPH_TEST_PROGRAMS" // the directory of the binaries
	hashPrefix = "ZEPH_TEST_HASH_"    // followed by a binary's name: its hash
)

// Put installs a binary at the path file. name selects its main package: client, mon or osd. Under "make test", Put
// uses the prebuilt binary; otherwise it builds one. The test's cached result then depends on the binary, and on the
// package's testdata directory, which the binary may read.
func Put(name, file string) error {
	if !flag.Parsed() {
		return errors.New("programs.Put was called before m.Run, where Go's test cache does not notice it: call it from a test")
	}
	Reads("testdata")
	dir := os.Getenv(builtDir)
	if dir == "" {
		return build(name, file)
	}
	built := filepath.Join(dir, name)
	if os.Getenv(hashPrefix+name) == "" {
		Reads(built)
	}
	if os.Link(built, file) == nil {
		return nil
	}
	// The two are on different file systems. Opening the binary here would make the cached result depend on its
	// modification time, which every build updates.
	if out, err := exec.Command("cp", built, file).CombinedOutput(); err != nil {
		return fmt.Errorf("copy a binary from $%s: %w: %s", builtDir, err, out)
	}
	return nil
}

// Reads tells Go's test cache that a child process reads these files or directory trees. They must be in the test's
// module.
func Reads(paths ...string) {
	for _, path := range paths {
		// The cache records a file that is examined, and every entry of a directory that is read, even if they are missing.
		filepath.WalkDir(path, func(string, fs.DirEntry, error) error { return nil })
	}
}

// sources is a template for go list that prints the directory and the input files of each package of this module.
const sources = `{{if and .Module .Module.Main}}{{$dir := .Dir}}{{$dir}}
{{.Module.GoMod}}
{{range .GoFiles}}{{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}
{{end}}{{end}}`

// build compiles a binary, and makes the test's cached result depend on the binary's source files.
func build(name, file string) error {
	pkg := "zeph/cmd/" + name
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-o", file, pkg).CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w: %s", pkg, err, out)
	}
	paths, err := exec.Command("go", "list", "-buildvcs=false", "-deps", "-f", sources, pkg).Output()
	if err != nil {
		return fmt.Errorf("list the sources of %s: %w", pkg, err)
	}
	for path := range strings.Lines(string(paths)) {
		if _, err := os.Stat(strings.TrimSuffix(path, "\n")); err != nil {
			return err
		}
	}
	return nil
}

// BuildImage builds the binaries of the container image into dist/image, unless make has built them already. root is
// the root of the source tree. Go's test cache does not see the image, so run such tests with -count=1.
func BuildImage(root string) error {
	if os.Getenv(builtDir) != "" {
		return nil
	}
	if out, err := exec.Command("make", "-C", root, "image-binaries").CombinedOutput(); err != nil {
		return fmt.Errorf("make image-binaries: %w: %s", err, out)
	}
	return nil
}

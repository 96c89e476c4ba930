// Package programs provides this module's binaries to tests. "make test" builds them once for all packages.
package programs

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

// folder names the environment variable that holds the directory of the binaries built by "make test".
const folder = "ZEPH_TEST_PROGRAMS"

// Put installs a binary at the path file. name selects its main package: client, mon or osd. Under "make test", Put
// uses the prebuilt binary; otherwise it builds one.
func Put(name, file string) error {
	if built := os.Getenv(folder); built != "" {
		return link(filepath.Join(built, name), file)
	}
	out, err := exec.Command("go", "build", "-buildvcs=false", "-o", file, "zeph/cmd/"+name).CombinedOutput()
	if err != nil {
		return fmt.Errorf("build zeph/cmd/%s: %w: %s", name, err, out)
	}
	return nil
}

// link creates file as a hard link to the source, or as a copy if the two are on different file systems.
func link(from, file string) error {
	if os.Link(from, file) == nil {
		return nil
	}
	r, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("$%s has no program: %w", folder, err)
	}
	defer r.Close()
	w, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if err != nil {
		return err
	}
	if _, err := io.Copy(w, r); err != nil {
		w.Close()
		return err
	}
	return w.Close()
}

// BuildImage builds the binaries of the container image into dist/image, unless make has built them already. root is
// the root of the source tree.
func BuildImage(root string) error {
	if os.Getenv(folder) != "" {
		return nil
	}
	if out, err := exec.Command("make", "-C", root, "image-binaries").CombinedOutput(); err != nil {
		return fmt.Errorf("make image-binaries: %w: %s", err, out)
	}
	return nil
}

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/test/testenv"
)

var released = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// example returns a sample release and a set of placeholder binaries for it.
func example(t *testing.T) (*release, *program) {
	t.Chdir("../..") // make runs the release tool from the repository root
	r := &release{ctx: t.Context(), out: t.TempDir(), version: "1.2.0-rc1", revision: "88fa0ca", at: released}
	r.common = []file{{name: "man/man1/zeph.1", mode: 0o644, text: []byte(".TH")}, {name: "systemd/zeph-mon@.service", mode: 0o644, text: []byte("[Unit]")}}
	r.pages = []file{{name: "README.md", mode: 0o644, text: []byte("x")}, {name: "LICENSE", mode: 0o644, text: []byte("y")}}
	return r, &program{os: "linux", arch: "arm64", text: []byte("program"), s3: []byte("gateway")}
}

// TestSameBytes checks that archives are reproducible: their bytes depend on neither the order of the files nor the
// current time.
func TestSameBytes(t *testing.T) {
	t.Parallel()
	files := []file{{name: "b/c", mode: 0o644, text: []byte("1")}, {name: "a", link: "b/c"}, {name: "b/a", mode: 0o755, text: []byte("2")}}
	turned := slices.Clone(files)
	slices.Reverse(turned)
	for name, format := range map[string]func(string, []file, time.Time) ([]byte, error){
		"tar": tarball, "zip": zipped, "deb": func(_ string, files []file, at time.Time) ([]byte, error) { return debian(nil, files, at) },
	} {
		one, err := format("x/", files, released)
		if err != nil {
			t.Fatal(err)
		}
		two, err := format("x/", turned, released)
		if err != nil || !bytes.Equal(one, two) {
			t.Errorf("%s: the second archive differs, %v", name, err)
		}
	}
}

// TestDebianPackage checks that Debian's own tool reads the package, and that every file is at the right path.
func TestDebianPackage(t *testing.T) {
	testenv.Program(t, "dpkg-deb", "dpkg")
	r, p := example(t)
	if err := r.packDebian(p); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(r.out, "zeph_1.2.0~rc1_arm64.deb")
	for _, c := range []struct {
		flag string
		want []string
	}{
		{"--info", []string{"Version: 1.2.0~rc1\n", "Architecture: arm64\n", "ca-certificates", "postinst", "conffiles"}},
		{"--contents", []string{
			"-rwxr-xr-x root/root         7 2026-01-02 03:04 ./usr/bin/zeph\n", "./usr/bin/zeph-osd -> zeph\n", "./usr/bin/zeph-s3\n", "./etc/default/zeph\n",
			"./usr/lib/systemd/system/zeph-mon@.service\n", "./usr/share/man/man1/zeph.1.gz\n", "./usr/share/doc/zeph/README.md\n",
			"./usr/share/doc/zeph/LICENSE -> ../../common-licenses/Apache-2.0\n", "./etc/needrestart/conf.d/zeph.conf\n",
		}},
	} {
		cmd := exec.Command("dpkg-deb", c.flag, path)
		cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C")
		out, err := cmd.CombinedOutput()
		for _, want := range c.want {
			if err != nil || !strings.Contains(string(out), want) {
				t.Errorf("dpkg-deb %s: %v: no %q in\n%s", c.flag, err, want, out)
			}
		}
	}
}

// TestCourse checks that the site's archive has its files and the licenses, is listed among the checksums, and does not
// depend on when or with which umask the site was built.
func TestCourse(t *testing.T) {
	var archives [][]byte
	r, _ := example(t)
	r.common = append(r.common, file{name: "LICENSES-OF-MODULES", mode: 0o644})
	for _, built := range []fstest.MapFile{{Mode: 0o600, ModTime: released}, {Mode: 0o775, ModTime: released.Add(time.Hour)}} {
		if err := r.packCourse(fstest.MapFS{"index.html": &built, "play.wasm": &built}); err != nil {
			t.Fatal(err)
		}
		archive, err := os.ReadFile(filepath.Join(r.out, "zeph-1.2.0-rc1-course.tar.gz"))
		if err != nil {
			t.Fatal(err)
		}
		archives = append(archives, archive)
	}
	if !bytes.Equal(archives[0], archives[1]) {
		t.Error("the second archive differs")
	}
	if want := fmt.Sprintf("%x  zeph-1.2.0-rc1-course.tar.gz\n", sha256.Sum256(archives[0])); !strings.Contains(r.sums.String(), want) {
		t.Errorf("no %q in the checksums:\n%s", want, &r.sums)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(archives[0]))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	entries := tar.NewReader(unpacked)
	for h, err := entries.Next(); err == nil; h, err = entries.Next() {
		names = append(names, strings.TrimPrefix(h.Name, "zeph-1.2.0-rc1-course/"))
	}
	if want := []string{"LICENSE", "LICENSES-OF-MODULES", "index.html", "play.wasm"}; !slices.Equal(names, want) {
		t.Errorf("the archive has %q, want %q", names, want)
	}
}

// TestManPage checks that a man page lists all commands with their flags, and that no text is misinterpreted as a roff
// request.
func TestEveryModuleHasALicense(t *testing.T) {
	const format = "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}{{end}}{{end}}"
	out, err := command(t.Context(), []string{"GOOS=linux"}, "go", "list", "-deps", "-f", format, "zeph/cmd/zeph")
	if err != nil {
		t.Fatal(err)
	}
	var modules []debug.Module
	for _, name := range slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))) {
		path, version, _ := strings.Cut(name, "@")
		modules = append(modules, debug.Module{Path: path, Version: version})
	}
	text, err := (&release{ctx: t.Context()}).notices(modules)
	if err != nil || len(modules) == 0 {
		t.Fatalf("the notices of %d modules: %v", len(modules), err)
	}
	for _, m := range modules {
		if !bytes.Contains(text, []byte("==== "+m.Path+" ")) {
			t.Errorf("the notices lack %s", m.Path)
		}
	}
}

func TestManPage(t *testing.T) {
	t.Parallel()
	root := &cobra.Command{Use: "zeph", Short: "A store"}
	put := &cobra.Command{Use: "put FILE", Short: "Store a file", Long: "Stores a file.\n.hidden files, too:\n\n  zeph put .x\n\nDone\\.", Run: func(*cobra.Command, []string) {}}
	put.Flags().StringP("at", "a", "", "the `OFFSET`")
	group := &cobra.Command{Use: "object"}
	group.AddCommand(put)
	root.AddCommand(group)
	got := string(manPage(manual{root, 1, []string{"/etc/x", "a file"}}, "1.2.0", released))
	for _, want := range []string{
		".TH ZEPH 1 2026-01-02 \"Zeph 1.2.0\"", "zeph \\- a store\n", ".SS \"zeph object put FILE\"\nStores a file.\n\\&.hidden files, too:\n.PP\n.nf\n  zeph put .x\n.fi\n.PP\nDone\\e.\n",
		".TP\n\\fB\\-a, \\-\\-at\\fR \\fIOFFSET\\fR\nthe OFFSET\n", ".I /etc/x\na file\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

// TestBill checks that the software bill of materials has the fields that its consumers need.
func TestBill(t *testing.T) {
	t.Parallel()
	r := &release{version: "1.2.0+3.g88fa0ca", revision: "88fa0ca", at: released}
	text, err := r.bill([]debug.Module{{Path: "example.org/m", Version: "v1.0.0", Sum: "h1:x"}})
	if err != nil {
		t.Fatal(err)
	}
	var list bom
	if err := json.Unmarshal(text, &list); err != nil {
		t.Fatal(err)
	}
	if list.Metadata.Component.PURL != "pkg:golang/zeph@v1.2.0%2B3.g88fa0ca" || list.Components[0].PURL != "pkg:golang/example.org/m@v1.0.0" ||
		list.Dependencies[0].DependsOn[0] != list.Components[0].Ref {
		t.Errorf("%s", text)
	}
}

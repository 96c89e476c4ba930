// Command release writes what users install into a folder: archives of the program for each platform, Debian packages, container
// images, a list of everything that the programs contain, and checksums.
//
//	git tag v1.2.0 && make release    writes dist/release/
//
// The version and the time of all files come from git. The same commit and the same Go give the same bytes, in any folder.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Platforms that a release has by default.
const platforms = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64"

func main() {
	out := flag.String("o", "dist/release", "`folder` to write to; what it contains is removed first")
	on := flag.String("platforms", platforms, "`platforms` to build for")
	module := flag.String("module", "", "also write a copy of the tree as a module with this `path`, such as example.org/storage/zeph")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *out, strings.Split(*on, ","), *module); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// release is one release while it is written.
type release struct {
	ctx      context.Context
	out      string // the folder
	version  string // without the v of the tag
	revision string
	at       time.Time // of the commit
	common   []file    // files that each archive has
	pages    []file    // the manual and the files it links to, including LICENSE
	sums     strings.Builder
}

func run(ctx context.Context, out string, platforms []string, module string) error {
	r := &release{ctx: ctx, out: out}
	if err := r.identify(); err != nil {
		return err
	}
	if module != "" {
		if err := r.checkModule(); err != nil {
			return err
		}
	}
	var err error
	if r.pages, err = collectManual(os.DirFS(".")); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(out), os.MkdirAll(out, 0o755)); err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "zeph-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	var programs []*program
	for _, platform := range platforms {
		p, err := r.build(work, platform)
		if err != nil {
			return err
		}
		programs = append(programs, p)
	}
	modules := modulesOf(programs)
	if r.common, err = r.documents(modules); err != nil {
		return err
	}
	for _, p := range programs {
		if err := r.pack(p); err != nil {
			return fmt.Errorf("%s/%s: %w", p.os, p.arch, err)
		}
	}
	list, err := r.bill(modules)
	if err != nil {
		return err
	}
	if err := r.write("zeph-"+r.version+".cdx.json", list); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(out, "SHA256SUMS"), []byte(r.sums.String()), 0o644); err != nil || module == "" {
		return err
	}
	return r.copyModule(module)
}

// pack writes everything that contains the program of one platform.
func (r *release) pack(p *program) error {
	name := fmt.Sprintf("zeph-%s-%s-%s", r.version, p.os, p.arch)
	if p.os == "windows" {
		files := slices.Concat([]file{{name: "zeph.exe", mode: 0o755, text: p.text}}, r.top(), r.pages)
		return r.writeArchive(name+".zip", name+"/", files, zipped)
	}
	links := []file{{name: "zeph", mode: 0o755, text: p.text}, {name: "zeph-mon", link: "zeph"}, {name: "zeph-osd", link: "zeph"}, {name: "zeph-s3", mode: 0o755, text: p.s3}}
	if err := r.writeArchive(name+".tar.gz", name+"/", slices.Concat(links, r.common, r.pages), tarball); err != nil || p.os != "linux" {
		return err
	}
	if err := r.packDebian(p); err != nil {
		return err
	}
	return r.packImage(p)
}

// top returns the common files that are in no folder.
func (r *release) top() (files []file) {
	for _, f := range r.common {
		if !strings.Contains(f.name, "/") {
			files = append(files, f)
		}
	}
	return files
}

func (r *release) writeArchive(name, prefix string, files []file, format func(string, []file, time.Time) ([]byte, error)) error {
	text, err := format(prefix, files, r.at)
	if err != nil {
		return err
	}
	return r.write(name, text)
}

// write writes a file of the release, and remembers its checksum.
func (r *release) write(name string, text []byte) error {
	fmt.Fprintf(&r.sums, "%x  %s\n", sha256.Sum256(text), name)
	fmt.Printf("%6.1f MB  %s\n", float64(len(text))/1e6, filepath.Join(r.out, name))
	return os.WriteFile(filepath.Join(r.out, name), text, 0o644)
}

// packImage writes a container image, which docker load reads.
func (r *release) packImage(p *program) error {
	name := fmt.Sprintf("zeph-%s-image-%s.tar.gz", r.version, p.arch)
	path := filepath.Join(r.out, name)
	_, err := command(r.ctx, nil, "go", "run", "./scripts/image-tar", "-binaries", filepath.Dir(p.path), "-arch", p.arch, "-o", path,
		"-version", r.version, "-revision", r.revision)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return r.write(name, text)
}

// command runs a program, and returns what it prints to stdout.
func command(ctx context.Context, env []string, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		return nil, fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, failed.Stderr)
	}
	return out, err
}

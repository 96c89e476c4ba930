package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// build is the source tree with some files replaced. It compiles each program once, when that is first needed.
type build struct {
	root, dir, overlay string

	mu       sync.Mutex
	compiled map[string]func() error // by program
}

// newBuild prepares a build in a new directory below parent. The files are keyed by their path from root.
func newBuild(root, parent string, files map[string]string) (*build, error) {
	dir, err := os.MkdirTemp(parent, "")
	if err != nil {
		return nil, err
	}
	overlay, err := writeOverlay(dir, root, files)
	return &build{root: root, dir: dir, overlay: overlay, compiled: map[string]func() error{}}, err
}

// tests returns the test binary of a package.
func (b *build) tests(ctx context.Context, pkg string) (string, error) {
	return b.compile(ctx, pkg, "test", "-c", "-vet=off", "-gcflags=-N -l -dwarf=false")
}

// simulator returns the binary of test/hunt.
func (b *build) simulator(ctx context.Context) (string, error) {
	return b.compile(ctx, "test/hunt", "build")
}

func (b *build) compile(ctx context.Context, pkg string, args ...string) (string, error) {
	program := filepath.Join(b.dir, strings.ReplaceAll(pkg, "/", "_"))
	b.mu.Lock()
	if b.compiled[program] == nil {
		b.compiled[program] = sync.OnceValue(func() error {
			cmd := exec.CommandContext(ctx, "go", append(args, "-ldflags=-s -w", "-overlay", b.overlay, "-o", program, "./"+pkg)...)
			cmd.Dir = b.root
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("building %s: %w\n%s", pkg, err, out)
			}
			return nil
		})
	}
	compile := b.compiled[program]
	b.mu.Unlock()
	return program, compile()
}

// variant is a build with one mutant active, or with none if the name is empty.
type variant struct {
	*build
	mutant string
}

// command prepares to run a program of the build, in a directory of the source tree.
func (v variant) command(ctx context.Context, dir, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = filepath.Join(v.root, dir)
	cmd.Env = append(cmd.Environ(), selector+"="+v.mutant)
	return cmd
}

// writeOverlay writes the edited files, and the JSON file for go test -overlay.
func writeOverlay(dir, root string, files map[string]string) (string, error) {
	abs, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for path, text := range files {
		to := filepath.Join(dir, strings.ReplaceAll(path, "/", "_"))
		if err := os.WriteFile(to, []byte(text), 0o600); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(abs, filepath.FromSlash(path))] = to
	}
	b, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, b, 0o600)
}

package main

import (
	"cmp"
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

// program holds the release binaries for one platform: zeph and, except on Windows, zeph-s3.
type program struct {
	os, arch string
	path     string // path of zeph; zeph-s3 is next to it
	text     []byte
	s3       []byte // the zeph-s3 binary, or nil
	infos    []*debug.BuildInfo
}

// build builds the binaries for a platform such as linux/arm64.
func (r *release) build(dir, platform string) (*program, error) {
	system, arch, ok := strings.Cut(platform, "/")
	if !ok {
		return nil, fmt.Errorf("platform %q: expected one such as linux/amd64", platform)
	}
	p := &program{os: system, arch: arch, path: filepath.Join(dir, system+"-"+arch, "zeph")}
	var err error
	if p.text, err = r.buildOne(p, ".", "zeph"); err != nil || system == "windows" {
		return p, err
	}
	p.s3, err = r.buildOne(p, "gateway/s3", "zeph-s3")
	return p, err
}

// buildOne builds one command of the module in a directory and returns the binary.
func (r *release) buildOne(p *program, module, name string) ([]byte, error) {
	path := filepath.Join(filepath.Dir(p.path), name)
	args := []string{"build", "-C", module, "-buildvcs=false", "-ldflags=-s -w -X zeph/internal/run/daemon.release=" + r.version}
	if r.trimpath {
		args = append(args, "-trimpath")
	}
	_, err := command(r.ctx, []string{"CGO_ENABLED=0", "GOOS=" + p.os, "GOARCH=" + p.arch},
		"go", append(args, "-o", path, "./cmd/"+name)...)
	if err != nil {
		return nil, err
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p.infos = append(p.infos, info)
	return os.ReadFile(path)
}

// modulesOf returns the modules linked into the binaries, sorted by path, with Go's standard library first.
func modulesOf(programs []*program) []debug.Module {
	var all []debug.Module
	for _, p := range programs {
		for _, info := range p.infos {
			for _, m := range info.Deps {
				if m.Replace != nil {
					m = m.Replace
				}
				// Skip modules without a checksum. The only one is Zeph itself, which zeph-s3 imports from a local
				// directory.
				if m.Sum != "" {
					all = append(all, debug.Module{Path: m.Path, Version: m.Version, Sum: m.Sum})
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b debug.Module) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Version, b.Version))
	})
	std := debug.Module{Path: "std", Version: strings.TrimPrefix(programs[0].infos[0].GoVersion, "go")}
	return append([]debug.Module{std}, slices.Compact(all)...)
}

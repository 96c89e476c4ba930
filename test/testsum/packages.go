package main

import (
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// packageArgs returns the package arguments of go test for a job.
func (p *plan) packageArgs(e entry) ([]string, error) {
	if len(e.Except) == 0 {
		return p.expand(e.Packages) // finding the packages here would slow down make test
	}
	return p.packages(e)
}

// packages returns the packages with tests that a job includes, as paths from its module such as ./internal/core/osd.
func (p *plan) packages(e entry) ([]string, error) {
	included, err := p.expand(e.Packages)
	if err != nil {
		return nil, err
	}
	excluded, err := p.expand(e.Except)
	if err != nil {
		return nil, err
	}
	if p.tested[e.Module] == nil {
		if p.tested[e.Module], err = testedPackages(filepath.Join(p.root, e.Module)); err != nil {
			return nil, err
		}
	}
	isLeftOut := func(pkg string) bool { return !matchesAny(included, pkg) || matchesAny(excluded, pkg) }
	return slices.DeleteFunc(slices.Clone(p.tested[e.Module]), isLeftOut), nil
}

// expand replaces the names of groups with their patterns.
func (p *plan) expand(names []string) (patterns []string, err error) {
	for _, name := range names {
		if strings.HasPrefix(name, ".") {
			patterns = append(patterns, name)
			continue
		}
		group, ok := p.Groups[name]
		if !ok {
			return nil, fmt.Errorf("there is no group %q; a package's path starts with ./", name)
		}
		members, err := p.expand(group)
		if err != nil {
			return nil, err
		}
		patterns = append(patterns, members...)
	}
	return patterns, nil
}

// matchesAny reports whether one of the patterns, such as ./internal/core/osd or ./pkg/..., includes a package.
func matchesAny(patterns []string, pkg string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		tree, isTree := strings.CutSuffix(pattern, "...")
		return pkg == pattern || (isTree && strings.HasPrefix(pkg+"/", tree))
	})
}

// testedPackages returns a module's packages that have tests on this platform. It reads the directories itself, because
// go list would download the module's dependencies.
func testedPackages(module string) (packages []string, err error) {
	err = fs.WalkDir(os.DirFS(module), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if d.IsDir() {
			_, noModule := os.Stat(filepath.Join(module, name, "go.mod"))
			if noModule == nil || isIgnored(name) {
				return fs.SkipDir
			}
			return nil
		}
		dir := path.Dir(name)
		pkg := strings.TrimSuffix("./"+dir, "/.")
		if !strings.HasSuffix(name, "_test.go") || slices.Contains(packages, pkg) {
			return nil
		}
		isBuilt, err := build.Default.MatchFile(filepath.Join(module, dir), d.Name())
		if isBuilt {
			packages = append(packages, pkg)
		}
		return err
	})
	slices.Sort(packages)
	return packages, err
}

// isIgnored reports whether a directory has no packages of ours. dir is a path from the module.
func isIgnored(dir string) bool {
	name := path.Base(dir)
	isHidden := dir != "." && strings.ContainsAny(name[:1], "._")
	isBuilt := dir == "bin" || dir == "dist"
	return isHidden || isBuilt || name == "testdata" || name == "node_modules"
}

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/text/shell"
)

const (
	releasesFile = "scripts/release/releases.txt"
	thisTree     = "./bin"
)

// build is one side of the comparison.
type build struct {
	name     string
	binaries string // directory of zeph, zeph-mon and zeph-osd
	work     string // directory of what the benchmark builds for this side
}

// findBuild returns the build that a directory or a version selects, or the last release if selector is empty.
func findBuild(ctx context.Context, selector, work string) (b build, err error) {
	b = build{name: selector, work: work}
	if err := os.Mkdir(work, 0o755); err != nil {
		return b, err
	}
	if selector == thisTree {
		b.name = "this tree"
	}
	if strings.ContainsRune(selector, filepath.Separator) {
		if _, err := os.Stat(filepath.Join(selector, "zeph")); err != nil {
			return b, fmt.Errorf("%w; name a directory that make build has filled", err)
		}
		b.binaries, err = filepath.Abs(selector)
		return b, err
	}
	version, source, err := extractRelease(ctx, selector, work)
	if err != nil {
		return b, err
	}
	fmt.Fprintln(os.Stderr, "building release", version)
	b.name, b.binaries = version, filepath.Join(source, "bin")
	return b, runAll(ctx, []string{"make", "-C", source, "build"})
}

var errNoRelease = errors.New(releasesFile + " does not list the version")

// extractRelease puts the source of a release below work. If wanted is empty, it takes the last release.
func extractRelease(ctx context.Context, wanted, work string) (version, source string, err error) {
	list, err := os.ReadFile(releasesFile)
	if err != nil {
		return "", "", fmt.Errorf("%w; run this in the root of the checkout", err)
	}
	var commit string
	for line := range strings.Lines(string(list)) {
		listed, hash, _ := strings.Cut(strings.TrimSpace(line), " ")
		if wanted == "" || wanted == listed {
			version, commit = listed, hash
		}
	}
	if commit == "" {
		return "", "", fmt.Errorf("%w %q", errNoRelease, wanted)
	}
	archive := filepath.Join(work, "source.tar")
	return version, filepath.Join(work, "source"), runAll(ctx,
		[]string{"git", "archive", "--prefix", "source/", "-o", archive, commit},
		[]string{"tar", "-C", work, "-xf", archive})
}

var versionSyntax = regexp.MustCompile(`\d+\.\d+\.\d+(-\w+)?`)

// findSource returns the checkout that holds the binaries, or else extracts the release that they report.
func (b build) findSource(ctx context.Context) (string, error) {
	checkout := filepath.Dir(b.binaries)
	if _, err := os.Stat(filepath.Join(checkout, "pkg", "client")); err == nil {
		return checkout, nil
	}
	out, err := output(ctx, filepath.Join(b.binaries, "zeph-osd"), "--version")
	if err != nil {
		return "", err
	}
	if version := versionSyntax.Find(out); version != nil {
		if _, source, err := extractRelease(ctx, string(version), b.work); !errors.Is(err, errNoRelease) {
			return source, err
		}
	}
	fmt.Printf("%s is neither a release nor in a checkout, so its events use this tree's client library.\n", b.name)
	return os.Getwd()
}

// tool returns the path of a file that prepareForEvents creates.
func (b build) tool(name string) string { return filepath.Join(b.work, name) }

// prepareForEvents creates the build's client, and a launcher for each daemon.
func (b build) prepareForEvents(ctx context.Context) error {
	// These variables are how a lab differs from an installation: plain CRUSH without the balancer, a share of the
	// CPUs, and the hook for partitions. The first applies when the cluster is created, too early for Lab.SetEnv.
	const launcher = "#!/bin/sh\nunset ZEPH_PLAIN_CRUSH GOMAXPROCS " + fault.DirEnv + "\nexec %s \"$@\"\n"
	for _, name := range []string{"zeph-mon", "zeph-osd"} {
		script := fmt.Appendf(nil, launcher, shell.Quote(filepath.Join(b.binaries, name)))
		if err := os.WriteFile(b.tool(name), script, 0o755); err != nil {
			return err
		}
	}
	if err := b.compileClient(ctx); err != nil {
		return fmt.Errorf("build the client of %s (to leave out the events, pass -rows all): %w", b.name, err)
	}
	return nil
}

// compileClient links this tree's load generator with the build's own client library and dependencies.
func (b build) compileClient(ctx context.Context) error {
	source, err := b.findSource(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "building the client of", b.name)
	mod, overlay := b.tool("go.mod"), b.tool("overlay.json")
	if err := writeOverlay(overlay, source); err != nil {
		return err
	}
	return runAll(ctx,
		[]string{"cp", filepath.Join(source, "go.mod"), filepath.Join(source, "go.sum"), b.work},
		[]string{"go", "mod", "edit", "-module", "zeph/bench", "-require", "zeph@v0.0.0",
			"-replace", "zeph=" + source, mod},
		[]string{"go", "build", "-C", "bench", "-modfile", mod, "-overlay", overlay, "-buildvcs=false",
			"-o", b.tool("client"), "./release/client"})
}

// loadGenerator lists the internal packages that the client imports. They import only the standard library and each
// other, so they compile in any release's module.
var loadGenerator = []string{"internal/lab/loadgen", "internal/lab/stats"}

// writeOverlay writes a file for go build -overlay that puts this tree's load generator into the module in source,
// which may have it in another directory or in another version.
func writeOverlay(file, source string) error {
	source, err := filepath.Abs(source)
	if err != nil {
		return err
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	replace := make(map[string]string)
	for _, dir := range loadGenerator {
		theirs, _ := filepath.Glob(filepath.Join(source, dir, "*.go"))
		for _, name := range theirs {
			replace[name] = "" // hides the file
		}
		ours, _ := filepath.Glob(filepath.Join(here, dir, "*.go"))
		for _, name := range ours {
			replace[filepath.Join(source, dir, filepath.Base(name))] = name
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

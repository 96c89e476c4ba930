package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const releasesFile = "scripts/release/releases.txt"

// binariesOf returns the name and the binaries of what -against selects. It builds a release below work.
func binariesOf(ctx context.Context, against, work string) (name, dir string, err error) {
	if strings.ContainsRune(against, filepath.Separator) {
		return against, against, nil
	}
	list, err := os.ReadFile(releasesFile)
	if err != nil {
		return "", "", fmt.Errorf("%w; run this in the root of the checkout", err)
	}
	var commit string
	for line := range strings.Lines(string(list)) {
		version, hash, _ := strings.Cut(strings.TrimSpace(line), " ")
		if against == "" || against == version {
			name, commit = version, hash
		}
	}
	if commit == "" {
		return "", "", fmt.Errorf("%s does not list the version %q", releasesFile, against)
	}
	fmt.Fprintln(os.Stderr, "building release", name)
	archive, source := filepath.Join(work, "source.tar"), filepath.Join(work, "source")
	for _, command := range [][]string{
		{"git", "archive", "--prefix", "source/", "-o", archive, commit},
		{"tar", "-C", work, "-xf", archive},
		{"make", "-C", source, "build"},
	} {
		if _, err := output(ctx, command[0], command[1:]...); err != nil {
			return "", "", err
		}
	}
	return name, filepath.Join(source, "bin"), nil
}

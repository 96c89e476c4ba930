package main

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// excuses lists the probes that a search need not hit, each with the reason.
var excuses = map[string]string{
	"pg backfill ends with the wrong number of objects": "no fault hides objects from listings; h265_backfill_counts does",
	"pg finds a log that does not overlap with its own": "the simulated operator never gives up acknowledged writes " +
		"on a disk that then returns; h200_disjoint_logs does",
	"pg finishes moving an object after a crash": "a move takes two transactions only with over 8,000 omap entries, " +
		"and no run writes so many; h127_move_interrupted does",
	"pg scrub finds a wrong shard with valid checksums": "no fault forges checksums; h80_wrong_shard does",
}

// probeCall matches a call that counts a probe with a fixed name.
var probeCall = regexp.MustCompile(`\.(?:[sS]ometimes|countRareState)\("([^"]+)"\)`)

// findProbes returns the names of the probes in the source tree, in order. A run reports only those that it has hit, so
// only the source can tell which others there are.
func findProbes(source fs.FS) ([]string, error) {
	var probes []string
	err := fs.WalkDir(source, "internal", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Name() == "testdata" || entry.Name() == "node_modules" {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(source, name)
		for _, call := range probeCall.FindAllSubmatch(text, -1) {
			probes = append(probes, string(call[1]))
		}
		return err
	})
	slices.Sort(probes)
	return slices.Compact(probes), err
}

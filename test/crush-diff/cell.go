package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// The axes of the coverage table, which counts the mappings compared for each combination.
var (
	kinds    = []string{"uniform", "list", "tree", "straw", "straw2", "mixed"}
	profiles = []string{"argonaut", "bobtail", "firefly", "hammer", "jewel", "custom"}
	features = []string{"plain", "classes", "reweight", "weight-sets", "upmap", "affinity"}
	shapes   = []string{"choose firstn", "chooseleaf firstn", "choose indep", "chooseleaf indep", "multi-step"}
)

// The CRUSH rule shapes, as indexes into the shapes slice.
const (
	chooseFirstn = iota
	chooseleafFirstn
	chooseIndep
	chooseleafIndep
	multiStep
	numShapes
)

// corner is one combination of test parameters: bucket algorithm, tunables profile and feature. It determines the kind
// of map that a trial generates.
type corner struct {
	kind, profile, feature string
}

// corners returns all combinations that Ceph supports. Uniform buckets cannot be combined with device classes, because
// they have no shadow buckets.
func corners() []corner {
	var all []corner
	for _, k := range kinds {
		for _, p := range profiles {
			for _, f := range features {
				if c := (corner{k, p, f}); c.possible() {
					all = append(all, c)
				}
			}
		}
	}
	return all
}

func (c corner) possible() bool { return c.kind != "uniform" || c.feature != "classes" }

// pgs reports whether the feature involves osdmaps and PGs rather than CRUSH alone.
func (c corner) pgs() bool { return c.feature == "upmap" || c.feature == "affinity" }

// trialID identifies a trial, and thus the random map that is generated for it.
type trialID struct {
	corner
	number int
}

func (t trialID) String() string {
	return fmt.Sprintf("%s/%s/%s/%d", t.kind, t.profile, t.feature, t.number)
}

func parseTrial(s string) (trialID, error) {
	p := strings.Split(s, "/")
	if len(p) == 4 {
		c := corner{p[0], p[1], p[2]}
		if n, err := strconv.Atoi(p[3]); err == nil && slices.Contains(corners(), c) {
			return trialID{c, n}, nil
		}
	}
	return trialID{}, fmt.Errorf("trial %q: expected kind/profile/feature/number: one of %s; of %s; of %s; a number",
		s, strings.Join(kinds, ", "), strings.Join(profiles, ", "), strings.Join(features, ", "))
}

// counts holds the number of mappings compared for each rule shape.
type counts [numShapes]int

func (c *counts) add(o counts) {
	for i, n := range o {
		c[i] += n
	}
}

package main

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// identify reads the release's version, revision and time from git.
func (r *release) identify() error {
	last, err := command(r.ctx, nil, "git", "log", "-1", "--format=%H %ct")
	if err != nil {
		return fmt.Errorf("the version of a release comes from git, so run this in a clone: %w", err)
	}
	revision, seconds, _ := strings.Cut(strings.TrimSpace(string(last)), " ")
	at, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return fmt.Errorf("git log: %w", err)
	}
	r.revision, r.at = revision, time.Unix(at, 0).UTC()
	tag, err := command(r.ctx, nil, "git", "describe", "--tags", "--match", "v[0-9]*")
	if r.ctx.Err() != nil {
		return errors.New("interrupted")
	}
	if err != nil { // there is no tag
		tag = nil
	}
	r.version = versionOf(strings.TrimSpace(string(tag)), revision, r.at)
	changed, err := command(r.ctx, nil, "git", "status", "--porcelain")
	if len(changed) > 0 {
		r.version += "+dirty" // the same suffix that Go uses
	}
	return err
}

// later matches the suffix that git describe appends for a commit after a tag: the number of commits since the tag, and
// the revision.
var later = regexp.MustCompile(`-(\d+)-(g[0-9a-f]+)$`)

// versionOf converts the output of git describe to a version: 1.2.0 for a tagged commit, or 1.2.0+3.g88fa0ca for the
// third commit after that tag. Without a tag, the version is built from the commit time and revision, like a Go
// pseudo-version.
func versionOf(described, revision string, at time.Time) string {
	if described == "" {
		return "0.0.0-" + at.Format("20060102150405") + "-" + revision[:12]
	}
	return later.ReplaceAllString(strings.TrimPrefix(described, "v"), "+$1.$2")
}

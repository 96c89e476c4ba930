package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"zeph/internal/run/daemon"
)

// identify reads the release's revision and time from git. The version is the commit's tag, or else the source's.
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
	tag, err := command(r.ctx, nil, "git", "describe", "--tags", "--exact-match", "--match", "v[0-9]*")
	if r.ctx.Err() != nil {
		return errors.New("interrupted")
	}
	r.version = untagged(sourceVersion(), revision, r.at)
	if err == nil {
		r.version = strings.TrimPrefix(strings.TrimSpace(string(tag)), "v")
	}
	changed, err := command(r.ctx, nil, "git", "status", "--porcelain")
	switch {
	case len(changed) == 0:
	case strings.Contains(r.version, "+"): // a semantic version has at most one plus sign
		r.version += ".dirty"
	default:
		r.version += "+dirty"
	}
	return err
}

// sourceVersion returns the version that the source tree declares.
func sourceVersion() string {
	version, _, _ := strings.Cut(daemon.Version(), "+")
	return version
}

// untagged returns the version of a commit without a tag. The time makes a later commit's package an upgrade.
func untagged(version, revision string, at time.Time) string {
	return version + "+" + at.Format("20060102150405") + "." + revision[:12]
}

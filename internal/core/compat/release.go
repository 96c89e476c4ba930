package compat

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"zeph/pkg/wire"
)

// ErrTooOld means that a peer runs a release that this one does not work with (protocol 20.6).
var ErrTooOld = errors.New("older than 0.12")

// Releases up to 0.12 send no protocol number, so only their software text tells them apart. It has the form
// "zeph-osd 0.11.0+6f209f9ccd1e, go1.26, linux/amd64". The builder of an image can replace the version, but the commit
// then still follows it. python/zeph/_release.py has the same patterns.
var (
	ownSoftware = regexp.MustCompile(`^zeph(?:-mon|-osd|-s3|-kube)? ([^, ]+)`)
	oldCommit   = regexp.MustCompile(`4f25ed08|0ec64774|01b2745c|147cb23b|7682e7e9|ac1ab884|604f3f42|def6bc13|58029c82|` +
		`425c09e9|6f209f9c`)
	// Releases up to 0.5 have no version of their own, and send Go's or a placeholder.
	oldVersion = regexp.MustCompile(`^(v0\.0\.0-.*|(v?0\.([1-9]|1[01])\.0(-dev)?|\(devel\)|unknown|latest)(\+.*)?)$`)
)

const commitOf012 = "0b7d578f"

// CheckRelease returns an error that wraps ErrTooOld if what a peer has announced shows that it is too old. It accepts
// a peer that it cannot identify, such as a user's own program, or an image with a version of its builder's choice.
func CheckRelease(peer wire.Entity, protocol uint32, software string) error {
	if protocol != 0 {
		return nil
	}
	m := ownSoftware.FindStringSubmatch(software)
	if m == nil || strings.Contains(m[1], commitOf012) {
		return nil
	}
	if !oldCommit.MatchString(m[1]) && !oldVersion.MatchString(m[1]) {
		return nil
	}
	advice := "upgrade all daemons to 0.12 first, or stop them all, gateways included, and start them with the new release"
	if peer.Kind() == wire.Client {
		advice = "upgrade it; with Compose, list its profile in COMPOSE_PROFILES and run docker compose up -d --build"
	}
	return fmt.Errorf("%v runs %s, which is %w and cannot work with 0.13 or later: %s",
		peer, printable(m[0]), ErrTooOld, advice)
}

// Rejection returns the reply to a request from a peer that CheckRelease has rejected. Every release treats its code as
// permanent.
func Rejection(tooOld error) *wire.Error { return wire.Denied.Errorf("%v", tooOld) }

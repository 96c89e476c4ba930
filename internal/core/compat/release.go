package compat

import (
	"errors"
	"fmt"
	"regexp"

	"zeph/pkg/wire"
)

// ErrTooOld means that a peer runs a release that this one does not work with (protocol 20.6).
var ErrTooOld = errors.New("older than 0.13")

// ownSoftware matches the software text of Zeph's own binaries, such as "zeph-osd 0.12.0, go1.26, linux/amd64".
// python/zeph/_release.py has the same pattern.
var ownSoftware = regexp.MustCompile(`^zeph(?:-mon|-osd|-s3|-kube)? [^, ]+`)

// CheckRelease returns an error that wraps ErrTooOld if a peer is one of Zeph's own binaries and has sent no protocol
// number, as releases up to 0.12 do. Users' own programs need not send one.
func CheckRelease(peer wire.Entity, protocol uint32, software string) error {
	if protocol != 0 {
		return nil
	}
	own := ownSoftware.FindString(software)
	if own == "" {
		return nil
	}
	advice := "upgrade all daemons to 0.13 first, or stop them all, gateways included, and start them with the new release"
	if peer.Kind() == wire.Client {
		advice = "upgrade it; with Compose, list its profile in COMPOSE_PROFILES and run docker compose up -d --build"
	}
	return fmt.Errorf("%v runs %s, which is %w and cannot work with 0.14 or later: %s",
		peer, printable(own), ErrTooOld, advice)
}

// Rejection returns the reply to a request from a peer that CheckRelease has rejected. Every release treats its code as
// permanent.
func Rejection(tooOld error) *wire.Error { return wire.Denied.Errorf("%v", tooOld) }

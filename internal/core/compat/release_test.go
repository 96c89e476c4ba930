package compat

import (
	"errors"
	"os"
	"strings"
	"testing"

	"zeph/pkg/wire"
)

func isTooOld(t *testing.T, protocol uint32, software string) bool {
	t.Helper()
	peer, err := wire.ParseEntity("osd.1")
	if err != nil {
		t.Fatal(err)
	}
	return errors.Is(CheckRelease(peer, protocol, software), ErrTooOld)
}

func TestCheckRelease(t *testing.T) {
	for software, want := range map[string]bool{
		"zeph-osd 0.11.0+6f209f9ccd1e, go1.26.8, linux/amd64": true,
		"zeph-s3 0.6.0-dev, go1.26.8, linux/amd64":            true,
		"zeph 0.10.0": true,
		"zeph-mon (devel), go1.26.8, linux/amd64":     true,
		"zeph-mon latest, go1.26.8, linux/amd64":      true,
		"zeph-osd v0.0.0-20261230010628-123456789abc": true,
		"zeph-osd 0.12.0, go1.26.8, linux/amd64":      false,
		"zeph-osd 0.12.0+src1a2b3c4d":                 false,
		"zeph-osd 0.3.0+0b7d578f35a1.src1a2b3c4d":     false, // an image of 0.12 with its builder's version
		"zeph-osd v2+src1a2b3c4d":                     false,
		"zeph-osd 0.110.0":                            false,
		"zeph-python":                                 false,
		"notes 0.1.0":                                 false,
		"":                                            false,
	} {
		if got := isTooOld(t, 0, software); got != want {
			t.Errorf("%q is too old: %t", software, got)
		}
		if isTooOld(t, wire.Protocol, software) {
			t.Errorf("%q outweighs the protocol number", software)
		}
	}
}

// TestCommitsOfReleases checks that the commit identifies a release whose version was replaced.
func TestCommitsOfReleases(t *testing.T) {
	list, err := os.ReadFile("../../../scripts/release/releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	const old = 11 // releases before 0.12
	for i, line := range strings.Split(strings.TrimSpace(string(list)), "\n") {
		_, commit, _ := strings.Cut(line, " ")
		if got := isTooOld(t, 0, "zeph-osd v2+"+commit[:12]+".src1a2b3c4d"); got != (i < old) {
			t.Errorf("%s is too old: %t", line, got)
		}
	}
}

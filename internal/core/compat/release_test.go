package compat

import (
	"errors"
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
		"zeph-osd 0.12.0+0b7d578f35a1, go1.26.8, linux/amd64": true,
		"zeph-s3 0.6.0-dev, go1.26.8, linux/amd64":            true,
		"zeph 0.12.0": true,
		"zeph-mon (devel), go1.26.8, linux/amd64": true,
		"zeph-osd v2+src1a2b3c4d":                 true, // an image with its builder's version
		"zeph-python":                             false,
		"zephtest":                                false,
		"notes 0.1.0":                             false,
		"":                                        false,
	} {
		if got := isTooOld(t, 0, software); got != want {
			t.Errorf("%q is too old: %t", software, got)
		}
		if isTooOld(t, wire.Protocol, software) {
			t.Errorf("%q outweighs the protocol number", software)
		}
	}
}

package lab

import (
	"os"
	"testing"
)

func TestDeletedBinaryIsReplaced(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := Binaries{Mon: "/bin/sh", OSD: t.TempDir() + "/deleted"}
	if got := bin.of(OSD); got != bin.OSD {
		t.Errorf("an executable without daemons runs %s", got)
	}
	HasDaemons = true
	defer func() { HasDaemons = false }()
	if mon, osd := bin.of(Mon), bin.of(OSD); mon != bin.Mon || osd != self {
		t.Errorf("got %s and %s, want %s and %s", mon, osd, bin.Mon, self)
	}
}

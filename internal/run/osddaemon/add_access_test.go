package osddaemon

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestUnitAccess(t *testing.T) {
	t.Parallel()
	dir, owner := t.TempDir(), os.Getuid()
	if owner == 0 {
		owner = 4321
	}
	if err := os.Chown(dir, owner, -1); err != nil {
		t.Skipf("needs a directory that does not belong to root: %v", err)
	}
	if err := os.Chmod(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	other := account{uid: fmt.Sprint(owner + 1)}
	for i, c := range []struct {
		err  error
		want string
	}{
		{checkVisible("/home/disk"), "mount --bind /home/disk /srv/disk"},
		{checkVisible("/homes/disk"), "<nil>"},
		{other.checkParents(dir + "/disk"), "chmod o+x "},
		{other.checkParents(dir + "/missing/disk"), "mkdir -p "},
		{other.checkParents("/usr/disk"), "<nil>"},
		{other.checkOwners(dir), "chown -hR zeph:zeph "},
		{other.checkOwners(dir + "/new"), "<nil>"},
		{account{uid: fmt.Sprint(owner)}.checkOwners(dir), "<nil>"},
	} {
		if !strings.Contains(fmt.Sprint(c.err), c.want) {
			t.Errorf("case %d: got %v, want %s", i, c.err, c.want)
		}
	}
}

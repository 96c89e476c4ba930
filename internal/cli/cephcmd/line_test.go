package cephcmd

import (
	"os"
	"testing"

	_ "zeph/internal/test/testenv"
)

// TestAbsentDefaults checks that CEPH_CONF and CEPH_KEYRING are ignored if they point to Ceph's default paths and those
// files do not exist.
func TestAbsentDefaults(t *testing.T) {
	env := map[string]string{"CEPH_CONF": "/etc/ceph/ceph.conf", "CEPH_KEYRING": "/etc/ceph/ceph.client.admin.keyring"}
	l, err := parseCeph([]string{"status"}, false)
	if err == nil {
		err = l.inherit(func(name string) string { return env[name] }, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"CONF", "KEYRING"} {
		if _, err := os.Lstat(env["CEPH_"+name]); (l.given[name] == nil) != os.IsNotExist(err) {
			t.Errorf("CEPH_%s selects %q; lstat: %v", name, l.given[name], err)
		}
	}
}

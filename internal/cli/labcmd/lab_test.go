//go:build !windows

package labcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/app"
)

// TestLabOfTheClusterFile checks that lab commands operate on the same cluster as other commands, by selecting the lab
// that owns the cluster file in use.
func TestLabOfTheClusterFile(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // use an empty registry, so that no lab appears to be running
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("ZEPH_CLUSTER", "")
	directory := func(files ...string) string {
		dir, err := filepath.EvalSymlinks(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if err := os.WriteFile(filepath.Join(dir, f), []byte("{}\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	one, two, none := directory("lab.json", "zeph.yaml"), directory("lab.json", "zeph.yaml"), directory("zeph.yaml")
	for _, tt := range []struct{ dir, flag, env, here, want string }{
		{here: one, want: one},
		{env: one, here: two, want: one},
		{flag: two, env: one, want: two},
		{dir: one, flag: two, want: one},
		{flag: none, env: one, want: "not the cluster file of a lab"},
		{env: none, want: "no lab is running"},
		{here: none, want: "no lab is running"},
		{want: "no lab is running"},
	} {
		file := func(dir string) string {
			if dir == "" {
				return ""
			}
			return filepath.Join(dir, "zeph.yaml")
		}
		t.Setenv("ZEPH_CLUSTER", file(tt.env))
		if tt.here == "" {
			tt.here = t.TempDir()
		}
		t.Chdir(tt.here)
		f := &labFlags{app: &app.App{Cluster: file(tt.flag)}, dir: tt.dir}
		l, err := f.open()
		got := ""
		if err == nil {
			got = l.Dir()
		} else {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

package lab

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/run/runninglab"
)

// setAll sets environment variables. An empty value removes a variable.
func setAll(t *testing.T, env map[string]string) {
	for name, value := range env {
		t.Setenv(name, value)
		if value == "" {
			os.Unsetenv(name)
		}
	}
}

// A lab started in a login session can be found from a process without the session's environment variables, such as a
// cron job, and vice versa.
func TestFoundFromCron(t *testing.T) {
	home := t.TempDir()
	session := map[string]string{"HOME": home, "XDG_STATE_HOME": "", "XDG_RUNTIME_DIR": t.TempDir()}
	cron := map[string]string{"HOME": home, "XDG_STATE_HOME": "", "XDG_RUNTIME_DIR": ""}
	f := &fakeMons{}
	for _, envs := range [][2]map[string]string{{session, cron}, {cron, session}} {
		setAll(t, envs[0])
		opts := f.options(t, t.TempDir())
		opts.Mons, opts.OSDs = 1, 1
		l := up(t, f, opts)
		setAll(t, envs[1])
		labs, err := RunningLabs()
		found := 0
		for _, other := range labs { // the list may include other labs of the user running the test
			if other.Dir() == l.Dir() {
				found++
			}
		}
		if err != nil || found != 1 {
			t.Errorf("started with %v, seen with %v: found %d times, %v", envs[0], envs[1], found, err)
		}
		setAll(t, envs[0])
		if err := errors.Join(l.Down(t.Context()), l.Remove()); err != nil {
			t.Error(err)
		}
		for _, env := range envs {
			setAll(t, env)
			for _, reg := range runninglab.Registries() {
				if _, err := os.Stat(filepath.Join(reg, runninglab.FolderHash(l.Dir()))); err == nil {
					t.Errorf("it is still registered in %s", reg)
				}
			}
		}
	}
}

// The default paths can be determined even if HOME is unset, as it is for programs started by systemd.
func TestWithoutHome(t *testing.T) {
	setAll(t, map[string]string{"HOME": "", "XDG_STATE_HOME": "", "XDG_RUNTIME_DIR": t.TempDir()})
	dir, err := DefaultDir()
	if account, unknown := user.Current(); unknown != nil || account.HomeDir == "" { // as with docker run --user
		if err == nil || !strings.Contains(err.Error(), "set HOME or XDG_STATE_HOME") {
			t.Errorf("default directory of a user without an account: %q, %v", dir, err)
		}
	} else if err != nil || !filepath.IsAbs(dir) {
		t.Errorf("default directory %q, %v", dir, err)
	}
	if _, err := RunningLabs(); err != nil {
		t.Error(err)
	}
}

// A lab runs even if no registry is writable.
func TestWithoutRegistry(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	setAll(t, map[string]string{"HOME": file, "XDG_STATE_HOME": file, "XDG_RUNTIME_DIR": file})
	f := &fakeMons{}
	opts := f.options(t, t.TempDir())
	opts.Mons, opts.OSDs = 1, 1
	l := up(t, f, opts)
	if labs, err := RunningLabs(); err != nil || len(labs) > 0 {
		t.Errorf("found: %v, %v", labs, err)
	}
	if err := l.Down(t.Context()); err != nil {
		t.Error(err)
	}
}

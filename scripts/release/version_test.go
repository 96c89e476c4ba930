package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

const root = "../.."

// TestVersionsAgree checks that the Python package and the Helm chart have the version of the Go binaries.
func TestVersionsAgree(t *testing.T) {
	t.Parallel()
	version := sourceVersion()
	python := strings.NewReplacer("-dev", ".dev0", "-", "").Replace(version) // as PEP 440 spells it
	for file, line := range map[string]string{
		"python/zeph/_version.py":     `__version__ = "` + python + `"`,
		"deploy/helm/zeph/Chart.yaml": "version: " + version,
	} {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil || !strings.Contains("\n"+string(text), "\n"+line+"\n") {
			t.Errorf("%s needs the line %s: %v", file, line, err)
		}
	}
	if !tagged.MatchString(version) {
		t.Errorf("%q is not a version such as 1.2.0 or 1.2.0-dev", version)
	}
}

func TestImageVersion(t *testing.T) {
	testenv.Program(t, "sha256sum", "coreutils")
	t.Parallel()
	for args, want := range map[string]string{
		"":               sourceVersion() + "+",
		"latest 88fa0ca": sourceVersion() + "+88fa0ca\n",
		"1.2.0 88fa0ca":  "1.2.0+88fa0ca\n",
	} {
		cmd := exec.Command("sh", append([]string{"scripts/image-version.sh"}, strings.Fields(args)...)...)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("%q: %v: got %q, want %q", args, err, out, want)
		}
	}
}

// TestDebianOrder checks that apt sees each later build as an upgrade, whatever its commit's hash.
func TestDebianOrder(t *testing.T) {
	testenv.Program(t, "dpkg", "dpkg")
	t.Parallel()
	versions := []string{
		"0.0.0-20261230010628-7682e7e9df77", // release 0.5, built without its tag
		"0.5.0",
		untagged("0.6.0-dev", "ffffffffffffffff", released),
		untagged("0.6.0-dev", "0000000000000000", released.Add(time.Second)),
		"0.6.0-rc1",
		"0.6.0",
		untagged("0.6.0", "88fa0ca1b2c3d4e5", released),
		untagged("0.7.0-dev", "88fa0ca1b2c3d4e5", released),
	}
	for i, later := range versions[1:] {
		earlier, later := debianVersion(versions[i]), debianVersion(later)
		if out, err := exec.Command("dpkg", "--compare-versions", earlier, "lt", later).CombinedOutput(); err != nil {
			t.Errorf("%s is not older than %s: %v: %s", earlier, later, err, out)
		}
	}
}

// scratchClone changes into a new repository, and returns a function that runs git there.
func scratchClone(t *testing.T) (git func(args ...string) string) {
	testenv.Program(t, "git", "git")
	t.Chdir(t.TempDir())
	for _, name := range []string{"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"} { // set if a git hook runs the tests
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_COMMITTER_DATE", released.Format(time.RFC3339))
	git = func(args ...string) string {
		t.Helper()
		args = append([]string{"-c", "user.name=Zeph", "-c", "user.email=zeph@localhost"}, args...)
		out, err := command(t.Context(), nil, "git", args...)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(out))
	}
	git("init", "--quiet")
	return git
}

// commit adds an empty commit, and returns its hash.
func commit(git func(...string) string) string {
	git("commit", "--quiet", "--allow-empty", "-m", "next")
	return git("rev-parse", "HEAD")
}

// TestIdentify checks that only a version tag on the commit itself replaces the version in the source.
func TestIdentify(t *testing.T) {
	git := scratchClone(t)
	want := func(version string) {
		t.Helper()
		r := &release{ctx: t.Context()}
		if err := r.identify(); err != nil || r.version != version {
			t.Errorf("got %s, %v, want %s", r.version, err, version)
		}
	}
	commit(git)
	git("tag", "v1.2.0")
	want("1.2.0")
	later := sourceVersion() + "+20260102030405." + commit(git)[:12]
	git("tag", "verified")
	want(later)
	if err := os.WriteFile("new", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	want(later + ".dirty")
	git("tag", "v1.3.0-rc1")
	want("1.3.0-rc1+dirty")
}

// TestTags checks that tags.sh creates what is missing, and reports what it must not or cannot change.
func TestTags(t *testing.T) {
	script, err := os.ReadFile("tags.sh")
	if err != nil {
		t.Fatal(err)
	}
	git := scratchClone(t)
	first, second := commit(git), commit(git)
	run := func(releases ...string) (string, error) {
		list := strings.Join(releases, "\n") + "\n"
		for name, text := range map[string]string{"tags.sh": string(script), "releases.txt": list} {
			if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		out, err := exec.Command("sh", "tags.sh").CombinedOutput()
		return string(out), err
	}
	git("tag", "-m", "annotated", "v0.1.0", first)
	for _, want := range []string{"created", "exists"} {
		out, err := run("0.1.0 "+first, "0.2.0 "+second)
		if err != nil || out != "v0.1.0 "+first+" exists\nv0.2.0 "+second+" "+want+"\n" {
			t.Errorf("%v: %s", err, out)
		}
	}
	for release, advice := range map[string]string{
		"0.2.0 " + first:                   "git tag -d v0.2.0",
		"0.3.0 " + strings.Repeat("1", 40): "git fetch --unshallow",
	} {
		if out, err := run(release, "0.4.0 "+first); err == nil || !strings.Contains(out, advice) {
			t.Errorf("%s: %v: %s", release, err, out)
		}
	}
	if got := git("tag"); got != "v0.1.0\nv0.2.0\nv0.4.0" || git("rev-parse", "v0.2.0") != second {
		t.Errorf("a tag was moved, or the wrong ones exist:\n%s", got)
	}
}

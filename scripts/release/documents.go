package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli"
	"zeph/internal/run/mondaemon"
	"zeph/internal/run/osddaemon"
)

// manual describes the man page of a command.
type manual struct {
	command *cobra.Command
	section int
	files   []string // list of path, description, path, description and so on
}

func manuals() []manual {
	keys := []string{"/etc/zeph/zeph.yaml", "the cluster file of installed daemons: fsid and monitors", "/etc/default/zeph", "settings of all daemons of this machine, as environment variables"}
	return []manual{
		{cli.Command(), 1, []string{"zeph.yaml", "the cluster file, with the addresses of the monitors", "zeph.client.admin.keyring", "the key of client.admin, beside the cluster file"}},
		{mondaemon.Command(), 8, append(keys, "/var/lib/zeph/mon.NAME", "data of a monitor")},
		{osddaemon.Command(), 8, append(keys, "/var/lib/zeph/osd.ID", "data of an OSD")},
	}
}

// documents returns the files that are the same on all platforms: license notices, systemd units, man pages and shell
// completions.
func (r *release) documents(modules []debug.Module) ([]file, error) {
	notices, err := r.notices(modules)
	if err != nil {
		return nil, err
	}
	all := []file{{name: "LICENSES-OF-MODULES", mode: 0o644, text: notices}}
	for name, from := range map[string]string{
		"systemd/zeph-mon@.service": "deploy/systemd/zeph-mon@.service", "systemd/zeph-osd@.service": "deploy/systemd/zeph-osd@.service",
		"systemd/zeph-s3.service": "deploy/systemd/zeph-s3.service", "systemd/zeph-backup.service": "deploy/systemd/zeph-backup.service",
		"systemd/zeph-backup.timer": "deploy/systemd/zeph-backup.timer",
	} {
		text, err := os.ReadFile(from)
		if err != nil {
			return nil, err
		}
		all = append(all, file{name: name, mode: 0o644, text: text})
	}
	for _, m := range manuals() {
		name := m.command.Name()
		page := manPage(m, r.version, r.at)
		all = append(all, file{name: fmt.Sprintf("man/man%d/%[2]s.%[1]d", m.section, name), mode: 0o644, text: page})
		var bash, zsh, fish bytes.Buffer
		if err := m.command.GenBashCompletionV2(&bash, true); err != nil {
			return nil, err
		}
		if err := m.command.GenZshCompletion(&zsh); err != nil {
			return nil, err
		}
		if err := m.command.GenFishCompletion(&fish, true); err != nil {
			return nil, err
		}
		all = append(all,
			file{name: "completions/bash/" + name, mode: 0o644, text: bash.Bytes()},
			file{name: "completions/zsh/_" + name, mode: 0o644, text: zsh.Bytes()},
			file{name: "completions/fish/" + name + ".fish", mode: 0o644, text: fish.Bytes()})
	}
	return all, nil
}

// noticeName matches files such as License and COPYING.txt, and those in a directory named licenses.
var noticeName = regexp.MustCompile(`(?i)^(licen[cs]e([^s].*)?|licen[cs]es/.*|copying.*|notice.*)$`)

// notices returns the license texts of all modules linked into the binaries. The licenses require that they be
// distributed with every copy of the binaries.
func (r *release) notices(modules []debug.Module) ([]byte, error) {
	var all bytes.Buffer
	for _, m := range modules {
		args := []string{"list", "-m", "-f", "{{.Dir}}", m.Path + "@" + m.Version}
		if m.Path == "std" {
			args = []string{"env", "GOROOT"}
		}
		out, err := command(r.ctx, nil, "go", args...)
		if err != nil {
			return nil, err
		}
		dir := strings.TrimSpace(string(out))
		top, _ := fs.Glob(os.DirFS(dir), "*") // fails only for an invalid pattern
		below, _ := fs.Glob(os.DirFS(dir), "*/*")
		files := slices.DeleteFunc(append(top, below...), func(name string) bool {
			return !noticeName.MatchString(name) || filepath.Ext(name) == ".go"
		})
		if len(files) == 0 {
			return nil, fmt.Errorf("module %s: no license in %s", m.Path, dir)
		}
		for _, name := range files {
			text, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&all, "==== %s %s: %s\n\n%s\n", m.Path, m.Version, name, text)
		}
	}
	return all.Bytes(), nil
}

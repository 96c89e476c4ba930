package main

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// debian returns a Debian package: an ar archive that contains the format version, the control files and the data
// files.
func debian(control []file, files []file, at time.Time) ([]byte, error) {
	var sums strings.Builder
	for _, f := range withDirs(files) {
		if f.link == "" && !strings.HasSuffix(f.name, "/") {
			fmt.Fprintf(&sums, "%x  %s\n", md5.Sum(f.text), f.name)
		}
	}
	control = append(control, file{name: "md5sums", mode: 0o644, text: []byte(sums.String())})
	about, err := tarball("./", control, at)
	if err != nil {
		return nil, err
	}
	data, err := tarball("./", files, at)
	if err != nil {
		return nil, err
	}
	var ar bytes.Buffer
	ar.WriteString("!<arch>\n")
	for _, part := range []file{{name: "debian-binary", text: []byte("2.0\n")}, {name: "control.tar.gz", text: about}, {name: "data.tar.gz", text: data}} {
		fmt.Fprintf(&ar, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", part.name, at.Unix(), 0, 0, 0o100644, len(part.text))
		ar.Write(part.text)
		if len(part.text)%2 == 1 {
			ar.WriteByte('\n')
		}
	}
	return ar.Bytes(), nil
}

// debianVersion returns a version in Debian's form, where a pre-release such as 1.2.0~rc1 is older than 1.2.0.
func debianVersion(version string) string { return strings.ReplaceAll(version, "-", "~") }

// installedSize returns the size of the files in KiB, for the package's control file.
func installedSize(files []file) int {
	size := 0
	for _, f := range files {
		size += (len(f.text) + 1023) / 1024
	}
	return size
}

// packDebian writes the Debian package for one platform.
func (r *release) packDebian(p *program) error {
	files := []file{
		{name: "usr/bin/zeph", mode: 0o755, text: p.text},
		{name: "usr/bin/zeph-mon", link: "zeph"},
		{name: "usr/bin/zeph-osd", link: "zeph"},
		{name: "usr/bin/zeph-s3", mode: 0o755, text: p.s3},
	}
	for _, f := range r.common {
		if f.name = debianPath(f.name); strings.HasSuffix(f.name, ".gz") {
			var err error
			if f.text, err = gzipped(f.text); err != nil {
				return err
			}
		}
		files = append(files, f)
	}
	for _, f := range r.pages { // not compressed, because a .gz suffix would break the links between the pages
		if f.name == "LICENSE" {
			f = file{name: f.name, link: "../../common-licenses/Apache-2.0"} // as Debian policy requires
		}
		f.name = "usr/share/doc/zeph/" + f.name
		files = append(files, f)
	}
	var control []file
	for name, to := range map[string]string{
		"default":     "etc/default/zeph",
		"needrestart": "etc/needrestart/conf.d/zeph.conf",
		"copyright":   "usr/share/doc/zeph/copyright",

		"control": "", "conffiles": "", "postinst": "", "prerm": "", "postrm": "",
	} {
		text, err := os.ReadFile(filepath.Join("deploy/debian", name))
		if err != nil {
			return err
		}
		if to != "" {
			files = append(files, file{name: to, mode: 0o644, text: text})
			continue
		}
		f := file{name: name, mode: 0o644, text: text}
		if strings.HasPrefix(string(text), "#!") {
			f.mode = 0o755
		}
		control = append(control, f)
	}
	for i := range control {
		if control[i].name == "control" {
			control[i].text = []byte(strings.NewReplacer("VERSION", debianVersion(r.version), "ARCHITECTURE", p.arch, "SIZE", fmt.Sprint(installedSize(files))).Replace(string(control[i].text)))
		}
	}
	text, err := debian(control, files, r.at)
	if err != nil {
		return err
	}
	return r.write(fmt.Sprintf("zeph_%s_%s.deb", debianVersion(r.version), p.arch), text)
}

// debianPath maps a file's path in the release archives to its location in a Debian package.
func debianPath(name string) string {
	dir, base := path.Split(name)
	switch {
	case dir == "systemd/":
		return "usr/lib/systemd/system/" + base
	case strings.HasPrefix(dir, "man/"):
		return "usr/share/" + name + ".gz"
	case dir == "completions/bash/":
		return "usr/share/bash-completion/completions/" + base
	case dir == "completions/zsh/":
		return "usr/share/zsh/vendor-completions/" + base
	case dir == "completions/fish/":
		return "usr/share/fish/vendor_completions.d/" + base
	}
	return "usr/share/doc/zeph/" + base + ".gz"
}

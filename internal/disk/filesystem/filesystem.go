// Package filesystem explains the errors that mean that a file system is missing a feature.
package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Feature is something that Zeph needs from a file system.
type Feature struct {
	name    string
	typical string          // file systems that do not have it
	errnos  []syscall.Errno // how they say so, other than with errors.ErrUnsupported
}

// The features that common file systems are missing.
var (
	HardLinks   = Feature{"hard links", "exFAT and FAT", []syscall.Errno{syscall.EPERM}}
	Permissions = Feature{"file permissions", "exFAT and FAT", []syscall.Errno{syscall.EPERM}}
	SharedMaps  = Feature{"shared memory maps (mmap)", "some FUSE mounts and VM shares", []syscall.Errno{syscall.ENODEV}}
	Locks       = Feature{"file locks (flock)", "some network shares", []syscall.Errno{syscall.ENOLCK}}
)

// Explain takes the result of using the feature on a file. If it means that the feature is missing, Explain adds that,
// and the name of the file system.
func (f Feature) Explain(file string, err error) error {
	errno, _ := errors.AsType[syscall.Errno](err)
	isMissing := slices.Contains(f.errnos, errno) || errors.Is(errno, errors.ErrUnsupported)
	if !isMissing {
		return err
	}
	// Wrap only the errno, because some callers reduce an error to the cause of its fs.PathError or os.LinkError.
	dir := filepath.Dir(file)
	return fmt.Errorf("the file system of %s%s does not support %s, as is usual for %s; "+
		"use a directory on ext4, XFS, btrfs or APFS (%w)", dir, describe(dir), f.name, f.typical, errno)
}

// describe returns the type and mount point of a directory's file system in parentheses, or "" if they are unknown.
func describe(dir string) string {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return ""
	}
	table, _ := os.ReadFile("/proc/self/mounts") // only Linux has it
	if kind, at := mountOf(string(table), dir); kind != "" {
		return fmt.Sprintf(" (%s, mounted at %s)", kind, at)
	}
	return ""
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// mountOf finds a directory in a table in the format of fstab(5). The longest mount point counts, and then the last.
func mountOf(table, dir string) (kind, at string) {
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		point := unescape.Replace(fields[1])
		if len(point) >= len(at) && strings.HasPrefix(dir+"/", strings.TrimSuffix(point, "/")+"/") {
			kind, at = fields[2], point
		}
	}
	return kind, at
}

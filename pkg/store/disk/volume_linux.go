package disk

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// volumeOf returns an ID for the file system holding file, or "" if the device number already identifies it. Btrfs,
// ZFS, NFS and overlays have no device of their own: their device numbers have major 0 and change with each mount. The
// ID from statfs is stable and differs between snapshots. NFS has no such ID, so the path on the server is used
// instead.
func volumeOf(file *os.File, device uint64) string {
	major, minor := device>>8&0xfff|device>>32&^0xfff, device&0xff|device>>12&^0xff&0xffffffff
	if major != 0 {
		return ""
	}
	var fs syscall.Statfs_t
	if err := syscall.Fstatfs(int(file.Fd()), &fs); err == nil && fs.Fsid != (syscall.Fsid{}) {
		return fmt.Sprintf("%08x%08x", uint32(fs.Fsid.X__val[0]), uint32(fs.Fsid.X__val[1]))
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return mountSource(string(mounts), fmt.Sprintf("%d:%d", major, minor))
}

// mountSource finds the mount source of a device in the text of mountinfo, whose lines look like this:
//
//	98 32 0:57 / /srv/osd.3 rw,relatime shared:5 - nfs4 files:/export/osd.3 rw,vers=4.2
func mountSource(mounts, device string) string {
	for line := range strings.Lines(mounts) {
		about, what, _ := strings.Cut(line, " - ")
		if fields, source := strings.Fields(about), strings.Fields(what); len(fields) > 3 && len(source) > 1 && fields[2] == device {
			return source[0] + ":" + source[1]
		}
	}
	return ""
}

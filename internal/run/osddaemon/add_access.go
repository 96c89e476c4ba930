package osddaemon

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/text/shell"
)

// systemUnitDir is where this host's systemd looks for drop-in files.
const systemUnitDir = "/etc/systemd/system"

// hiddenDirs are the directories that the unit's ProtectHome and PrivateTmp hide from the OSD.
var hiddenDirs = []string{"/home", "/root", "/run/user", "/tmp", "/var/tmp"}

// account is the user that the unit runs as.
type account struct {
	uid    string
	groups []string
}

// checkAccess returns an error if the unit could not use dir, which need not exist yet. It checks nothing unless the
// packaged unit is going to run on this host.
func (a *adder) checkAccess(dir string) error {
	u, err := user.Lookup("zeph")
	if err != nil || a.unitDir != systemUnitDir {
		return nil
	}
	groups, _ := u.GroupIds() // the primary group is enough if the others are unknown
	zeph := account{u.Uid, append(groups, u.Gid)}
	real := resolveExisting(dir)
	return cmp.Or(checkVisible(dir), checkVisible(real),
		zeph.checkParents(dir), zeph.checkParents(real), zeph.checkOwners(real))
}

// resolveExisting resolves the symbolic links in the part of an absolute path that exists.
func resolveExisting(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return filepath.Join(resolveExisting(filepath.Dir(path)), filepath.Base(path))
}

func checkVisible(dir string) error {
	for _, hidden := range hiddenDirs {
		if strings.HasPrefix(dir+"/", hidden+"/") {
			return fmt.Errorf("systemd hides %s from the OSD; mount the directory elsewhere, also in /etc/fstab, and "+
				"add that path: mkdir -p %[2]s && mkdir %[3]s && mount --bind %[2]s %[3]s && zeph-osd add %[3]s",
				hidden, shell.Quote(dir), shell.Quote("/srv/"+filepath.Base(dir)))
		}
	}
	return nil
}

// checkParents returns an error unless the account may pass through every directory above dir.
func (a account) checkParents(dir string) error {
	for dir != "/" {
		dir = filepath.Dir(dir)
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) { // creating the store would make it private to root
			return fmt.Errorf("%s does not exist; mount its disk, or create it: mkdir -p %s", dir, shell.Quote(dir))
		} else if err != nil {
			return err
		}
		stat := info.Sys().(*syscall.Stat_t)
		class, search := "o", fs.FileMode(0o001)
		if fmt.Sprint(stat.Uid) == a.uid {
			class, search = "u", 0o100
		} else if slices.Contains(a.groups, fmt.Sprint(stat.Gid)) {
			class, search = "g", 0o010
		}
		if info.Mode()&search == 0 {
			return fmt.Errorf("the OSD runs as the user zeph, who may not enter %s; to allow that: chmod %s+x %s",
				dir, class, shell.Quote(dir))
		}
	}
	return nil
}

// checkOwners returns an error if anything in dir belongs to another user. The unit takes over only root's files.
func (a account) checkOwners(dir string) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		} else if err != nil {
			return err
		}
		if uid := info.Sys().(*syscall.Stat_t).Uid; uid != 0 && fmt.Sprint(uid) != a.uid {
			return fmt.Errorf("the OSD runs as the user zeph, but %s belongs to uid %d; to hand it over: "+
				"chown -hR zeph:zeph %s", path, uid, shell.Quote(dir))
		}
		return nil
	})
}

package objectcmd

import (
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"unicode/utf8"
)

var onWindows = runtime.GOOS == "windows"

// errWindowsName marks an object's name that is a valid path on other systems, but not on Windows.
var errWindowsName = errors.New("on Windows, no file can have a name")

var (
	// A backslash would separate directories, and a colon would select a drive, or a hidden stream of another file.
	windowsSpecial = regexp.MustCompile(`[\x00-\x1f\\:*?"<>|]`)
	// Before Windows 11, these name a device in every directory, even with an extension.
	windowsDevice = regexp.MustCompile(`(?i)^(CON|CONIN\$|CONOUT\$|PRN|AUX|NUL|(?:COM|LPT)[1-9¹²³]) *(?:\.|$)`)
)

// checkWindowsPath returns an error if Windows would reject a path with slashes, or would take it for another one. It
// leaves the elements . and .. to the caller.
func checkWindowsPath(rel string) error {
	for name := range strings.SplitSeq(rel, "/") {
		switch {
		case name == "." || name == "..":
		case windowsSpecial.MatchString(name):
			return fmt.Errorf("%w with %#q", errWindowsName, windowsSpecial.FindString(name))
		case strings.TrimRight(name, ". ") != name:
			return fmt.Errorf("%w that ends in a dot or a space", errWindowsName)
		case windowsDevice.MatchString(name):
			return fmt.Errorf("%w that is reserved for the device %s", errWindowsName,
				strings.ToUpper(windowsDevice.FindStringSubmatch(name)[1]))
		case !utf8.ValidString(name):
			return fmt.Errorf("%w that is not Unicode", errWindowsName)
		}
	}
	return nil
}

// checkLocalPath returns an error if a path with slashes is valid on other systems, but not on this one.
func checkLocalPath(rel string) error {
	if onWindows {
		return checkWindowsPath(rel)
	}
	return nil
}

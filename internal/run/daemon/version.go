package daemon

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// sourceVersion is the version of this source tree. scripts/image-version.sh reads the next line.
const sourceVersion = "0.14.0-dev"

// release replaces the whole version if it is set. Packages and images set it through the linker.
var release string

// Version returns the version of this binary, followed by its commit if the build recorded one: 0.7.0-dev+114e31aa09c2.
func Version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return sourceVersion
	}
	return versionOf(info)
}

// versionOf returns the version of a build. It ignores the version that Go derives from a clone's tags, which would
// differ between clones of the same commit.
func versionOf(info *debug.BuildInfo) string {
	if info.Main.Sum != "" { // go install has downloaded this version of the module
		return strings.TrimPrefix(info.Main.Version, "v")
	}
	commit, dirty := "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	if commit == "" {
		return sourceVersion
	}
	return fmt.Sprintf("%s+%.12s%s", sourceVersion, commit, dirty)
}

// Software returns a binary's name and version, as sent to peers.
func Software(program string) string {
	return fmt.Sprintf("%s %s, %s, %s/%s", program, Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

package app

import (
	"bufio"
	"fmt"
	"runtime"
	"runtime/debug"

	"zeph/internal/run/daemon"
)

// Build identifies this binary.
type Build struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

// ThisBuild returns this binary's version and platform.
func ThisBuild() Build {
	return Build{Version: daemon.Version(), Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
}

func (b Build) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "zeph %s, %s, %s\n", b.Version, b.Go, b.Platform)
}

// Source returns the revision that this binary was built from.
func Source() string {
	revision, modified := "", ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch {
			case s.Key == "vcs.revision":
				revision = s.Value
			case s.Key == "vcs.modified" && s.Value == "true":
				modified = ", modified"
			}
		}
	}
	if revision == "" {
		return "unknown: not built from a git checkout"
	}
	return revision + modified
}

package mapinput

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/text/mapfile"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// maxMapFile limits how much is read from a map file. It is large enough for any map.
const maxMapFile = 1 << 28

// ReadCrush reads a CRUSH map in any format from a file, or from stdin for "-". It prints warnings to stderr.
func ReadCrush(a *app.App, path string) (*crush.Map, error) {
	src, err := ReadFile(a, path)
	if err != nil {
		return nil, err
	}
	return ParseCrush(a, path, src)
}

// ParseCrush parses a CRUSH map in any format that was read from path. It prints warnings to stderr.
func ParseCrush(a *app.App, path string, src []byte) (*crush.Map, error) {
	m, warnings, err := crush.Read(src)
	if err != nil {
		return nil, AdviseIfMixedUp(src, OSDMapKeys, CrushKeys, "this looks like an osdmap: use --osdmap for it", localfile.Error(path, err))
	}
	WarnAbout(a, path, warnings)
	return m, nil
}

// AdviseIfMixedUp adds advice to err if the JSON keys in src show that it holds an osdmap where a CRUSH map was
// expected, or vice versa.
func AdviseIfMixedUp(src []byte, other, wanted []string, advice string, err error) error {
	if holdsKeys(src, other...) && !holdsKeys(src, wanted...) {
		return cmdline.WithAdvice(err, "%s", advice)
	}
	return err
}

// holdsKeys reports whether src contains a JSON object that has all the given keys.
func holdsKeys(src []byte, keys ...string) bool {
	text, err := mapfile.Text(src)
	if err != nil {
		return false
	}
	_, found, _ := mapfile.Find(text, keys...)
	return found
}

// Top-level JSON keys that identify a document as an osdmap or as a CRUSH map.
var (
	OSDMapKeys = []string{"osds", "pools"}
	CrushKeys  = []string{"buckets", "rules"}
)

// ReadOSDMap reads an osdmap, as printed by "zeph osd dump -o json" or "ceph osd dump -f json", and its CRUSH map. If
// the two paths are the same, the file must contain both maps, as the output of "ceph report" does.
func ReadOSDMap(a *app.App, osdmapPath, crushPath string) (*osdmap.Map, error) {
	m, _, err := readOSDMap(a, osdmapPath, crushPath)
	return m, err
}

// readOSDMap is like ReadOSDMap, and also returns the content of the osdmap's file.
func readOSDMap(a *app.App, osdmapPath, crushPath string) (*osdmap.Map, []byte, error) {
	crushSrc, err := ReadFile(a, crushPath)
	if err != nil {
		return nil, nil, err
	}
	src := crushSrc
	if osdmapPath != crushPath {
		if src, err = ReadFile(a, osdmapPath); err != nil {
			return nil, nil, err
		}
	} else if !holdsKeys(src, OSDMapKeys...) || !holdsKeys(src, CrushKeys...) {
		if _, err := mapfile.Text(src); err != nil { // such as a compressed report, which may well have both
			return nil, nil, localfile.Error(osdmapPath, err)
		}
		return nil, nil, errNotBoth
	}
	crushMap, err := ParseCrush(a, crushPath, crushSrc)
	if err != nil {
		return nil, nil, err
	}
	m, warnings, err := osdmap.ParseDump(src, crushMap)
	if err != nil {
		return nil, nil, AdviseIfMixedUp(src, CrushKeys, OSDMapKeys, "this looks like a CRUSH map: use --crush for it", localfile.Error(osdmapPath, err))
	}
	WarnAbout(a, osdmapPath, warnings)
	return m, src, nil
}

// errNotBoth is returned when one file was given for both maps but contains only one.
var errNotBoth = errors.New("expected both an osdmap and a CRUSH map, as in the output of \"ceph report\"")

// ReadFile reads a file, or stdin for "-". It rejects input that is empty or larger than any map.
func ReadFile(a *app.App, path string) ([]byte, error) {
	in := a.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, localfile.Error(path, localfile.Cause(err))
		}
		defer f.Close()
		in = f
	}
	src, err := io.ReadAll(io.LimitReader(in, maxMapFile+1))
	if err != nil {
		return nil, localfile.Error(path, localfile.Cause(err))
	}
	if len(bytes.TrimSpace(src)) == 0 {
		return nil, localfile.Error(path, errors.New("empty input"))
	}
	if len(src) > maxMapFile {
		return nil, localfile.Error(path, fmt.Errorf("larger than %d MiB", maxMapFile>>20))
	}
	return src, nil
}

// WarnAbout prints warnings about a file to stderr.
func WarnAbout(a *app.App, path string, warnings []string) {
	for _, w := range warnings {
		a.Warn("%s: %s", localfile.DisplayName(path), w)
	}
}

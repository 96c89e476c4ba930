package daemon

import (
	"runtime/debug"
	"testing"
)

func TestVersionOf(t *testing.T) {
	t.Parallel()
	clone := func(modified string) debug.BuildInfo {
		return debug.BuildInfo{
			Main: debug.Module{Version: "v0.5.1-0.20260102030405-88fa0ca1b2c3"}, // Go's guess from an earlier tag
			Settings: []debug.BuildSetting{
				{Key: "vcs.revision", Value: "88fa0ca1b2c3d4e5"}, {Key: "vcs.modified", Value: modified},
			},
		}
	}
	for name, c := range map[string]struct {
		info debug.BuildInfo
		want string
	}{
		"without git":       {debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, sourceVersion},
		"clean clone":       {clone("false"), sourceVersion + "+88fa0ca1b2c3"},
		"edited clone":      {clone("true"), sourceVersion + "+88fa0ca1b2c3.dirty"},
		"downloaded module": {debug.BuildInfo{Main: debug.Module{Version: "v1.2.0", Sum: "h1:x"}}, "1.2.0"},
	} {
		if got := versionOf(&c.info); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

package cli

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"zeph/internal/learn"
)

// TestLearnReplay replays an OSD that is written in neither starter's language, and that never replies.
func TestLearnReplay(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(want int, args ...string) string {
		t.Helper()
		stdout, stderr, code := zephWith(nil, append([]string{"learn"}, args...)...)
		if code != want {
			t.Fatalf("zeph learn %v: exit code %d, want %d\n%s%s", args, code, want, stdout, stderr)
		}
		return stdout
	}
	run(2, "start", "9", "--language", "cobol")
	run(0, "start", "9", "--language", "go")
	for name, text := range map[string]string{
		"lab9/osd.yaml": "lab: 9\nrun: sh osd.sh\n",
		"lab9/osd.sh":   `while read -r event; do echo thinking >&2; echo '{"effect":"done"}'; done`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	run(0, "pack", "lab9", "--group", "Ada")
	run(2, "replay", "lab9", "--seed", "1", "--steps", "one")
	if text := run(1, "replay", "lab9-ada.zip", "--seed", "1", "--steps", "none"); !strings.Contains(text, "prints: thinking") || !strings.Contains(text, "c1 got no reply") {
		t.Errorf("the replay lacks the debug output or the explanation:\n%s", text)
	}
	var replay learn.Replay
	if err := json.Unmarshal([]byte(run(1, "replay", "lab9", "--seed", "1", "--steps", "1,2", "-o", "json")), &replay); err != nil || len(replay.Events) == 0 || replay.Failed.Lab != 9 {
		t.Errorf("%v: %+v", err, replay)
	}
}

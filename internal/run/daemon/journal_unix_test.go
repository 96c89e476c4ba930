//go:build unix

package daemon

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestJournalPriorities(t *testing.T) {
	for stream, want := range map[string]string{
		streamID(os.Stderr): `^time=.* osd=3\n<4>time=.* osd=3\n<3>time=.* osd=3\n$`,
		"0:0":               `^(time=.* osd=3\n){3}$`, // inherited from a parent that logs to the journal
	} {
		t.Setenv("JOURNAL_STREAM", stream)
		var out strings.Builder
		log := new(Common).Logger(&out).With("osd", 3)
		log.Info("a")
		log.Warn("b")
		log.Error("c")
		if !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("JOURNAL_STREAM=%s:\n%s", stream, &out)
		}
	}
}

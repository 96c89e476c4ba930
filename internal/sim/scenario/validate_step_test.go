package scenario

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestValidateStep checks that a standalone step may name any daemon or PG, but must still have the keys that its verb
// requires.
func TestValidateStep(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"do":"kill","on":"osd.4711"}`:             "",
		`{"do":"kill","on":"primary of pg 17.ff"}`:  "",
		`{"do":"scrub","on":"pg 9.1"}`:              "",
		`{"do":"pool","pool":"any","min_size":1}`:   "",
		`{"do":"slow","on":"osd.1","by":300000000}`: "",
		`{"do":"slow","on":"osd.1"}`:                "slow: by is missing",
		`{"do":"balancer","to":"yes"}`:              `to "yes": expected on or off`,
		`{"do":"kill"}`:                             "kill: on is missing",
		`{"do":"kill","on":"pg 1.1"}`:               "kill: this verb cannot act on pg 1.1",
		`{"do":"kil","on":"osd.1"}`:                 `verb "kil": did you mean kill?`,
		`{"do":"heal","flag":"noout"}`:              "heal: this verb has no key flag",
	} {
		var s Step
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		got := ""
		if err := s.Validate(); err != nil {
			got = err.Error()
		}
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

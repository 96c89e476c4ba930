package clustercmd

import (
	"bufio"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	_ "zeph/internal/test/testenv"
)

// TestTapText checks the human-readable output of zeph tap. Control characters in names received from the network must
// not reach the terminal.
func TestTapText(t *testing.T) {
	line := tappedLine{WireLine: messenger.WireLine{
		Dir: "sent", Peer: "client.admin/12ab", Type: "write", PG: "1.3", Namespace: "prod", Object: "cat\x1b[2J", Body: 40, Bulk: 0, Result: "ok", Took: 7449,
	}}
	var text strings.Builder
	w := bufio.NewWriter(&text)
	line.WriteText(w)
	w.Flush()
	_, got, _ := strings.Cut(text.String(), "  ")
	if want := "to   client.admin     write          1.3    $'cat\\033[2J' in namespace prod  40 B  ok after 7.4 ms\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

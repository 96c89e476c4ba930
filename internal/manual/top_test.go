//go:build linux

package manual

import (
	"strings"
	"testing"

	"zeph/internal/testenv"
)

// TestTop runs the sh blocks of docs/operate/monitor.md on a lab that requires authentication, while a client keeps writing
// an object whose name contains a terminal control sequence.
func TestTop(t *testing.T) {
	testenv.Long(t, "runs a cluster of real processes")
	t.Parallel()
	run := operatorShell(t)
	t.Cleanup(func() { run(`rm -f hammering; zeph lab down --rm`) })
	run(`zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 8 --no-page
		says 'no client operations' zeph top
		touch hammering
		while test -e hammering; do echo x | zeph put "demo/$(printf 'hot\033[2J')" -; sleep 0.2; done >/dev/null 2>&1 &
		await says "client.admin  \$'demo/hot" zeph top
		zeph top | tr -dc '\033' | cmp - /dev/null
		says 'does not exist' zeph top --pool none`)
	blocks := matches(shellBlock, documents(t)["docs/operate/monitor.md"])
	if len(blocks) != 2 {
		t.Fatalf("the page has %d sh blocks, want 2", len(blocks))
	}
	run(strings.Join(blocks, "") + `
		await says '"name": "hot' zeph top --pool demo --limit 1 -o json
		await says '"name": "hot' zeph top --keyring viewer.keyring --name client.viewer -o json
		zeph auth caps client.viewer mon 'allow r' osd 'allow w pool=demo'
		await says '"hidden": 2' zeph top --keyring viewer.keyring --name client.viewer -o json`)
}

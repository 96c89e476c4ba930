//go:build linux

package manual

import (
	"strings"
	"testing"

	"zeph/internal/testenv"
)

// afterBackupBlock is like afterBlock, for docs/operate/backup.md. "intact" checks the objects of the pool demo.
var afterBackupBlock = map[string][]string{
	"A nightly job": {`
		says demo cat backup/pools.json
		test "$(stat -c %a backup/demo.tar)" = 600`, `
		mkdir extracted
		tar -xf backup/demo.tar -C extracted
		cmp extracted/objects/photos/large large
		says secret cat extracted/namespaces/tenant/notes
		head -c 3000000 backup/demo.tar >truncated.tar
		says truncated zeph pool import truncated.tar --dry-run
		echo dog | zeph put demo/photos/cat -
		zeph rm demo/photos/large
		says '0 added, 1 removed, 1 modified' zeph snap diff demo nightly
		says 'differs in its data' zeph pool import backup/demo.tar demo --prefix photos/cat
		says dog zeph cat demo/photos/cat`},
	"Restore objects": {`
		intact
		says 'no changes' zeph snap diff demo nightly
		zeph lab down
		rm -r lab/mon.a`},
	"Lost monitors": {`
		zeph lab up --dir lab --no-page
		says client.app zeph auth ls
		intact
		zeph lab down --rm
		zeph lab up --dir lab --mons 1 --osds 3 --no-pool --no-page`},
	"A lost cluster": {`
		intact
		says 'already there: 3' zeph pool import backup/demo.tar demo`},
}

const backupPrelude = `
DATA=$PWD/lab
intact() {
	says cat zeph cat demo/photos/cat
	says black zeph xattr get demo/photos/cat color
	says 3 zeph omap get demo/photos/cat age
	says secret zeph cat demo/notes -n tenant
	zeph cat demo/photos/large | cmp - large
}
`

// TestBackupPage runs the sh blocks of docs/operate/backup.md in order, and loses the monitor and then the whole
// cluster on the way.
func TestBackupPage(t *testing.T) {
	testenv.Long(t, "runs a cluster of real processes")
	testenv.Program(t, "tar", "tar")
	t.Parallel()
	shell := operatorShell(t)
	run := func(script string) { t.Helper(); shell(backupPrelude + script) }
	t.Cleanup(func() { run(`zeph lab down --rm`) })
	run(`zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 4 --no-page
		zeph auth get-or-create client.app mon 'allow r' >/dev/null
		head -c 5000000 /dev/urandom >large
		zeph put demo/photos/large large
		echo cat | zeph put demo/photos/cat - --xattr color=black
		zeph omap set demo/photos/cat age 3
		echo secret | zeph put demo/notes - -n tenant`)
	for _, section := range sectionStart.Split(documents(t)["docs/operate/backup.md"], -1)[1:] {
		title, _, _ := strings.Cut(section, "\n")
		if title == s3Section {
			continue
		}
		blocks, checks := matches(shellBlock, section), afterBackupBlock[title]
		if len(blocks) != len(checks) {
			t.Fatalf("section %q has %d sh blocks, and afterBackupBlock has %d checks for it", title, len(blocks), len(checks))
		}
		for i, block := range blocks {
			run(block)
			run(checks[i])
		}
	}
}

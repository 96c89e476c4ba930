//go:build linux

package manual

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"zeph/internal/programs"
	"zeph/internal/testenv"
)

// afterBlock holds, for each section of docs/operate/routine.md, a shell script to run after each of its sh blocks. The
// script checks the block's effect, and does what the text asks the operator to do by hand. "await COMMAND" repeats a
// command until it succeeds, and "says TEXT COMMAND" succeeds if the command prints the text.
var afterBlock = map[string][]string{
	"Add a host": {`
		says '"osds":[3,4]' sh -c 'zeph osd ok-to-stop h4 -o json | tr -d " \n"'
		says 'osd.4 in' ssh h4 zeph-osd add /srv/disk1 /srv/disk2
		says '/srv/disk2' ssh h4 grep ^ReadWritePaths= /etc/systemd/system/zeph-osd@4.service.d/disk.conf
		says 'osd  5 up, 5 in' zeph status
		await clean`},
	"Put a host into maintenance": {`
		says 'host h4 is in maintenance' zeph health
		says 'Down for maintenance: h4' zeph status
		says 'osd.3 stays in' zeph status
		says 'still down: osd.3, osd.4' zeph host maintenance exit h4
		says 'would stop serving' zeph host maintenance enter h1`, `
		await clean`},
	"Replace a disk": {`
		rm -r "$HOSTS/h4/srv/disk1"
		mkdir -p "$HOSTS/h4/srv/disk1/lost+found"`, `
		await clean
		ssh h4 systemctl stop zeph-osd@4
		mv "$HOSTS/h4/srv/disk2" "$HOSTS/h4/srv/unmounted"
		mkdir "$HOSTS/h4/srv/disk2"
		says 'zeph osd replace 4 --yes' ssh h4 systemctl start zeph-osd@4
		says 'is the directory of osd.4' ssh h4 zeph-osd add /srv/disk2
		mv -T "$HOSTS/h4/srv/unmounted" "$HOSTS/h4/srv/disk2"
		ssh h4 systemctl start zeph-osd@4
		await clean
		zeph lab osd replace h1 --yes
		await clean`},
	"Drain and remove a host": {`
		zeph lab osd add 5 --location host=h5
		says 'still part of the cluster' zeph lab osd rm h5 --yes
		zeph lab osd kill h5
		zeph host rm h5 --yes
		zeph lab osd rm h5 --yes
		test ! -e lab/osd.5
		says 'osd  3 up, 3 in' zeph status
		says 'expected an id' zeph osd out h4
		says 'finds only 2 of the 3 OSDs' zeph host drain h1
		await clean`},
	"Add a monitor": {`
		await says 'mon  3 of 3' zeph status
		scp /etc/zeph/zeph.yaml /etc/zeph/zeph.client.bootstrap-osd.keyring h8:/etc/zeph/
		says "needs the monitors' keyring" ssh h8 systemctl start zeph-mon@d
		zeph-mon new-cluster --cluster other.yaml --auth cephx a=127.0.0.1
		mv other.mon.keyring "$HOSTS/h8/etc/zeph/zeph.mon.keyring"
		says 'belongs to another cluster' ssh h8 systemctl start zeph-mon@d
		rm "$HOSTS/h8/etc/zeph/zeph.mon.keyring"`},
	"Replace or remove a monitor": {`
		says "$LOOPBACK.7:7100" zeph mon ls
		says 'mon.a is the last monitor left' zeph mon rm a`, `
		zeph lab mon stop a
		await says 'mon  2 of 2' zeph status`},
	"Refresh cluster files": {`
		says 'already lists mon.b, mon.c' ssh h5 zeph mon refresh
		ssh h5 systemctl stop zeph-mon@b
		ssh h5 systemctl start zeph-mon@b
		says 'zeph mon refresh --from' ssh h8 zeph mon refresh --timeout 1s
		says 'now lists mon.b, mon.c' ssh h8 zeph mon refresh --from "$LOOPBACK.7"`},
}

// prelude defines the shell functions that the scripts in afterBlock use.
const prelude = `
await() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
says() { text=$1; shift; out=$("$@" 2>&1) || true; case $out in *"$text"*) ;; *) echo "$*: no '$text' in: $out"; return 1 ;; esac; }
clean() { zeph health --check && says '8:  8 active+clean' zeph status; }
`

var (
	sectionStart = regexp.MustCompile(`(?m)^## `)
	shellBlock   = regexp.MustCompile("(?s)```sh\n(.*?)```")
)

// TestRoutineOperations runs the sh blocks of docs/operate/routine.md in order, on one cluster that requires
// authentication. A lab provides the monitor and the hosts h1 to h3. The scripts in testdata/host stand in for ssh, scp
// and systemctl, and simulate further hosts as directories.
func TestRoutineOperations(t *testing.T) {
	testenv.Long(t, "runs a cluster of real processes")
	testenv.Program(t, "ps", "procps")
	t.Parallel()
	run := operatorShell(t)
	t.Cleanup(func() {
		run(`for host in $(ls "$HOSTS"); do ssh "$host" systemctl stop '*'; done; zeph lab down --rm`)
	})
	run(`zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --pg-num 8 --no-page
		says 'already running' zeph lab up --dir lab --auth cephx --osds 3 --no-page
		says 'applies only to a new lab' zeph lab up --dir lab --osds 4 --no-page
		for i in 1 2 3 4 5 6 7 8; do echo "data $i" | zeph put "demo/$i" -; done`)

	for _, section := range sectionStart.Split(documents(t)["docs/operate/routine.md"], -1)[1:] {
		title, _, _ := strings.Cut(section, "\n")
		blocks := matches(shellBlock, section)
		if len(blocks) == 0 || len(blocks) != len(afterBlock[title]) {
			t.Fatalf("section %q has %d sh blocks, and afterBlock has %d checks for it", title, len(blocks), len(afterBlock[title]))
		}
		for i, block := range blocks {
			run(block)
			run(afterBlock[title][i])
		}
		run(`for i in 1 2 3 4 5 6 7 8; do says "data $i" zeph cat "demo/$i"; done`)
	}
}

// operatorShell returns a function that runs a script on the operator's machine, and ends the test if a command fails.
func operatorShell(t *testing.T) func(script string) {
	dir := t.TempDir()
	bin, hosts := filepath.Join(dir, "bin"), filepath.Join(dir, "hosts")
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Mkdir(bin, 0o755))
	must(os.Mkdir(hosts, 0o755))
	must(programs.Put("client", filepath.Join(bin, "zeph")))
	must(os.Symlink("zeph", filepath.Join(bin, "zeph-mon")))
	must(os.Symlink("zeph", filepath.Join(bin, "zeph-osd")))
	here, err := os.Getwd()
	must(err)
	env := append(os.Environ(),
		"PATH="+strings.Join([]string{bin, filepath.Join(here, "testdata/host"), os.Getenv("PATH")}, ":"),
		"XDG_STATE_HOME="+dir, "XDG_RUNTIME_DIR="+dir, "ZEPH_CLUSTER="+filepath.Join(dir, "lab/zeph.yaml"), "HOSTS="+hosts,
		fmt.Sprintf("LOOPBACK=127.%d.%d", 1+rand.N(250), rand.N(256)), // so that concurrent runs do not share addresses
		"UNITS="+filepath.Join(here, root, "deploy/systemd"))
	return func(script string) {
		t.Helper()
		// t.Context would be canceled before cleanup functions run
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, "sh", "-ec", prelude+script)
		cmd.Dir, cmd.Env, cmd.WaitDelay = dir, env, time.Second
		out, err := cmd.CombinedOutput()
		t.Logf("%s\n%s", strings.TrimSpace(script), out)
		if err != nil {
			t.Fatal(err)
		}
	}
}

package links

import (
	"flag"
	"fmt"
	"os/exec"
	"sync"
	"testing"
)

var classSize = flag.Int("clients", 20, "number of clients that share a link, which has 2 Mbit/s for each")

// A class shares a link, and sends more than the OSDs have memory for. Every transfer succeeds, and crosses it once.
func TestSharedLink(t *testing.T) {
	needLinks(t)
	for _, client := range []string{"cli", "python"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "replicated")
			l.run("head -c %d /dev/urandom >file", classFile)
			program := "./zeph"
			if client == "python" {
				program = l.sharedScript()
			}
			l.runClass("put", func(n int) *exec.Cmd { return l.far.command("%s put data/%d file", program, n) })
			l.runClass("get", func(n int) *exec.Cmd { return l.far.command("%s get data/%d got%[2]d", program, n) })
			for n := range *classSize {
				l.run("cmp file got%d", n)
			}
		})
	}
}

const classFile = 16 << 20

func (l *lab) sharedScript() string {
	return fmt.Sprintf("%s '%s'", l.python(), l.source("testdata/shared.py"))
}

// runClass runs a command for each client at once, and a client beside the OSDs meanwhile.
func (l *lab) runClass(name string, command func(n int) *exec.Cmd) {
	const mostOverhead = 1.25
	l.t.Logf("%s, local client alone: %s", name, l.run("%s probe", l.sharedScript()))
	carried := l.measure(2**classSize, func() {
		var class sync.WaitGroup
		defer class.Wait()
		before := l.sent() + l.far.sent()
		for n := range *classSize {
			class.Go(func() {
				if out, err := command(n).CombinedOutput(); err != nil {
					l.t.Errorf("%s by client %d: %v\n%s", name, n, err, out)
				}
			})
		}
		l.await("the transfers", func() bool { return l.sent()+l.far.sent()-before > float64(*classSize*classFile/5) })
		l.t.Logf("%s, local client beside the class: %s", name, l.run("%s probe", l.sharedScript()))
	})
	overhead := (carried.in + carried.out) / float64(*classSize*classFile)
	l.t.Logf("%s by %d clients: %.0f s, %.2f times the data", name, *classSize, carried.seconds, overhead)
	if overhead > mostOverhead {
		l.t.Errorf("%s: the link carried more than %v times the data", name, mostOverhead)
	}
}

// While a client uploads to a pool behind the link, its requests to a fast pool do not queue behind the upload.
func TestSlowPool(t *testing.T) {
	needLinks(t)
	for _, client := range []string{"gateway", "python"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, "replicated")
			l.startFarOSD("offsite")
			l.run("./zeph crush rule create-replicated offsite --root offsite")
			l.run("./zeph pool create offsite --rule offsite --size 1 --pg-num 4 --yes")
			args := ""
			if client == "gateway" {
				l.startGateway(l.site, 9001, "near", "")
				args = l.startGateway(l.site, 9000, "far", "--data-pool offsite") + " " + signedCurl
			}
			l.limit(20)
			l.t.Logf("%s", l.run("%s two-pools %s", l.sharedScript(), args))
		})
	}
}

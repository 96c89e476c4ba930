// Package links tests real processes across a link that tc limits. It needs root and iproute2.
//
// To measure another rate: go test -v ./test/links -run SlowLink/erasure/replica -mbit 5
package links

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

var (
	mbit      = flag.Int("mbit", 10, "rate of the link in Mbit/s")
	files     = flag.Int("files", 8, "number of files")
	fileKiB   = flag.Int("kib", 4096, "size of each file in KiB")
	atOnce    = flag.Int("at-once", 8, "number of files to transfer concurrently")
	messenger = flag.String("messenger", cmp.Or(os.Getenv("ZEPH_TEST_MESSENGER"), "zmq"), "zmq or zmq4")
	timeline  = flag.Bool("timeline", false, "log how busy the link is in the course of each transfer")
	gateway   = flag.String("gateway", "", "absolute path of zeph-s3 (default: build it)")
)

func needLinks(t *testing.T) {
	testenv.Long(t, "waits for a slow link")
	testenv.Program(t, "tc", "iproute2")
	testenv.Needs(t, exec.Command("unshare", "-n", "true").Run())
}

// With default settings, every transfer succeeds, crosses the link once, and gets no OSD marked down.
func TestSlowLink(t *testing.T) {
	needLinks(t)
	for _, poolType := range []string{"replicated", "erasure"} {
		for behindLink, test := range map[string]func(*lab){
			"client":   func(l *lab) { l.putAndGet(l.far) },
			"replica":  func(l *lab) { l.useFarOSD(false) },
			"primary":  func(l *lab) { l.useFarOSD(true) },
			"backfill": (*lab).backfill,
			"pull":     (*lab).pull,
		} {
			t.Run(poolType+"/"+behindLink, func(t *testing.T) {
				t.Parallel()
				test(newLab(t, poolType))
			})
		}
	}
}

func (l *lab) useFarOSD(isPrimary bool) {
	l.addFarOSD(isPrimary)
	l.replace(0, farOSD)
	l.putAndGet(l.site)
}

func (l *lab) putAndGet(client *site) {
	l.compare("put", func() {}, func() { client.run("./zeph put data/dir in --parallel %d", *atOnce) })
	l.compareGet(func() { client.run("./zeph get -r data/dir/ out --parallel %d", *atOnce) })
}

// compareGet compares a transfer that fetches the files into the directory "out".
func (l *lab) compareGet(get func()) {
	l.compare("get", func() { l.run("rm -rf out") }, get)
	l.run("diff -r in out")
}

func (l *lab) backfill() {
	l.addFarOSD(false)
	l.compare("backfill", func() {
		l.replace(farOSD, 0)
		l.run("./zeph put data/dir in")
	}, func() { l.replace(0, farOSD) })
}

// pull makes the far OSD recover objects of which it is the primary.
func (l *lab) pull() {
	stop := l.addFarOSD(true)
	l.replace(0, farOSD)
	l.run("./zeph osd set noout")
	l.run("./zeph pool set data min_size 2 --yes")
	l.compare("recovery", func() {
		stop()
		l.run("./zeph osd set norecover")
		l.run("./zeph put data/dir in")
		l.settleWrites()
		stop = l.addFarOSD(true)
	}, func() {
		before := l.sent()
		l.run("./zeph osd unset norecover")
		l.awaitCleanWithout(0)
		if pulled, want := l.sent()-before, *files**fileKiB<<10; pulled < float64(want) {
			l.t.Errorf("the far OSD has pulled %.0f bytes, want at least %d", pulled, want)
		}
	})
}

// settleWrites settles the earlier writes to each PG, by writing to it again. An erasure-coded PG recovers unsettled
// writes when it peers, even with norecover (23.10).
func (l *lab) settleWrites() {
	dir := l.t.TempDir()
	for i := range 64 { // these names reach all PGs
		check(l.t, os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), nil, 0o600))
	}
	l.run("./zeph put data/empty %s", dir)
}

// traffic is what the link has carried during a transfer.
type traffic struct {
	out, in float64 // bytes from and to the near site
	seconds float64
}

func (l *lab) measure(mbit int, transfer func()) traffic {
	l.limit(mbit)
	defer l.limit(unlimited)
	out, in, began := l.sent(), l.far.sent(), time.Now()
	if *timeline && mbit != unlimited {
		defer l.logTimeline(mbit)()
	}
	transfer()
	seconds := time.Since(began).Seconds()
	return traffic{l.sent() - out, l.far.sent() - in, seconds}
}

// compare runs a transfer without and with the limit.
func (l *lab) compare(name string, prepare, transfer func()) {
	const mib, mostOverhead = 1 << 20, 1.15
	prepare()
	free := l.measure(unlimited, transfer)
	if free.out+free.in < mib { // such as reads from near primaries
		return
	}
	prepare()
	before := l.incarnations()
	slow := l.measure(*mbit, transfer)
	overhead := (slow.out + slow.in) / (free.out + free.in)
	busy := max(slow.out, slow.in) * 8 / slow.seconds / (float64(*mbit) * 1e6)
	l.t.Logf("%s at %d Mbit/s: %.0f MiB in %.1f s (%.1f s without a limit), %.2f times the bytes, %.0f %% busy",
		name, *mbit, (slow.out+slow.in)/mib, slow.seconds, free.seconds, overhead, 100*busy)
	if overhead > mostOverhead {
		l.t.Errorf("%s: the link carried more than %v times the bytes", name, mostOverhead)
	}
	if !slices.Equal(before, l.incarnations()) {
		l.t.Errorf("%s: an OSD was marked down\n%s", name, l.run("./zeph log"))
	}
}

package links

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// site is a private network namespace at one end of the link.
type site struct {
	t    *testing.T
	dir  string // shared by both sites
	pid  int    // of the process that holds the namespace
	addr string
}

func newSite(t *testing.T, dir, addr string) *site {
	holder := exec.Command("unshare", "-n", "sh", "-c", "echo; exec cat")
	_, err := holder.StdinPipe() // the holder ends with this process
	check(t, err)
	ready, err := holder.StdoutPipe()
	check(t, err)
	start(t, holder)
	_, err = bufio.NewReader(ready).ReadByte()
	check(t, err)
	return &site{t, dir, holder.Process.Pid, addr}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start runs a process until stop is called or the test ends.
func start(t *testing.T, cmd *exec.Cmd) (stop func()) {
	check(t, cmd.Start())
	stop = func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func (s *site) command(format string, args ...any) *exec.Cmd {
	cmd := exec.Command("nsenter", "-t", strconv.Itoa(s.pid), "-n", "sh", "-c", "exec "+fmt.Sprintf(format, args...))
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "HOME="+s.dir, "XDG_RUNTIME_DIR="+s.dir, "XDG_STATE_HOME="+s.dir,
		"ZEPH_CLUSTER="+s.dir+"/lab/zeph.yaml", "ZEPH_MESSENGER="+*messenger)
	return cmd
}

func (s *site) run(format string, args ...any) []byte {
	s.t.Helper()
	var stderr bytes.Buffer
	cmd := s.command(format, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s%s", fmt.Sprintf(format, args...), err, out, &stderr)
	}
	return out
}

// sent returns the bytes that the site has put on the link.
func (s *site) sent() float64 {
	var queues []struct{ Bytes float64 }
	check(s.t, json.Unmarshal(s.run("tc -s -j qdisc show dev wan"), &queues))
	return queues[0].Bytes
}

// lab is a cluster of three OSDs at the near site, with the pool "data", and files to store in the directory "in".
type lab struct {
	*site
	far *site
}

func newLab(t *testing.T, poolType string) *lab {
	dir, err := os.MkdirTemp("", "links") // short enough for Unix sockets
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	for name, file := range map[string]string{"client": "zeph", "mon": "zeph-mon", "osd": "zeph-osd"} {
		check(t, programs.Put(name, filepath.Join(dir, file)))
	}
	check(t, os.Mkdir(dir+"/in", 0o700))
	data := make([]byte, *fileKiB<<10)
	for i := range *files {
		rand.Read(data)
		check(t, os.WriteFile(fmt.Sprintf("%s/in/%d", dir, i), data, 0o600))
	}
	l := &lab{newSite(t, dir, "10.99.0.1"), newSite(t, dir, "10.99.0.2")}
	l.run("ip link add name wan type veth peer name wan netns %d", l.far.pid)
	for _, s := range []*site{l.site, l.far} {
		s.run("ip link set lo up")
		s.run("ip addr add %s/24 dev wan", s.addr)
		s.run("ip link set wan up")
	}
	l.limit(unlimited)
	t.Cleanup(func() { l.command("./zeph lab down --dir lab").Run() })
	l.run("./zeph lab up --dir lab --mons 1 --osds 3 --pg-num 1 --no-page --auth none --addr %s", l.addr)
	if poolType == "erasure" {
		l.run("./zeph osd erasure-code-profile set ec21 k=2 m=1")
		l.run("./zeph pool create data erasure ec21 --pg-num 8")
	} else {
		l.run("./zeph pool create data --pg-num 8")
	}
	return l
}

// unlimited is a rate in Mbit/s that no test reaches.
const unlimited = 20_000

func (l *lab) limit(mbit int) {
	for _, s := range []*site{l.site, l.far} {
		s.run("tc qdisc replace dev wan root tbf rate %dmbit burst 64k latency 100ms", mbit)
	}
}

// farOSD is the id of the OSD behind the link.
const farOSD = 3

// startFarOSD starts the far OSD under a CRUSH root.
func (l *lab) startFarOSD(root string) (stop func()) {
	stop = start(l.t, l.far.command("./zeph-osd run --mkfs --id %d --data far --public-addr %s --weight 1 --capacity 4G"+
		" --crush-location 'root=%s host=far'", farOSD, l.far.addr, root))
	l.await("the far OSD to start", func() bool { return len(l.incarnations()) > farOSD })
	return stop
}

// addFarOSD starts the far OSD, and makes it either the primary of its PGs or not.
func (l *lab) addFarOSD(isPrimary bool) (stop func()) {
	stop = l.startFarOSD("default")
	for id := range farOSD + 1 {
		if (id == farOSD) != isPrimary {
			l.run("./zeph osd primary-affinity %d 0", id)
		}
	}
	return stop
}

// replace moves all PGs from one OSD to another.
func (l *lab) replace(from, to int) {
	// Without the flags, the second change would interrupt the transfers that the first has started.
	l.run("./zeph osd set nobackfill")
	l.run("./zeph osd set norecover")
	l.run("./zeph osd in %d", to)
	l.run("./zeph osd out %d", from)
	l.run("./zeph osd unset norecover")
	l.run("./zeph osd unset nobackfill")
	l.awaitCleanWithout(from)
}

func (l *lab) awaitCleanWithout(osd int) {
	l.await("clean PGs", func() bool {
		type pg struct {
			State  string
			Acting []int
		}
		var list struct{ PGs []pg }
		check(l.t, json.Unmarshal(l.run("./zeph pg ls -o json"), &list))
		return !slices.ContainsFunc(list.PGs, func(p pg) bool {
			return !strings.HasPrefix(p.State, "active+clean") || slices.Contains(p.Acting, osd)
		})
	})
}

// incarnations returns the epochs since which the OSDs that are up have been so.
func (l *lab) incarnations() (epochs []int) {
	var dump struct {
		OSDs []struct {
			Up   bool
			From *int `json:"up_from"`
		}
	}
	check(l.t, json.Unmarshal(l.run("./zeph osd dump -o json"), &dump))
	for _, osd := range dump.OSDs {
		if osd.Up {
			epochs = append(epochs, *osd.From)
		}
	}
	return epochs
}

func (l *lab) await(what string, isDone func() bool) {
	l.t.Helper()
	transfer := time.Duration(*files**fileKiB*8 / *mbit) * time.Millisecond
	for end := time.Now().Add(testenv.Patience + 3*transfer); !isDone(); time.Sleep(time.Second) {
		if time.Now().After(end) {
			l.t.Fatalf("timed out waiting for %s\n%s", what, l.run("./zeph pg ls"))
		}
	}
}

package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

const root = "../.."

// daemons builds the daemon binaries.
func daemons(t *testing.T) Binaries {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return Binaries{Mon: filepath.Join(dir, "mon"), OSD: filepath.Join(dir, "osd")}
}

// progressLog writes the lab's progress to the test's log.
type progressLog struct{ t *testing.T }

func (w progressLog) Write(p []byte) (int, error) {
	w.t.Log(strings.TrimSpace(string(p)))
	return len(p), nil
}

// TestRealCluster runs the real daemons. It checks that data survives a killed OSD, that the lab lists every socket
// that the daemons use, that the Python client works, and that nothing is left behind.
func TestRealCluster(t *testing.T) {
	testenv.Long(t, "starts processes")
	opts := Options{Dir: filepath.Join(t.TempDir(), "lab"), OSDs: 4, Hosts: 4, Cuts: CanRepeat() == nil, Bin: daemons(t), Progress: progressLog{t}}
	opts.Open = true // pyclient.py has no key
	l, err := Up(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			printLogs(t, l)
		}
		if _, err := os.Stat(l.Dir()); err == nil {
			l.Down(context.Background())
		}
	})
	c, err := l.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	pool, err := c.Pool(t.Context(), "demo")
	if err != nil {
		t.Fatal(err)
	}
	stored := make(map[string][]byte)
	put := func(t *testing.T, name string, size int) {
		data := make([]byte, size)
		rand.NewChaCha8([32]byte{byte(size)}).Read(data)
		if _, err := pool.Put(t.Context(), name, bytes.NewReader(data), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		stored[name] = data
	}
	get := func(t *testing.T) {
		for name, want := range stored {
			got, _, err := pool.Get(t.Context(), name)
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %d bytes for %d, %v", name, len(got), len(want), err)
			}
		}
	}
	put(t, "small", 1000)
	put(t, "large", 9<<20)
	get(t)
	t.Run("sockets", func(t *testing.T) { testSockets(t, l) })
	t.Run("python", func(t *testing.T) { testPython(t, l) })
	t.Run("an OSD is killed", func(t *testing.T) {
		if err := l.Kill(t.Context(), "osd.1"); err != nil {
			t.Fatal(err)
		}
		for i := range 20 {
			put(t, fmt.Sprint("after", i), 5000+i)
		}
		get(t)
	})
	t.Run("and comes back", func(t *testing.T) {
		if err := l.Start(t.Context(), "osd.1"); err != nil {
			t.Fatal(err)
		}
		get(t)
	})
	t.Run("a disk fails", func(t *testing.T) {
		testenv.Needs(t, CanHang())
		failed := make(chan error, 1)
		go func() { failed <- l.FailCommit(t.Context(), "osd.2") }()
		for i := 0; ; i++ {
			select {
			case err := <-failed:
				if err != nil {
					t.Fatal(err)
				}
				if d := find(t, l, "osd.2"); d.State != Dead || !strings.Contains(d.logTail(), "input/output error") {
					t.Errorf("osd.2 is %s: %s", d.State, d.logTail())
				}
				if err := l.Start(t.Context(), "osd.2"); err != nil {
					t.Fatal(err)
				}
				get(t)
				return
			default:
				put(t, fmt.Sprint("failing", i%20), 3000+i%20)
			}
		}
	})
	t.Run("an OSD crashes while it activates", func(t *testing.T) {
		err := l.SetEnv(t.Context(), "osd.0", "ZEPH_FAIL=activating")
		for now := Running; now != Dead; now = find(t, l, "osd.0").State { // the OSD may become ready before it crashes
			if Sleep(t.Context(), pollInterval) != nil {
				t.Fatalf("it is %s: %v", now, err)
			}
		}
		if err := l.SetEnv(t.Context(), "osd.0"); err != nil {
			t.Fatal(err)
		}
		get(t)
	})
	t.Run("an OSD lives in another year", func(t *testing.T) {
		if err := l.SetEnv(t.Context(), "osd.3", "ZEPH_WALL_SKEW=-9000h"); err != nil {
			t.Fatal(err)
		}
		put(t, "when", 100)
		get(t)
	})
	t.Run("an OSD has a twin", func(t *testing.T) {
		if err := l.Twin(t.Context(), "osd.2"); err != nil {
			t.Fatal(err)
		}
		twin := find(t, l, "osd.2").Twin
		for said := ""; !strings.Contains(said, "serving from the original of this directory"); {
			if twin.hasExited() || Sleep(t.Context(), pollInterval) != nil {
				t.Fatalf("the twin did not notice that its folder is a copy: %s", twin.logTail())
			}
			text, _ := os.ReadFile(twin.Log())
			said = string(text)
		}
		put(t, "twin", 100)
		get(t)
		if err := l.EndTwin(t.Context(), "osd.2"); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(twin.Folder); err == nil || !twin.hasExited() {
			t.Errorf("the twin, or its folder %s, still exists", twin.Folder)
		}
	})
	t.Run("an OSD sends messages twice", func(t *testing.T) {
		testenv.Needs(t, CanRepeat())
		r, err := l.Repeat(t.Context(), "osd.1", 20_000)
		if err != nil {
			t.Fatal(err)
		}
		for i := 0; r.Repeated() == 0; i++ {
			if i == 10_000 {
				t.Fatal("no message was repeated: the connections of osd.1 do not pass the proxy")
			}
			put(t, fmt.Sprint("twice", i%30), 2000+i%30)
		}
		get(t)
		if err := errors.Join(l.RemoveProxy(t.Context(), "osd.1"), r.Close()); err != nil {
			t.Error(err)
		}
		get(t)
	})
	t.Run("all stops and starts", func(t *testing.T) {
		if err := l.Down(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := Up(t.Context(), Options{Dir: l.Dir(), Bin: opts.Bin, Progress: progressLog{t}}); err != nil {
			t.Fatal(err)
		}
		get(t)
	})
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if t.Failed() {
		return
	}
	if err := l.Remove(); err != nil {
		t.Fatal(err)
	}
	nothingLeft(t, l.Dir())
}

// printLogs prints the end of each daemon's log.
func printLogs(t *testing.T, l *Lab) {
	t.Helper()
	ds, err := l.List()
	if err != nil {
		return
	}
	for _, d := range ds {
		text, _ := os.ReadFile(d.Log())
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		t.Logf("%s, %s:\n%s", d.Name, d.State, strings.Join(lines[max(0, len(lines)-15):], "\n"))
	}
}

// testSockets compares the daemons' TCP sockets with the addresses that the lab lists. Each socket must listen on one
// of the daemon's addresses, or be connected from or to a listed one. This shows that all traffic goes through the
// messenger.
func testSockets(t *testing.T, l *Lab) {
	testenv.Program(t, "ss", "iproute2")
	out, err := exec.Command("ss", "-Htuanp").Output()
	if err != nil {
		t.Fatal(err)
	}
	listed := make(map[string]string) // maps each address to its daemon
	pids := make(map[int]string)
	for _, d := range list(t, l) {
		pids[d.Pid] = d.Name
		for _, a := range d.allAddresses() {
			listed[strings.TrimPrefix(a.Addr, "tcp://")] = d.Name
		}
	}
	listens, connected := 0, 0
	pid := regexp.MustCompile(`pid=(\d+)`)
	for line := range strings.Lines(string(out)) {
		m := pid.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		n, _ := strconv.Atoi(m[1])
		name, ours := pids[n]
		if !ours {
			continue
		}
		f := strings.Fields(line) // protocol, state, two queues, local, peer
		local, peer := f[4], f[5]
		switch {
		case f[0] != "tcp":
			t.Errorf("%s has a socket that is not TCP: %s", name, line)
		case f[1] == "LISTEN":
			if listens++; listed[local] != name {
				t.Errorf("%s listens at %s, which the lab does not list for it", name, local)
			}
		default:
			if connected++; listed[local] != name && listed[peer] == "" {
				t.Errorf("%s is connected from %s to %s, of which the lab lists neither", name, local, peer)
			}
		}
	}
	if listens != len(listed) || connected < len(pids) {
		t.Errorf("ss shows %d listening sockets of %d, %d connections of %d daemons", listens, len(listed), connected, len(pids))
	}
}

// testPython runs the Python client, which was written from docs/reference/wire.md alone, and reads its objects back
// with the Go client. The zeph binary is not in the Python client's PATH, so that client cannot rely on it.
func testPython(t *testing.T, l *Lab) {
	python := testenv.Python(t, "zmq", "python3-zmq")
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	run := func(stdin []byte, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(ctx, python, slices.Concat([]string{"-B", root + "/scripts/pyclient.py", "--cluster", l.ClusterFile()}, args)...)
		cmd.Env = []string{"PATH=/nonexistent"}
		cmd.Stdin = bytes.NewReader(stdin)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("pyclient %s: %v: %s", strings.Join(args, " "), err, stderr.String())
		}
		return string(out)
	}
	data := make([]byte, 5<<20)
	rand.NewChaCha8([32]byte{1}).Read(data)
	if out := run(nil, "map"); !strings.HasPrefix(out, "epoch ") {
		t.Errorf("map: %s", out)
	}
	if out := run(nil, "where", "demo/py"); !strings.Contains(out, `"primary_addrs"`) {
		t.Errorf("where: %s", out)
	}
	run(data, "put", "demo/py")
	if out := run(nil, "get", "demo/py"); out != string(data) {
		t.Errorf("get: %d bytes that differ from what was written", len(out))
	}
	c, err := l.Connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := pool.Get(ctx, "py")
	if err != nil || !bytes.Equal(got, data) {
		t.Errorf("our client reads %d bytes that differ: %v", len(got), err)
	}
	if _, err := pool.Put(ctx, "go", io.LimitReader(rand.NewChaCha8([32]byte{2}), 1<<20), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	want := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{2}).Read(want)
	if out := run(nil, "get", "demo/go"); out != string(want) {
		t.Errorf("get of an object that our client wrote: %d bytes that differ", len(out))
	}
	cmd := exec.CommandContext(ctx, python, "-B", root+"/scripts/pyclient.py", "--cluster", l.ClusterFile(), "get", "demo/none")
	var exit *exec.ExitError
	if out, err := cmd.CombinedOutput(); !errors.As(err, &exit) || !strings.Contains(string(out), "no such object") {
		t.Errorf("get of an object that does not exist: %v: %s", err, out)
	}
}

//go:build !windows

package policyproc

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/sim/policy"
	"zeph/internal/test/testenv"
)

// clock is a cluster that has nothing but time.
type clock struct {
	policy.Cluster
	now     time.Duration
	timers  []timer
	aborted string
}

type timer struct {
	at   time.Duration
	then func()
}

func (c *clock) Now() time.Duration { return c.now }
func (c *clock) After(d time.Duration, then func()) {
	c.timers = append(c.timers, timer{c.now + d, then})
}
func (c *clock) Narrate(string)   {}
func (c *clock) Abort(why string) { c.aborted = why }

// runFor runs a policy until it is aborted, or until a time.
func runFor(r *Run, end time.Duration) *Outcome {
	c := new(clock)
	finish := r.Start(c)
	for c.aborted == "" && len(c.timers) > 0 {
		slices.SortStableFunc(c.timers, func(a, b timer) int { return int(a.at - b.at) })
		next := c.timers[0]
		if next.at > end {
			break
		}
		c.now, c.timers = next.at, c.timers[1:]
		next.then()
	}
	finish()
	return r.Outcome()
}

// open returns a program that runs a script. It has a generous timeout, so that a busy machine does not change a result.
func open(t *testing.T, interpreter, script string) *Program {
	t.Helper()
	file := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(file, []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	p, err := Open(t.Context(), interpreter+" '"+file+"'")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	p.Timeout = time.Hour
	return p
}

// shell prefixes a script with a function that writes an effect, and reads the first event.
func shell(script string) string {
	return `say() { echo "{\"effect\":\"$1\"${2:+,$2}}"; }; read -r event` + "\n" + script
}

func TestMisbehaviorAbortsTheRun(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts processes")
	for script, want := range map[string]string{
		`echo one >&2; say log '"text":"two"'; exit 3`:  "start event at 0.00 s, the policy crashed (exit status 3)|two|one",
		`sleep 1000 & exit 4`:                           "crashed (exit status 4)",
		`exit 0`:                                        "must keep reading events",
		`echo hello; read -r e`:                         "wrote hello: expected one JSON object",
		`yes '{"effect":"log","text":"again"}'`:         "more than 2000 effects",
		`cat /dev/zero`:                                 "a line of more than 1 MiB",
		`head -c 2000000 /dev/zero >&2; read -r e`:      "flooded standard error",
		`printf '{"effect":"done"}\nmore\n'; read -r e`: "must be the last effect",

		`echo the first >/dev/stderr; say done; read -r e; echo last >/dev/stderr; exit 3`: "status 3)|the first|last",
		`head -c 500000 /dev/zero >&2; echo >&2; echo last >&2; exit 3`:                    "…|last",

		`say timer '"id":1,"ms":5'; say timer '"id":1,"ms":5'; say done; read -r e`:    "still waiting",
		`say done; read -r e; say timer '"id":1,"ms":5'; say done; read -r e`:          "the run is over",
		`for i in $(seq 1001); do say osds "\"id\":$i,\"x\":1"; done; read -r e`:       `unknown field "x"`,
		`for i in $(seq 1001); do say timer "\"id\":$i,\"ms\":1"; done; say done; cat`: "at most 1000 timers",
	} {
		o := runFor(open(t, "sh", shell(script)).NewRun(t.Context(), 1, nil), time.Second)
		if got := strings.Join(append([]string{o.Failure}, o.Output...), "|"); !strings.Contains(got, want) {
			t.Errorf("%s: want %q, got %.500q", script, want, got)
		}
	}
	p := open(t, "sh", "sleep 1000")
	p.Timeout = 50 * time.Millisecond
	if o := runFor(p.NewRun(t.Context(), 1, nil), time.Second); !strings.Contains(o.Failure, "hung") {
		t.Errorf("got %+v", o)
	}
}

// TestNoProcessIsLeft has descendants hold a FIFO open, whose reader sees its end once all of them have exited.
func TestNoProcessIsLeft(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts processes")
	spawn := "sleep 1000 &"
	if runtime.GOOS == "linux" {
		spawn += ` setsid sh -c 'sleep 1000 &' >/dev/null;`
	}
	for _, then := range []string{"exit 1", "say done; read -r e; say done", "echo interrupt >&3; wait"} {
		fifo := filepath.Join(t.TempDir(), "fifo")
		if err := syscall.Mkfifo(fifo, 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, interrupt := context.WithCancel(t.Context())
		exited := make(chan error)
		go func() {
			f, err := os.Open(fifo)
			if err == nil {
				defer f.Close()
				_, _ = f.Read(make([]byte, 1)) // ends with the request to interrupt, or with the last writer
				interrupt()
				_, err = io.ReadAll(f)
			}
			exited <- err
		}()
		runFor(open(t, "sh", shell("exec 3>'"+fifo+"'; "+spawn+then)).NewRun(ctx, 1, nil), time.Second)
		if err := <-exited; err != nil {
			t.Error(err)
		}
		interrupt()
	}
}

func TestPythonHelper(t *testing.T) {
	t.Parallel()
	p := open(t, testenv.Python(t, "json", "python3"), `
import random, zeph_policy
print("imported")
def policy(cluster, every, names=()):
    for now in cluster.every(every):
        for summary in names:
            cluster.measure(summary, round(now * 10), summary)
    cluster.measure("luck", random.random())
    try:
        cluster.sleep(1)
    finally:
        cluster.log("ended at", cluster.now)
zeph_policy.run(policy)
`)
	r := p.NewRun(t.Context(), 1, Parameters{"every": []byte("0.1"), "names": []byte(`["last","mean","min","max","sum"]`)})
	r.WillRepeat = true
	o := runFor(r, 50*time.Second+time.Millisecond)
	for name, want := range map[string]float64{"last": 500, "mean": 250.5, "min": 1, "max": 500, "sum": 125_250} {
		if o.Values[name] != want || len(o.Samples[name]) != 250 {
			t.Errorf("%s is %v with %d samples, want %v; %s %q", name, o.Values[name], len(o.Samples[name]), want, o.Failure, o.Output)
		}
	}
	if len(o.Log) != 2 || o.Log[0].Text != "imported" || !strings.HasPrefix(o.Log[1].Text, "ended at") {
		t.Errorf("the log is %v", o.Log)
	}
	if err := r.Repeat(); err != nil {
		t.Error(err)
	}
	o = runFor(p.NewRun(t.Context(), 1, Parameters{"evry": []byte("1")}), time.Second)
	if !slices.Contains(o.Output, "unknown parameter evry: policy takes every, names") {
		t.Errorf("got %+v", o)
	}
}

// TestScriptsFromWindows runs executable scripts whose first line the kernel would misread.
func TestScriptsFromWindows(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath(testenv.Python(t, "json", "python3"))
	if err != nil {
		t.Fatal(err)
	}
	const body = "\r\nimport sys, zeph_policy\r\nzeph_policy.run(lambda c: c.measure('n', int(sys.argv[1])))\r\n"
	for first, want := range map[string]string{
		"#!" + python: "", "\ufeff#! /usr/bin/env " + python + " ": "", "#!/no/python": `"/no/python", which is not installed`,
	} {
		file := filepath.Join(t.TempDir(), "p.py")
		if err := os.WriteFile(file, []byte(first+body), 0o755); err != nil {
			t.Fatal(err)
		}
		p, err := Open(t.Context(), "'"+file+"' 7")
		if err != nil || want != "" {
			if err == nil || want == "" || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v, want %q", first, err, want)
			}
			continue
		}
		p.Timeout = time.Hour
		if o := runFor(p.NewRun(t.Context(), 1, Parameters{}), time.Second); o.Values["n"] != 7 {
			t.Errorf("%q: %+v", first, o)
		}
		p.Close()
	}
}

// TestPythonHelperConvertsValues uses the standard library's array, which has the method tolist as numpy's values do.
func TestPythonHelperConvertsValues(t *testing.T) {
	t.Parallel()
	p := open(t, testenv.Python(t, "json", "python3"), `
import array, decimal, fractions, io, zeph_policy
class Index:
    def __index__(self): return 3
def policy(cluster):
    cluster.sleep(fractions.Fraction(1, 2))
    sent = io.StringIO()
    zeph_policy.Cluster({"now_ms": 0, "seed": 1}, sent).submit(
        "x", a=[Index(), decimal.Decimal("0.5"), array.array("q", [1]), {2, 1}, range(2), {5: 0}.keys()])
    print(sent.getvalue().strip())
zeph_policy.run(policy)
`)
	o := runFor(p.NewRun(t.Context(), 1, Parameters{}), time.Second)
	if len(o.Log) != 1 || !strings.Contains(o.Log[0].Text, "[3, 0.5, [1], [1, 2], [0, 1], [5]]") {
		t.Errorf("%+v", o)
	}
}

func TestCountersOutlastTheLeader(t *testing.T) {
	t.Parallel()
	all := pgCounters{}
	for _, sample := range [][2]uint64{{5, 5}, {9, 9}, {0, 9}, {4, 13}, {2, 15}} {
		list := all.continued(fmt.Appendf(nil, `{"pgs": [{"pg": "1.0", "read_ops": %d}]}`, sample[0])).(*pgList)
		if got := list.PGs[0].ReadOps; got != sample[1] {
			t.Errorf("the monitors say %d: got %d, want %d", sample[0], got, sample[1])
		}
	}
}

func TestCountersOfAnIdlePG(t *testing.T) {
	t.Parallel()
	reply, _ := json.Marshal(pgCounters{}.continued([]byte(`{"pgs": [{"pg": "1.0"}], "known": true}`)))
	for _, want := range []string{
		`"pg":"1.0"`, `"known":true`, `"read_ops":0`, `"read_bytes":0`, `"write_ops":0`, `"write_bytes":0`,
	} {
		if !strings.Contains(string(reply), want) {
			t.Errorf("no %s in %s", want, reply)
		}
	}
}

func TestRepliesHaveTheirZeros(t *testing.T) {
	t.Parallel()
	got, _ := json.Marshal(withZeros("osd ls", []byte(`{"osds": [{"gid": 9007199254740993}, {"commit_us": 5}]}`)))
	if want := `{"osds":[{"commit_us":0,"gid":9007199254740993},{"commit_us":5}]}`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

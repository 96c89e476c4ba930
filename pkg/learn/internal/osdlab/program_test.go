package osdlab

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestMain runs the tests, or acts as a student's program.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "osd" {
		os.Exit(m.Run())
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		var e struct{ Event string }
		if err := json.Unmarshal(in.Bytes(), &e); err != nil {
			panic(err)
		}
		// One write, so that output after "done" is noticed at once.
		fmt.Print(react(os.Args[2], e.Event, in.Text()) + `{"effect":"done"}` + "\n")
	}
}

// react returns the effects of a test program for an event.
func react(behavior, event, line string) string {
	switch {
	case behavior == "stores" && event == "start":
		fmt.Fprintln(os.Stderr, line)
		return `{"effect":"store","set":{"synced":1,"deleted":2}}
{"effect":"store","set":{"deleted":null}}
{"effect":"sync","id":1}
`
	case behavior == "stores" && event == "synced":
		return `{"effect":"store","set":{"unsynced":3}}` + "\n"
	case behavior == "echoes" && event != "start":
		return strings.Repeat(`{"effect":"send","to":1,"message":"`+strings.Repeat("x", 50_000)+`"}`+"\n", 2)
	case event != "request":
	case behavior == "crashes":
		panic("out of ideas")
	case behavior == "exits":
		os.Exit(0)
	case behavior == "hangs":
		time.Sleep(time.Hour)
	case behavior == "is random":
		return fmt.Sprintf(`{"effect":"timer","id":%d,"ms":1}`+"\n", os.Getpid())
	case strings.HasPrefix(behavior, "debugs "):
		for {
			fmt.Fprint(os.Stderr, strings.Repeat(behavior[7:], 1000))
		}
	case strings.HasPrefix(behavior, "repeats "):
		for {
			fmt.Print(strings.Repeat(behavior[8:], 1000))
		}
	case strings.HasPrefix(behavior, "writes "):
		return behavior[7:] + "\n"
	}
	return ""
}

func behaving(behavior string) func() *exec.Cmd {
	return func() *exec.Cmd { return exec.Command(os.Args[0], "osd", behavior) }
}

func TestMisbehavingPrograms(t *testing.T) {
	t.Parallel()
	for behavior, want := range map[string]string{
		"is silent":   "got no reply",
		"crashes":     "panic: out of ideas",
		"exits":       "(exit status 0)",
		"is random":   "not deterministic",
		"echoes":      "flooded the simulator",
		"debugs oh\n": "flooded its debug output",
		"repeats x":   "a line of more than 1 MiB",
		"repeats " + `{"effect":"sync","id":1}` + "\n": "wrote 2000 effects",

		`writes hello`:                                   "debug output belongs on standard error",
		`writes {"effect":"sned"}`:                       `unknown effect "sned"`,
		`writes {"effect":"sync"}`:                       `needs the key "id"`,
		`writes {"effect":"sync","id":"a"}`:              `"id" cannot be a JSON string`,
		`writes {"effect":"sync","id":1,"ms":1}`:         `has no key "ms"`,
		`writes {"effect":"timer","id":1,"ms":0}`:        "between 1 ms and an hour",
		`writes {"effect":"send","to":7,"message":1}`:    "there is no osd.7",
		`writes {"effect":"reply","client":"c1","id":9}`: "has not sent a request with the id 9",
		`writes {"effect":"show","value":""}`:            "which no other event may have",
		`writes {"effect":"done"}`:                       "must be the last effect",
	} {
		r := mustRun(t, Options{Lab: 9, Seed: 1, Steps: []int{}, Command: behaving(behavior)})
		if behavior == "is random" {
			var err error
			if r, err = Repeat(t.Context(), r); err != nil {
				t.Fatal(err)
			}
		}
		if r.Failure == nil || !strings.Contains(r.Failure.Why+strings.Join(r.Failure.Output, "\n"), want) {
			t.Fatalf("a program that %q: got %+v, want %q", behavior, r.Failure, want)
		}
		if short := r.ShortDiagram(); strings.Count(short, "\n") > 4*shortLines {
			t.Errorf("a program that %q gets a long diagram:\n%s", behavior, short)
		}
	}
}

func TestDiagramOfLostMessageToItself(t *testing.T) {
	r := Result{Lines: []Line{{From: "osd.0", Node: "osd.0", Text: "hello", Lost: true, Remark: "osd.0 is down"}}}
	if got := r.Diagram(); !strings.Contains(got, "to itself: hello [osd.0 is down]") {
		t.Error(got)
	}
}

// TestHang is not parallel, because it changes the timeout. On a busy machine, an earlier event may time out first.
func TestHang(t *testing.T) {
	defer func(d time.Duration) { eventTimeout = d }(eventTimeout)
	eventTimeout = 200 * ms
	r := mustRun(t, Options{Lab: 9, Seed: 1, Steps: []int{}, Command: behaving("hangs")})
	if !r.IsCostly() || !strings.Contains(r.Failure.Why, " hung: ") {
		t.Errorf("got %+v", r.Failure)
	}
}

// TestCrashesLoseOnlyUnsyncedStores looks at the disks with which the processes of a few runs restart.
func TestCrashesLoseOnlyUnsyncedStores(t *testing.T) {
	t.Parallel()
	var disks []string
	for seed := range uint64(2) {
		started := map[string]bool{}
		for _, l := range mustRun(t, Options{Lab: 10, Seed: seed, Command: behaving("stores")}).Lines {
			if _, disk, ok := strings.Cut(l.Text, `prints: {"disk":`); ok {
				if started[l.Node] {
					disks = append(disks, disk[:strings.Index(disk, "}")+1])
				}
				started[l.Node] = true
			}
		}
	}
	const lost, survived = `{"synced":1}`, `{"synced":1,"unsynced":3}`
	if !slices.Contains(disks, lost) || slices.ContainsFunc(disks, func(d string) bool { return d != lost && d != survived }) {
		t.Errorf("restarted with %v, want %s, or sometimes %s", disks, lost, survived)
	}
}

func FuzzParseEffect(f *testing.F) {
	f.Add(`{"effect":"send","to":1,"message":{"type":"ack","seq":[1,{"a":"b"}]}}`)
	f.Add(`{"effect":"show","value":null}`)
	f.Fuzz(func(t *testing.T, line string) {
		e, err := parseEffect([]byte(line))
		switch {
		case err != nil:
		case e.Effect == "send":
			describeMessage(e.Message)
		case e.Effect == "show" && e.Value == nil:
			t.Errorf("%s has no value", line)
		}
	})
}

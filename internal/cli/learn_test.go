package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/learn"
	"zeph/internal/test/testenv"
)

// TestLearn solves a "zeph learn" exercise as a student would, making a mistake first. It then packs the answer for
// submission and grades it as a teacher would.
func TestLearn(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(want int, args ...string) string {
		t.Helper()
		stdout, stderr, code := zephWith(nil, args...)
		if code != want {
			t.Fatalf("zeph %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, want, stdout, stderr)
		}
		return stdout + stderr
	}
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	const add = "osd add 12 1 host=h6 root=default; osd add 13 1 host=h6 root=default; osd add 14 1 host=h7 root=default; osd add 15 1 host=h7 root=default"
	changes := filepath.Join("lab5", "changes.txt")

	run(0, "learn", "start", "5")
	run(1, "learn", "start", "5") // existing files are not overwritten
	run(2, "learn", "check", "lab5")
	write(changes, add+"\nosd remove 0; osd remove 1\n")
	var claims []learn.Claim
	if err := json.Unmarshal([]byte(run(1, "learn", "check", "lab5", "-o", "json")), &claims); err != nil || len(claims) != 3 || claims[1].Result != learn.DoesNotHold || claims[1].Lab != 5 {
		t.Errorf("%v: %+v", err, claims)
	}
	if list := run(0, "learn"); !strings.Contains(list, "not passed  lab5") {
		t.Errorf("the list lacks the answer:\n%s", list)
	}
	write(changes, add+"; crush weight osd.0 0; crush weight osd.1 0\nosd remove 0; osd remove 1\n")
	if out := run(0, "learn", "check", "lab5"); !strings.HasSuffix(out, "zeph learn pack --group NAME lab5\n") {
		t.Errorf("the command for packing does not name the directory:\n%s", out)
	}
	if list := run(0, "learn"); !strings.Contains(list, "passed      lab5") && !strings.Contains(list, "passed  lab5") {
		t.Errorf("the list lacks the answer:\n%s", list)
	}
	run(2, "learn", "pack", "lab5")
	run(0, "learn", "pack", "lab5", "--group", "Ada, Ben")
	write("secret", "a text that only the teacher knows")
	if err := json.Unmarshal([]byte(run(0, "learn", "check", "lab5-ada-ben.zip", "--secret", "secret", "-o", "json")), &claims); err != nil || claims[2].Runs != 50 {
		t.Errorf("%v: %+v", err, claims)
	}
	write("short", "abc")
	run(2, "learn", "check", "lab5-ada-ben.zip", "--secret", "short")
}

// TestLearnDurability solves lab 12, whose checker runs zeph durability, and checks what a lab may pass to it.
func TestLearnDurability(t *testing.T) {
	testenv.Long(t, "estimates the durability of three pools")
	t.Chdir(t.TempDir())
	check := func(dir, file, text string, code int, want string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		if stdout, stderr, got := zephWith(nil, "learn", "check", dir); got != code || !strings.Contains(stdout+stderr, want) {
			t.Errorf("exit code %d, want %d and %q:\n%s%s", got, code, want, stdout, stderr)
		}
	}
	zephWith(nil, "learn", "start", "12")
	check("lab12", "answer.yaml", "{by_hand: 1.1e-8, bulk: 4+2, vital: 3+3, failure_domain: rack}", 0, "Passed")
	check("lab12", "answer.yaml", "{by_hand: 3.7e-9, bulk: 3, vital: 3, failure_domain: rack}", 1, "1 of 5 claims hold")
	// The lazy answers: no risk, no redundancy, and more shards than can be placed.
	check("lab12", "answer.yaml", "{by_hand: 0, bulk: 1, vital: 1, failure_domain: osd}", 1,
		"failed         by-hand\n  failed         bulk\n  failed         vital")
	check("lab12", "answer.yaml", "{by_hand: 1, bulk: 20+12, vital: 13+19, failure_domain: rack}", 2, "need 32 racks")

	zephWith(nil, "learn", "new", "mine")
	for args, want := range map[string]string{"--topology hosts=3 --out report": "cannot use --out", "--pool 3": "including --topology"} {
		check("mine", "lab.yaml", "{name: a, title: A, editable: {cluster.size: []}, claims: [{measure: copysets, at_most: 1, durability: "+args+"}]}", 2, want)
	}
}

func TestLearnWhy(t *testing.T) {
	for args, want := range map[string]string{
		"learn why":               "past-intervals",
		"learn why up_thru":       "WRONG RESULT",
		"learn why lease -o json": `"mark": "osd.0 is stale"`,
		"learn why quorum":        `rule "quorum": expected one of ack, min-size,`,
	} {
		if stdout, stderr, _ := zephWith(nil, strings.Fields(args)...); !strings.Contains(stdout+stderr, want) {
			t.Errorf("zeph %s does not print %q:\n%s%s", args, want, stdout, stderr)
		}
	}
}

// TestLearnNew follows a teacher's lab through the commands. Package learn tests how it is graded.
func TestLearnNew(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"new mine", 0, "zeph learn check mine"},
		{"new mine", 1, "not empty"},
		{"pack mine --group Ada", 2, "not an answer"},
		{"pack mine", 0, "zeph learn start mine.zip"},
		{"start mine.zip", 0, "cd mine-answer"},
		{"start mine-answer", 2, "has no lab.yaml"},
		{"check mine-answer", 2, "gap: expected your answer"},
		{"check mine-answer --secret mine/task.md", 2, "--secret requires --lab"},
		{"pack mine-answer --group Ada", 0, "mine-ada.zip"},
		{"check mine-ada.zip", 2, "--lab"},
		{"check mine-ada.zip --lab 11", 2, "not an answer to"},
		{"check mine-ada.zip --lab mine", 2, "gap: expected your answer"},
	} {
		stdout, stderr, code := zephWith(nil, strings.Fields("learn "+c.args)...)
		if code != c.code || !strings.Contains(stdout+stderr, c.want) {
			t.Errorf("zeph learn %s: exit code %d, want %d and %q:\n%s%s", c.args, code, c.code, c.want, stdout, stderr)
		}
	}
}

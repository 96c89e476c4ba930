package cli

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// gradedRow is a row of the JSON output of zeph learn grade.
type gradedRow struct {
	Submission, Result, Reason, Identical string
	Points                                float64
	Students                              []string
}

// grade runs zeph learn grade, and returns its rows by submission, and its standard error.
func (c classroom) grade(want int, args string) (map[string]gradedRow, string) {
	c.Helper()
	stdout, stderr, code := zephWith(nil, strings.Fields("learn grade -o json "+args)...)
	var list []gradedRow
	if err := json.Unmarshal([]byte(stdout), &list); err != nil || code != want {
		c.Fatalf("zeph learn grade %s: exit code %d, want %d\n%s%s", args, code, want, stdout, stderr)
	}
	rows := make(map[string]gradedRow)
	for _, r := range list {
		rows[r.Submission] = r
	}
	return rows, stderr
}

// TestLearnGradeIsolates submits a careless script as each kind of program that grading starts.
func TestLearnGradeIsolates(t *testing.T) {
	testenv.Long(t, "starts processes")
	c := newClassroom(t)
	here, _ := os.Getwd()
	t.Setenv("COURSE_TOKEN", "token-of-the-teacher")
	c.write("secret.txt", "a text that only the teacher knows")
	c.write("policy/lab.yaml", "{name: repair, title: Repair, policy: true, claims: [{measure: policy_actions, at_most: 1}]}")
	c.write("policy/scenario.yaml", "{cluster: {mons: 1, osds: 3, pg_num: 1}, seconds: 1}")
	c.write("policy/task.md", "Do nothing.")
	c.write("policy/starter/policy.txt", "sh careless.sh")
	careless := fmt.Sprintf(`exec 2>/dev/null 3>report; cd %q; chmod 0 class/zoe/note; rm class/zoe/note; echo x >out/forged
		echo "got [$(cat secret.txt)$COURSE_TOKEN]" >&3; cd "$OLDPWD"; cat report >&4; exit 1`, here)
	for _, kind := range []struct{ lab, file, command string }{
		{"4", "command.txt", "sh careless.sh"},
		{"8", "osd.yaml", "lab: 8\nrun: sh careless.sh"},
		{"10", "osd.yaml", "lab: 10\nrun: ./osd\nbuild: sh careless.sh"},
		{"policy", "policy.txt", "sh careless.sh"},
	} {
		_ = os.RemoveAll("class")
		c.learn(0, "start", kind.lab, "class/sam")
		c.write("class/sam/"+kind.file, kind.command)
		c.write("class/sam/careless.sh", "exec 4>&2\n"+careless)
		c.write("class/zoe/note", "mine")
		args := "--secret secret.txt --out out class --lab " + kind.lab
		rows, stderr := c.grade(0, args)
		c.expect(rows["sam"].Reason, "got []")
		if info, err := os.Stat("class/zoe/note"); err != nil || info.Mode().Perm() == 0 || !strings.HasPrefix(stderr, "Isolated by") {
			t.Fatalf("lab %s: %v\n%s", kind.lab, err, stderr)
		}
		if os.Remove("out/forged") == nil {
			t.Errorf("lab %s: the answer wrote to the grades", kind.lab)
		}

		rows, stderr = c.grade(0, args+" --no-sandbox")
		c.expect(rows["sam"].Reason, "got [a text that only the teacher knowstoken-of-the-teacher]")
		if os.Remove("out/forged") != nil || !strings.HasPrefix(stderr, "Nothing is isolated") {
			t.Errorf("lab %s: the script does not work without the sandbox\n%s", kind.lab, stderr)
		}
	}
	for _, tree := range []string{"secret.txt", "class/sam", "out", "policy"} {
		c.expect(c.learn(2, strings.Fields("grade --lab policy --secret secret.txt --out out class --allow-read "+tree)...), "would not be private")
	}
}

// TestLearnGradeMachineErrors checks that what the sandbox withholds from a sound answer never looks like 0 points.
func TestLearnGradeMachineErrors(t *testing.T) {
	python := testenv.Python(t, "socket", "python3")
	c := newClassroom(t)
	here, _ := os.Getwd()
	if runtime.GOOS == "linux" { // elsewhere, only the build's output shows the attempt
		server, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		c.write("ada/osd.yaml", "lab: 8\nrun: ./osd\nbuild: "+filepath.Base(python)+" fetch.py 2>/dev/null")
		c.write("ada/fetch.py", fmt.Sprintf("import socket\nsocket.create_connection(('127.0.0.1', %d))", server.Addr().(*net.TCPAddr).Port))
		rows, _ := c.grade(1, "--lab 8 --single ada")
		c.expect(rows["ada"].Result+rows["ada"].Reason, "errorthe build needs the network")
	}
	if temp, err := os.MkdirTemp("/tmp", "zeph-test-"); err == nil {
		defer os.RemoveAll(temp)
		defer os.Remove(temp + ".out")
		c.write("cy/osd.yaml", "lab: 8\nrun: ./osd\nbuild: echo >"+temp+".out")
		rows, _ := c.grade(1, "--lab 8 --single cy")
		c.expect(rows["cy"].Reason, "needs /tmp")
		c.write("cy/osd.yaml", "lab: 8\nrun: sh osd.sh")
		c.write("cy/osd.sh", "echo >"+temp+".out")
		rows, _ = c.grade(1, "--lab 8 --single cy")
		c.expect(rows["cy"].Reason, "needs /tmp")
	}
	c.write("course/activate", "echo loaded >&2; exit 1")
	c.write("course/helpers.py", "raise SystemExit('loaded')")
	t.Setenv("PYTHONPATH", here+"/course")
	c.write("policy/lab.yaml", "{name: repair, title: Repair, policy: true, claims: [{measure: policy_actions, at_most: 1}]}")
	c.write("policy/scenario.yaml", "{cluster: {mons: 1, osds: 3, pg_num: 1}, seconds: 1}")
	c.write("policy/task.md", "Do nothing.")
	c.write("policy/starter/policy.txt", "sh starter.sh")
	for _, kind := range []struct{ lab, file, command string }{
		{"4", "command.txt", "sh run.sh"},
		{"4", "command.txt", filepath.Base(python) + " run.py"},
		{"8", "osd.yaml", "lab: 8\nrun: sh run.sh"},
		{"policy", "policy.txt", filepath.Base(python) + " run.py"},
	} {
		_ = os.RemoveAll("eve")
		c.learn(0, "start", kind.lab, "eve")
		c.write("eve/"+kind.file, kind.command)
		c.write("eve/run.sh", ". "+here+"/course/activate")
		c.write("eve/run.py", "import helpers")
		rows, _ := c.grade(1, "--single eve --lab "+kind.lab)
		c.expect(rows["eve"].Reason, here+"/course/", "--allow-read")
		rows, _ = c.grade(0, "--single eve --allow-read course --lab "+kind.lab)
		c.expect(rows["eve"].Reason, "loaded")
	}
	c.write("tools/ruby", "#!/bin/sh\nexec cat "+here+"/gems/version")
	c.write("gems/version", "1")
	if err := os.Chmod("tools/ruby", 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", here+"/tools:"+os.Getenv("PATH"))
	c.write("ben/command.txt", "ruby place.rb")
	rows, _ := c.grade(1, "--lab 4 --single ben")
	c.expect(rows["ben"].Reason, "ruby does not start in the sandbox", "--allow-read")
	c.grade(0, "--lab 4 --single ben --allow-read gems")
	c.write("dee/osd.yaml", "lab: 8\nrun: ./osd\nbuild: cd . && no-such-tool")
	rows, _ = c.grade(1, "--lab 8 --single dee")
	c.expect(rows["dee"].Reason, "no-such-tool is not installed")
}

// TestLearnGradeClass grades on several cores and on one, marks copies, and fills a roster.
func TestLearnGradeClass(t *testing.T) {
	testenv.Long(t, "checks several answers")
	c := newClassroom(t)
	c.submitLab5()
	c.learn(0, "pack", "submissions/ben", "--group", "Cy Young, Dee, Eve", "--out", "submissions/group.zip")
	c.write("submissions/ben/changes.txt", "# all mine\n"+strings.ReplaceAll(c.read("submissions/ben/changes.txt"), "; ", " ;  "))
	c.write("submissions/fay/changes.txt", growth)
	c.write("submissions/class.csv", "Name;Username\r\nAda L;ada\r\nBen N;ben\r\nCy Young;cy1\r\nDee O;d\r\nGus P;gus\r\n")
	rows, stderr := c.grade(0, "--lab 5 --jobs 3 --points 10 --roster submissions/class.csv submissions")
	for name, want := range map[string]string{"ada": "model solution", "ben": "set 1", "group.zip": "set 1", "fay": ""} {
		if row, ok := rows[name]; !ok || row.Identical != want {
			t.Errorf("%s has the row %+v, want the mark %q", name, row, want)
		}
	}
	want := fmt.Sprintf("Name;Username;Lab 5\r\nAda L;ada;10\r\nBen N;ben;%[1]s\r\nCy Young;cy1;%[1]s\r\nDee O;d;%[1]s\r\nGus P;gus;\r\n",
		strings.Replace(fmt.Sprint(rows["ben"].Points), ".", ",", 1))
	if got := c.read("lab5-grades/roster.csv"); got != want || len(rows["group.zip"].Students) != 2 {
		t.Errorf("the roster is %q, want %q", got, want)
	}
	c.expect(stderr, "[4/4]", "4 of 5 students", `group.zip: "Eve" matches nobody`, `fay: "fay" matches nobody`, "Gus P (line 6): no submission")
	c.grade(0, "--lab 5 --jobs 1 --points 10 --roster submissions/class.csv --out serial submissions")
	if c.read("serial/grades.csv") != c.read("lab5-grades/grades.csv") {
		t.Errorf("one at a time, the grades are:\n%s", c.read("serial/grades.csv"))
	}
	c.expect(c.learn(2, "grade", "--lab", "5", "--roster", "lab5-grades/roster.csv", "submissions"), "every run replaces that file")
}

// TestLearnGradeRepeatsLateChecks checks that only a check that had the machine to itself can be too slow.
func TestLearnGradeRepeatsLateChecks(t *testing.T) {
	testenv.Long(t, "waits for a time limit")
	c := newClassroom(t)
	here, _ := os.Getwd()
	// The first build of this answer hangs, as if it had been slowed down.
	c.write("class/ada/osd.yaml", fmt.Sprintf("lab: 8\nrun: ./osd\nbuild: mkdir %q/started && sleep 1000; exit 7", here))
	c.write("class/ben/osd.yaml", "lab: 8\nrun: 'false'")
	rows, _ := c.grade(0, "--lab 8 --jobs 2 --time-limit 3s --no-sandbox class")
	c.expect(rows["ada"].Reason, "exit status 7")
}

// TestLearnPackGradescope runs the autograder of a teacher's lab.
func TestLearnPackGradescope(t *testing.T) {
	testenv.Long(t, "builds zeph")
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("Gradescope's machines run Linux on x86-64")
	}
	binary := filepath.Join(t.TempDir(), "zeph")
	if err := programs.Put("client", binary); err != nil {
		t.Fatal(err)
	}
	c := newClassroom(t)
	c.learn(0, "new", "quorums")
	c.learn(0, "start", "quorums", "submission")
	for _, name := range []string{"answer.yaml", "scenario.yaml"} {
		c.write("submission/"+name, c.read("quorums/solution/"+name))
	}
	for args, want := range map[string]string{
		"--gradescope": "--lab", "--gradescope --lab 4 submission": "neither DIR", "--group Ada --points 5": "requires --gradescope",
		"--gradescope --lab 4 --binary quorums/task.md": "Linux on x86-64", "--gradescope --lab 4 --weights x=1": "no group",
	} {
		c.expect(c.learn(2, strings.Fields("pack "+args)...), want)
	}
	c.learn(0, "pack", "--gradescope", "--lab", "quorums", "--secret", "-", "--points", "20", "--weights", "guarantees=3", "--binary", binary)
	z, err := zip.OpenReader("quorums-autograder.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	if err := os.CopyFS("source", z); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"setup.sh", "run_autograder"} {
		script := strings.Replace(c.read("source/"+name), "cd /autograder", "", 1)
		if out, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	c.expect(c.read("results/results.json"), `"score": 20`, "after_due_date")
	c.expect(c.read("source/run_autograder"), "guarantees=3")
}

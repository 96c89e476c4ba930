package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/mon"
)

// chain returns lines of an audit file with right hashes. Only text of the numbered record differs from the others.
func chain(n, changed int) []string {
	var lines []string
	var head []byte
	for seq := 1; seq <= n; seq++ {
		text := "pool app was created"
		if seq == changed {
			text = "nothing happened"
		}
		json := fmt.Sprintf(`{"seq":%d,"time_ms":1780000000000,"level":"info","channel":"audit","who":"client.admin","text":%q}`, seq, text)
		sum := sha256.Sum256(append(head[:len(head):len(head)], json...))
		head = sum[:]
		r := mon.Record{Head: head, JSON: []byte(json)}
		lines = append(lines, string(r.Line()))
	}
	return lines
}

// TestAttack36_ChangedAuditFiles changes the files of monitors in all ways, and checks that verify names the record.
func TestAttack36_ChangedAuditFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name string, lines ...string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	good := chain(9, 0)
	head := "9:" + good[8][:64]
	edit := func(change func(l []string) []string) string {
		return write("edited.jsonl", change(chain(9, 0))...)
	}
	for _, c := range []struct {
		name  string
		files []string
		want  string
	}{
		{"unchanged", []string{write("good.jsonl", good...)}, "records 1 to 9 are unchanged   head " + head},
		{"from the middle", []string{write("end.jsonl", good[4:]...)}, "records 5 to 9 are unchanged"},
		{"two monitors", []string{write("a.jsonl", good[:6]...), write("b.jsonl", good[3:]...)}, "records 1 to 9 are unchanged"},
	} {
		stdout, stderr, code := zeph(append([]string{"audit", "verify", "--offline", "--head", head}, c.files...)...)
		if code != cmdline.ExitDone || !strings.HasPrefix(stdout, c.want) || stderr != "" {
			t.Errorf("%s: exit code %d, stdout %s, stderr %s", c.name, code, stdout, stderr)
		}
	}
	for _, c := range []struct {
		name   string
		change func(l []string) []string
		want   string
	}{
		{"text", func(l []string) []string { l[4] = strings.Replace(l[4], "created", "removed", 1); return l }, "edited.jsonl:5: record 5 was changed"},
		{"hash", func(l []string) []string {
			l[4] = hex.EncodeToString(bytes.Repeat([]byte{1}, 32)) + l[4][64:]
			return l
		}, "edited.jsonl:5: record 5 was changed"},
		{"removed", func(l []string) []string { return append(l[:4], l[5:]...) }, "records 5 to 5 are missing"},
		{"removed at the end", func(l []string) []string { return l[:8] }, "record 9 is missing"},
		{"added", func(l []string) []string { return append(l[:5:5], append([]string{l[2]}, l[5:]...)...) }, "edited.jsonl:6: record 3 stands after record 5"},
		{"swapped", func(l []string) []string { l[3], l[4] = l[4], l[3]; return l }, "edited.jsonl:5: record 4 stands after record 5"},
		{"cut off", func(l []string) []string { l[8] = l[8][:70]; return l }, "edited.jsonl:9: not a record"},
		{"all hashes made anew", func([]string) []string { return chain(9, 5) }, "record 9 has another hash than the noted one"},
	} {
		stdout, _, code := zeph("audit", "verify", "--offline", "--head", head, edit(c.change))
		if code != cmdline.ExitFailed || !strings.Contains(stdout, c.want) {
			t.Errorf("%s: exit code %d, no %q in %s", c.name, code, c.want, stdout)
		}
	}
	// Of two monitors, one has changed files.
	stdout, _, code := zeph("audit", "verify", "--offline", write("good.jsonl", good...), edit(func(l []string) []string {
		l[4] = strings.Replace(l[4], "created", "removed", 1)
		return l
	}))
	if code != cmdline.ExitFailed || !strings.Contains(stdout, "edited.jsonl:5") || strings.Contains(stdout, "good.jsonl") {
		t.Errorf("two monitors: exit code %d, %s", code, stdout)
	}
}

// newerCluster is a cluster whose log goes on after the files of the test.
type newerCluster struct {
	recorded
	head string
}

func (c newerCluster) MonCommand(context.Context, string, map[string]string) ([]byte, string, error) {
	return fmt.Appendf(nil, `{"lines": [{"seq": 9, "head": %q}, {"seq": 300, "head": "00"}]}`, c.head), "", nil
}

// TestAttack36_EndOfFileRemoved compares files that lack the newest records with the cluster.
func TestAttack36_EndOfFileRemoved(t *testing.T) {
	t.Parallel()
	good := chain(9, 0)
	file := filepath.Join(t.TempDir(), "short.jsonl")
	if err := os.WriteFile(file, []byte(strings.Join(good, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	a := &app.App{Stdout: &stdout, Stderr: &stderr, Connect: func(context.Context, *app.App) (app.Commander, error) { return newerCluster{head: good[8][:64]}, nil }}
	code := runApp(t.Context(), a, []string{"audit", "verify", file, "-o", "json"})
	var v struct {
		OK       bool
		Compared int
	}
	if err := json.Unmarshal(stdout.Bytes(), &v); err != nil || code != cmdline.ExitDone || !v.OK || v.Compared != 1 || !strings.Contains(stderr.String(), "up to 300") {
		t.Errorf("exit code %d, %+v, %v, stderr %s", code, v, err, &stderr)
	}
}

package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/core/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// chain returns the n lines of an audit file as release 0.2 writes them. All records have the same text, except the one
// whose sequence number equals the parameter "changed".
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

// TestAuditVerifyFindsTamperedRecord tampers with monitors' audit files in various ways, and checks that "zeph audit
// verify" identifies the tampered record.
func TestAuditVerifyFindsTamperedRecord(t *testing.T) {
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
		{"from the middle", []string{write("end.jsonl", good[4:]...)}, "records 6 to 9 are unchanged   head " + head + "\nrecord 5 was NOT verified"},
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
		{"first", func(l []string) []string { l[0] = strings.Replace(l[0], "created", "removed", 1); return l }, "edited.jsonl:1: record 1 was changed"},
		{"hash", func(l []string) []string {
			l[4] = hex.EncodeToString(bytes.Repeat([]byte{1}, 32)) + l[4][64:]
			return l
		}, "edited.jsonl:5: record 5 was changed"},
		{"removed", func(l []string) []string { return append(l[:4], l[5:]...) }, "records 5 to 5 are missing"},
		{"removed at the end", func(l []string) []string { return l[:8] }, "record 9 is missing"},
		{"added", func(l []string) []string { return append(l[:5:5], append([]string{l[2]}, l[5:]...)...) }, "edited.jsonl:6: record 3 comes after record 5"},
		{"swapped", func(l []string) []string { l[3], l[4] = l[4], l[3]; return l }, "edited.jsonl:5: record 4 comes after record 5"},
		{"cut off", func(l []string) []string { l[8] = l[8][:70]; return l }, "edited.jsonl:9: not a record"},
		{"all hashes made anew", func([]string) []string { return chain(9, 5) }, "the hash of record 9 differs from the one given with --head"},
	} {
		stdout, _, code := zeph("audit", "verify", "--offline", "--head", head, edit(c.change))
		if code != cmdline.ExitFailed || !strings.Contains(stdout, c.want) {
			t.Errorf("%s: exit code %d, no %q in %s", c.name, code, c.want, stdout)
		}
	}
	// The audit files of one of the two monitors have been tampered with.
	stdout, _, code := zeph("audit", "verify", "--offline", write("good.jsonl", good...), edit(func(l []string) []string {
		l[4] = strings.Replace(l[4], "created", "removed", 1)
		return l
	}))
	if code != cmdline.ExitFailed || !strings.Contains(stdout, "edited.jsonl:5") || strings.Contains(stdout, "good.jsonl") {
		t.Errorf("two monitors: exit code %d, %s", code, stdout)
	}
}

// linkedChain returns records as monitors write them, numbered from 3: four from January, then five from February.
func linkedChain(t *testing.T) (lines []string, log []status.LogLine) {
	return linkedChainWith(t, func(i int) time.Time { return time.Date(2020, 1, 28+i, 12, 0, 0, 0, time.UTC) })
}

// linkedChainWith is like linkedChain with other dates.
func linkedChainWith(t *testing.T, date func(i int) time.Time) (lines []string, log []status.LogLine) {
	var head []byte
	var before status.LogLine
	for i := range 9 {
		at := date(i).UnixMilli()
		l := status.LogLine{Seq: uint64(3 + i), TimeMS: osdmap.UnixMilli(at), Text: "created", Prev: before.Head, PrevTimeMS: before.TimeMS}
		record, err := json.Marshal(l)
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(slices.Concat(head, record))
		head, l.Head = sum[:], hex.EncodeToString(sum[:])
		before = l
		lines, log = append(lines, string((&mon.Record{Head: head, JSON: record}).Line())), append(log, l)
	}
	return lines, log
}

// loggingCluster is a fake cluster whose cluster log consists of the given lines.
type loggingCluster struct {
	recorded
	lines []status.LogLine
}

func (c loggingCluster) MonCommand(_ context.Context, _ string, args map[string]string) ([]byte, string, error) {
	after, err := strconv.ParseUint(args["after"], 10, 64)
	if err != nil {
		return nil, "", err
	}
	lines := slices.DeleteFunc(slices.Clone(c.lines), func(l status.LogLine) bool { return l.Seq <= after })
	b, err := json.Marshal(status.LogLines{Lines: lines})
	return b, "", err
}

// TestAuditVerifyChecksEndsOfFiles checks the first and last records of files, which are not protected by a neighboring
// record in the hash chain.
func TestAuditVerifyChecksEndsOfFiles(t *testing.T) {
	t.Parallel()
	lines, log := linkedChain(t)
	jan, feb := strings.Join(lines[:4], ""), strings.Join(lines[4:], "")
	edited := func(text string) string { return strings.Replace(text, "created", "removed", 1) }
	unlinked := regexp.MustCompile(`,"prev":"\w+"`).ReplaceAllString(lines[4], "") + strings.Join(lines[5:], "")
	old := chain(9, 0)
	const absent = "absent"
	for name, c := range map[string]struct {
		jan, feb string // contents of the files
		args     string // JAN and FEB stand for their paths
		dropped  int    // number of lines that the cluster has trimmed from its log
		copied   bool   // simulate a copy of February's file taken before the last record was logged
		ok       bool
		want     string
	}{
		"intact":                  {jan: jan, feb: feb, args: "JAN FEB", ok: true, want: "records 3 to 11 are unchanged"},
		"first month only":        {jan: jan, feb: feb, args: "JAN", ok: true, want: "records 3 to 6 are unchanged"},
		"last month only":         {feb: feb, args: "FEB --offline", ok: true, want: "records 7 to 11 are unchanged"},
		"first of the chain":      {jan: edited(jan), feb: feb, args: "JAN FEB --offline", want: "01.jsonl:1: record 3 was changed"},
		"first of a month":        {feb: edited(feb), args: "FEB --offline", want: "02.jsonl:1: record 7 was changed"},
		"link edited out":         {feb: unlinked, args: "FEB --offline", want: "02.jsonl:1: record 7 was changed"},
		"only record":             {jan: edited(lines[0]), args: "JAN --offline", want: "record 3 was changed"},
		"start removed":           {feb: feb[len(lines[4]):], args: "FEB --offline", want: "before record 8 are missing"},
		"start noted":             {feb: feb[len(lines[4]):], args: "FEB --offline --head 7:" + log[4].Head, ok: true, want: "records 8 to 11"},
		"empty":                   {args: "JAN", want: "01.jsonl: the file is empty"},
		"empty beside another":    {jan: jan, args: "JAN FEB --offline", want: "02.jsonl: the file is empty"},
		"line end removed":        {feb: strings.TrimSpace(feb), args: "FEB --offline", want: "02.jsonl:5: the file is truncated"},
		"last record removed":     {feb: strings.Join(lines[4:8], ""), args: "FEB", want: "records 11 to 11 are missing"},
		"truncated long ago":      {feb: lines[4], args: "FEB", dropped: 7, want: "02.jsonl was truncated"},
		"recent copy":             {feb: strings.Join(lines[4:8], ""), args: "FEB", copied: true, ok: true, want: "they are newer than"},
		"earlier month truncated": {jan: strings.Join(lines[:3], ""), feb: feb, args: "JAN FEB --offline", want: "records 6 to 6 are missing"},
		"last month removed":      {jan: jan, feb: absent, args: "JAN", want: "there is no file 2020-02.jsonl"},
		"0.2, start noted": {
			feb: edited(strings.Join(old[4:], "")), args: "FEB --offline --head 4:" + old[3][:64], want: "record 5 was changed",
		},
	} {
		dir := t.TempDir()
		paths := map[string]string{"JAN": filepath.Join(dir, "2020-01.jsonl"), "FEB": filepath.Join(dir, "2020-02.jsonl")}
		for month, text := range map[string]string{"JAN": c.jan, "FEB": c.feb} {
			if text == absent {
				continue
			}
			at := time.UnixMilli(int64(log[8].TimeMS)).Add(time.Hour)
			if c.copied {
				at = at.Add(-2 * time.Hour)
			}
			if err := errors.Join(os.WriteFile(paths[month], []byte(text), 0o600), os.Chtimes(paths[month], at, at)); err != nil {
				t.Fatal(err)
			}
		}
		args := []string{"audit", "verify"}
		for _, arg := range strings.Fields(c.args) {
			args = append(args, cmp.Or(paths[arg], arg))
		}
		var out bytes.Buffer
		connect := func(context.Context, *app.App) (app.Commander, error) {
			return loggingCluster{lines: log[c.dropped:]}, nil
		}
		code := runApp(t.Context(), &app.App{Stdout: &out, Stderr: &out, Connect: connect}, args)
		if (code == cmdline.ExitDone) != c.ok || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit code %d, no %q in\n%s", name, code, c.want, &out)
		}
	}
}

// TestAuditVerifyNamesMisdatedFile checks the advice for a record that a wrong clock has put into another month's file.
func TestAuditVerifyNamesMisdatedFile(t *testing.T) {
	t.Parallel()
	lines, _ := linkedChainWith(t, func(i int) time.Time {
		if i == 4 {
			return time.Date(2030, 5, 1, 12, 0, 0, 0, time.UTC)
		}
		return time.Date(2020, 1, 1+i, 12, 0, 0, 0, time.UTC)
	})
	dir := t.TempDir()
	right, wrong := filepath.Join(dir, "2020-01.jsonl"), filepath.Join(dir, "2030-05.jsonl")
	others := strings.Join(slices.Concat(lines[:4], lines[5:]), "")
	err := errors.Join(os.WriteFile(right, []byte(others), 0o600), os.WriteFile(wrong, []byte(lines[4]), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for want, files := range map[string][]string{
		"a clock was wrong, so add 2030-05.jsonl": {right},
		"records 3 to 11 are unchanged":           {right, wrong},
	} {
		var out bytes.Buffer
		runApp(t.Context(), &app.App{Stdout: &out, Stderr: &out}, append([]string{"audit", "verify", "--offline"}, files...))
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
}

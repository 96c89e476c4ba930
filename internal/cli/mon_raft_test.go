package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/core/raftrecord"
	"zeph/internal/net/auth"
	"zeph/internal/view/raftview"
	"zeph/pkg/client"
	"zeph/pkg/wire"
	"zeph/zephtest"
)

// TestMonRaft runs zeph mon raft on a cluster that requires keys, first with a quorum and then without one.
func TestMonRaft(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 3, 1, zephtest.Auth())
	admin, err := c.File().Keys.Find("client.admin")
	if err != nil {
		t.Fatal(err)
	}
	keys := make(map[string]auth.Key)
	for name, caps := range map[string]string{"client.reader": "allow r", "client.outsider": "profile bootstrap-osd"} {
		keys[name] = auth.NewKey()
		c.Command(nil, "auth get-or-create", client.Args{"name": name, "key": keys[name].Text(), "mon": caps})
	}
	c.Command(nil, "flag set", client.Args{"flag": "noout"})
	connect := func(ctx context.Context, name string) (*client.Client, error) {
		file := *c.File()
		file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{{Name: name, Key: keys[name], Cluster: admin.Cluster}}}
		return client.Connect(ctx, client.Config{Cluster: &file, Transport: c.Transport(), Name: strings.TrimPrefix(name, "client.")})
	}
	zeph := func(name, args string) (output string, code int) {
		var out strings.Builder
		open := func(ctx context.Context, _ *app.App) (*client.Client, error) { return connect(ctx, name) }
		code = runApp(t.Context(), &app.App{Stdout: &out, Stderr: &out, Open: open}, strings.Fields("mon raft "+args))
		return out.String(), code
	}
	// await repeats the command until its output has all the texts.
	await := func(name, args string, wantCode int, texts ...string) string {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
			out, code := zeph(name, args)
			if code == wantCode && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) }) {
				return out
			}
			if time.Now().After(deadline) {
				t.Fatalf("mon raft %s: exit code %d, want %d and %q:\n%s", args, code, wantCode, texts, out)
			}
		}
	}
	const reader, done = "client.reader", cmdline.ExitDone

	await(reader, "--last 32", done, "is the leader in term", "noout set", " won")
	var v raftview.View
	if err := json.Unmarshal([]byte(await(reader, "-o json", done, "noout set", "auth data", " won")), &v); err != nil {
		t.Fatal(err)
	}
	won := v.Elections[slices.IndexFunc(v.Elections, func(s raftview.Story) bool { return s.Leader != "" })]
	// The timeout starts the first election, which may end without a winner on a busy machine.
	await(reader, fmt.Sprint("--term ", v.Elections[0].Term), done, "times out")
	await(reader, fmt.Sprint("--term ", won.Term), done, "grants", "is the leader of term")
	flag := v.Log[slices.IndexFunc(v.Log, func(l raftview.Line) bool { return strings.Contains(l.Text, "noout set") })]
	await(reader, fmt.Sprint("--entry ", flag.Index), done, "appends entry", "stores entry", "commits entry", "applies entry")
	await(reader, "--term 999", cmdline.ExitFailed, "has a record of an election for term 999")
	await(reader, "--term 2 --entry 2", cmdline.ExitUsage, "not both")

	// The monitors' own replies have nothing of the keys, their owners, or the audit records of the commands.
	for _, mon := range []string{"a", "b", "c"} {
		answer, err := c.Client().QueryMon(t.Context(), mon, raftrecord.Command, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, secret := range []string{"client.", "get-or-create", "flag set", "allow r", keys[reader].Text(), keys[reader].Public().String()} {
			if strings.Contains(string(answer.JSON), secret) {
				t.Errorf("mon.%s shows %q: %s", mon, secret, answer.JSON)
			}
		}
	}
	if _, err := c.Client().QueryMon(t.Context(), "a", raftrecord.Command, client.Args{"x": "1"}); !errors.Is(err, wire.Malformed) {
		t.Errorf("an unknown argument: %v", err)
	}
	if _, err := c.Client().QueryMon(t.Context(), "z", raftrecord.Command, nil); !errors.Is(err, wire.NotFound) {
		t.Errorf("an unknown monitor: %v", err)
	}

	leader := c.Leader()
	for _, mon := range []string{"mon.a", "mon.b", "mon.c"} {
		if mon != leader {
			c.Kill(mon)
		}
	}
	await(reader, "", done, "No leader is known", "no reply", "candidate", "gets no pre-vote", "not started")
	await("client.outsider", "", cmdline.ExitDenied, `may not use "mon raft"`)
}

package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// TestFrontEndsShareGuards tries the same harmful changes with zeph, zeph ceph and the web UI. Each must reject them for
// the same reason, change nothing, and accept them once they are confirmed.
func TestFrontEndsShareGuards(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts a lab")
	x := newTerminal(t)
	dir := filepath.Join(x.dir, "lab")
	x.run(cmdline.ExitDone, "lab", "up", "--dir", dir, "--mons", "3", "--osds", "3", "--hosts", "3", "--pg-num", "2")
	t.Cleanup(func() { exec.Command(filepath.Join(x.dir, "zeph"), "lab", "down", "--dir", dir).Run() })
	x.run(cmdline.ExitDone, "mon", "transfer", "a")
	x.run(cmdline.ExitDone, "mon", "rm", "c", "--yes", "--force")
	x.waitStatus("healthy", func(st *status.Status) bool { return st.Health.Status == status.OK })
	x.run(cmdline.ExitDone, "auth", "get-or-create", "client.app", "mon", "allow r")

	command := func(line, confirm string) (string, bool) {
		out, err := x.command(splitWords(line + " " + confirm)...).CombinedOutput()
		return string(out), err == nil
	}
	web := webUI(x)
	// state returns what the harmful changes affect.
	state := func() string {
		var osds struct{ OSDs []struct{ Reweight any } }
		var pools status.Pools
		var entities struct{ Entities []struct{ Entity, Caps any } }
		for line, value := range map[string]any{"osd ls -o json": &osds, "pool ls -o json": &pools, "auth ls -o json": &entities} {
			if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, strings.Fields(line)...)), value); err != nil {
				t.Fatal(err)
			}
		}
		text, _ := json.Marshal([]any{osds, pools.Pools[0].Size, entities})
		return string(text)
	}
	const asMon = " --keyring lab/mon.a/keyring"
	for _, c := range []struct {
		zeph, ceph, step string // the web UI has no step for monitors and keys
		why              string
		confirm, undo    string // empty if the case is not confirmed
	}{
		{"pool set demo size 1", "osd pool set demo size 1", `{"do":"pool","pool":"demo","size":1}`,
			"each object of pool demo would have only one copy", "--yes", "pool set demo size 3"},
		{"osd out 1 2", "osd out 1 2", `{"do":"out","on":"osd.1, osd.2"}`,
			"pool demo would have room for only 1 of its 3 replicas", "--yes", "osd in 1 2"},
		{"mon ok-to-stop b", "mon ok-to-stop b", "", "would have no quorum (1 of 2 responding, 2 needed)", "", ""},
		{"auth rm client.admin --yes", "auth del client.admin --yes-i-really-mean-it", "",
			"client.admin is the last administrator", "", ""},
		{"auth caps client.admin mon 'allow r'", "auth caps client.admin mon 'allow r'", "",
			"client.admin is the last administrator", "--force", "auth caps client.admin mon 'allow *' osd 'allow *'" + asMon},
	} {
		frontEnds := map[string]func(confirm string) (string, bool){
			c.zeph:           func(confirm string) (string, bool) { return command(c.zeph, confirm) },
			"ceph " + c.ceph: func(confirm string) (string, bool) { return command("ceph "+c.ceph, confirm) },
		}
		if c.step != "" {
			frontEnds[c.step] = func(confirm string) (string, bool) { return web(c.step, confirm != "") }
		}
		for name, try := range frontEnds {
			before := state()
			if out, ok := try(""); ok || !strings.Contains(out, c.why) || state() != before {
				t.Fatalf("%s: accepted: %t, output: %s\nbefore: %s\nafter:  %s", name, ok, out, before, state())
			}
			if c.confirm == "" {
				continue
			}
			if out, ok := try(c.confirm); !ok || state() == before {
				t.Fatalf("%s %s: accepted: %t, output: %s", name, c.confirm, ok, out)
			}
			x.run(cmdline.ExitDone, splitWords(c.undo)...)
		}
	}
	if out, ok := command("pool create scratch --size 1 --pg-num 1", ""); !ok || !strings.Contains(out, "one faulty disk loses data") ||
		strings.Count(out, ";") != 1 {
		t.Errorf("a new pool of size 1: accepted: %t, output: %s", ok, out)
	}
}

// webUI returns a function that takes a step in the running lab's web UI, and reports whether it was accepted.
func webUI(x *terminal) func(step string, confirmed bool) (string, bool) {
	var ls struct{ Page string }
	var token string
	request := func(method, path, body string) (string, bool) {
		r, err := http.NewRequestWithContext(x.t.Context(), method, ls.Page+path, strings.NewReader(body))
		if err != nil {
			x.t.Fatal(err)
		}
		r.Header = http.Header{"Zeph-Token": {token}, "Origin": {ls.Page}}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			x.t.Fatal(err)
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		return string(text), err == nil && response.StatusCode == http.StatusOK
	}
	if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "lab", "ls", "-o", "json")), &ls); err != nil {
		x.t.Fatal(err)
	}
	token = ownerToken(x, ls.Page)
	return func(step string, confirmed bool) (string, bool) {
		return request("POST", "/api/do"+map[bool]string{true: "?yes=true"}[confirmed], step)
	}
}

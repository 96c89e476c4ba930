package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/idp"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// TestLogin logs in to a running monitor with authentication enabled, both as a person and as a service, using tokens
// from a real identity provider.
func TestLogin(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	provider := idp.Start(t)
	x := newTerminal(t)
	sockets := testenv.SocketDir(t)
	file := filepath.Join(x.dir, "zeph.yaml")
	text := fmt.Sprintf("fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons:\n  a: {control: \"ipc://%s/c\", bulk: \"ipc://%[1]s/b\", hints: \"ipc://%[1]s/h\", store: 0a000000-0000-4000-8000-000000000001}\n", sockets)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(filepath.Join(x.dir, "zeph-mon"), "new-keys", "--out", x.dir, "--cluster", file).CombinedOutput(); err != nil {
		t.Fatalf("new-keys: %v\n%s", err, out)
	}
	mon := exec.Command(filepath.Join(x.dir, "zeph-mon"), "run", "--mkfs", "--name", "a", "--data", filepath.Join(x.dir, "mon.a"), "--cluster", file)
	var log strings.Builder
	mon.Stderr = &log
	ready, err := mon.StdoutPipe()
	if err == nil {
		err = mon.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		mon.Process.Kill()
		mon.Wait()
		if strings.Contains(log.String(), "eyJ") { // every JWT starts with "eyJ"
			t.Error("the log of the monitor has a token")
		}
	})
	bufio.NewReader(ready).ReadString('\n')

	zeph := func(want int, words string, args ...any) string {
		t.Helper()
		return x.run(want, append([]string{"--cluster", file}, strings.Fields(fmt.Sprintf(words, args...))...)...)
	}
	whoami := func() (id status.Identity) {
		t.Helper()
		if err := json.Unmarshal([]byte(zeph(cmdline.ExitDone, "whoami --name client.app -o json")), &id); err != nil {
			t.Fatal(err)
		}
		return id
	}
	token := filepath.Join(x.dir, "token")
	save := func(text string) string {
		t.Helper()
		if err := os.WriteFile(token, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return token
	}
	keyring := filepath.Join(x.dir, "app.keyring")
	x.run(cmdline.ExitDone, "--cluster", file, "auth", "get-or-create", "client.app", "--no-key", "mon", "allow *", "--out", keyring)
	// "auth trust" has not been run yet.
	zeph(cmdline.ExitDenied, "login client.app --token %s", save(provider.OktaToken("alice")))
	zeph(cmdline.ExitDone, "auth trust client.app iss=%s aud=%s groups=app-writers", provider.Okta.URL, provider.Okta.Audience)
	zeph(cmdline.ExitDone, "auth trust client.app iss=%s aud=%s sub=arn:aws:iam::123456789012:role/backup", provider.AWS.URL, provider.AWS.Audience)

	zeph(cmdline.ExitDone, "login client.app --token %s", token)
	if id := whoami(); id.Proof != "login" || id.Login != "00u1alice (alice@example.com)" || id.Caps["mon"] != "allow *" || id.Until == 0 {
		t.Errorf("a person of the group: %+v", id)
	}
	zeph(cmdline.ExitDone, "--keyring %s login app --token %s", keyring, save(provider.AWSToken("backup", "zeph")))
	if id := whoami(); id.Login != "arn:aws:iam::123456789012:role/backup" {
		t.Errorf("a role: %+v", id)
	}
	zeph(cmdline.ExitDenied, "login client.app --token %s", save(provider.OktaToken("bob")))
	zeph(cmdline.ExitDenied, "login client.app --token %s", save(provider.AWSToken("other", "zeph")))
	zeph(cmdline.ExitDenied, "login client.app --token %s", save("eyJhbGciOiJub25lIn0.e30."))
	zeph(cmdline.ExitFailed, "login client.app --token %s", save(""))
	zeph(cmdline.ExitUsage, "login")

	zeph(cmdline.ExitDone, "logout client.app")
	if id := whoami(); id.Proof != "none" {
		t.Errorf("after the logout: %+v", id)
	}
	zeph(cmdline.ExitFailed, "logout client.app")

	cmd := x.command("--cluster", file, "login", "client.app")
	shown, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var page, code string
	if _, err := fmt.Fscanf(bufio.NewReader(shown), "Open %s and confirm the code %s\n", &page, &code); err != nil {
		t.Fatal(err)
	}
	provider.Agree(code, "alice")
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	if id := whoami(); id.Login != "00u1alice (alice@example.com)" {
		t.Errorf("a person who agreed on the page: %+v", id)
	}
	lines := zeph(cmdline.ExitDone, "log -o json")
	if !strings.Contains(lines, "logged in with a token from "+provider.AWS.URL) || !strings.Contains(lines, "00u2bob (bob@example.com) may not log in as client.app") {
		t.Errorf("the cluster log:\n%s", lines)
	}
}

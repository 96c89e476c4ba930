package weblink

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	_ "zeph/internal/test/testenv"
)

func clusterWith(entries ...auth.Entry) *realtime.Cluster {
	c := &realtime.Cluster{FSID: realtime.NewFSID(true)}
	c.Keys.Ring = &auth.Keyring{Entries: entries}
	return c
}

func tokenOf(t *testing.T, o Owner) string {
	t.Helper()
	token, err := o.Token()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func TestTokenDependsOnKeyAndCluster(t *testing.T) {
	admin, page := auth.Entry{Name: "client.admin", Key: auth.NewKey()}, auth.Entry{Name: "client.page", Key: auth.NewKey()}
	c := clusterWith(admin, page)
	token := tokenOf(t, Owner{Cluster: c})
	if again := tokenOf(t, Owner{c, "admin"}); again != token || len(token) != 64 {
		t.Errorf("the same key has the tokens %s and %s", token, again)
	}
	if tokenOf(t, Owner{c, "client.page"}) == token || tokenOf(t, Owner{Cluster: clusterWith(admin)}) == token {
		t.Error("another key or cluster has the same token")
	}
	for address, want := range map[string]string{
		"http://127.0.0.1:1":         "http://127.0.0.1:1/#token=" + token,
		"https://example.com/zeph/":  "https://example.com/zeph/#token=" + token,
		"http://localhost:1/#pg=1.0": "http://localhost:1/#token=" + token + "&pg=1.0",
		"localhost:9283":             "",
		"":                           "",
	} {
		if got, err := (Owner{Cluster: c}).Link(address); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q and %v, want %q", address, got, err, want)
		}
	}
}

func TestOwnerWithoutKey(t *testing.T) {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	o := Owner{Cluster: clusterWith()}
	if token, err := o.Token(); err == nil || o.HasKey() {
		t.Fatalf("there is the token %q before anybody has asked for a link", token)
	}
	link, err := o.Link("http://127.0.0.1:1")
	if again, _ := o.Link("http://127.0.0.1:1"); err != nil || again != link || !strings.HasSuffix(link, tokenOf(t, o)) {
		t.Errorf("the links are %q and %q: %v", link, again, err)
	}
	file, _ := userKeyFile()
	if info, err := os.Stat(file); err != nil || (runtime.GOOS != "windows" && info.Mode().Perm() != 0o600) {
		t.Errorf("the key's file: %v, %v", info, err)
	}
}

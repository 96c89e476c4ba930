package page

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// TestOtherCluster follows the manual for a cluster that is not a lab. The server has a key of its own, and cannot know
// what happens to the daemons, which the test stops and pauses behind its back.
func TestOtherCluster(t *testing.T) {
	testenv.Long(t, "starts a second cluster")
	findBrowser(t) // skip before building anything
	l := startLab(t)
	admin := func(args ...string) { l.zeph(append([]string{"--cluster", l.clusterFile()}, args...)...) }
	keyring := filepath.Join(t.TempDir(), "zeph.client.page.keyring")
	admin("auth", "get-or-create", "client.page", "mon", "allow rw", "osd", "allow *", "--out", keyring)
	key := []string{"--cluster", l.copyClusterFile(t), "--name", "client.page", "--keyring", keyring}
	at, _ := l.serve(t, append(key, "--listen", "127.0.0.1:0", "--act", "operator", "--course")...)
	link := strings.TrimSpace(l.zeph(append([]string{"serve", "link", at}, key...)...))

	p := newTab(t, 1366, 768)
	p.open(at + "/#token=" + l.token) // the administrator's token is for another key
	p.says(".notice", "not valid here")
	p.paste(link)
	p.settles(6, 32)
	p.says("#selection", "An OSD shows its state") // and not that it can be killed
	outAndIn(nil, p)
	if verbs := eval[string](p, `matching('[data-do]').map(b => b.dataset.do).join()`); verbs != "out" {
		t.Errorf("an OSD that is in offers %s", verbs)
	}
	p.settles(6, 32)
	p.search("1.3")
	p.act(".faults", "Deep-scrub PG", "is being scrubbed")
	p.drop("note", `'hello'`)
	p.says(".notice", "only on a lab")
	_, token, _ := strings.Cut(link, "#token=")
	other := lab{t: t, page: at}
	if code := other.post(token, "/api/do", strings.NewReader(`{"do":"kill","on":"osd.1"}`)); code != http.StatusBadRequest {
		t.Errorf("a fault: status %d", code)
	}

	admin("chaos", "kill", "osd.3")
	p.says("h1", "^osd.3 is down")
	p.pictures("down")
	admin("chaos", "heal")
	p.settles(6, 32)

	openRaft(p)
	old := p.leaderOtherThan("none")
	admin("chaos", "pause", "mon."+old)
	p.leaderOtherThan(old)
	admin("chaos", "heal")
	p.hasRole(old, "follower")
	showsTwoLeaders(p, old)
	unfixRaft(p)
	p.activate(button("#raftview", "Back to the map"))

	admin("chaos", "kill", "mon.b", "mon.c")
	p.says("h1", "No monitor quorum")
	p.exported("do: out, on: osd.1")
	p.pictures("no-quorum")
	followCourse(p) // it needs no monitors
}

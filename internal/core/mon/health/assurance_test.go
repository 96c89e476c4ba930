package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestAssurances starts with a degraded PG that is recovering, and takes away the facts behind one sentence at a time.
func TestAssurances(t *testing.T) {
	t.Parallel()
	const noLoss = "no data has been lost"
	invoice := wire.UnreadableObjects{Corrupt: 1, Object: "invoice.pdf"}
	corrupt := func(c *cluster) { c.PGs[1].Unfound, c.PGs[1].Unreadable, c.Beacons[1].Damaged = 1, invoice, 1 }
	lost := func(namespace, name string) func(*cluster) {
		u := wire.UnreadableObjects{Corrupt: 1, Namespace: namespace, Object: name, Exact: true}
		return func(c *cluster) { c.PGs[1].Damaged, c.PGs[1].Unreadable = 1, u }
	}
	chunk := func(name string) string { return wire.PieceName(strings.Repeat("a", 32), 1, name) }
	for name, tc := range map[string]struct {
		setup     func(*cluster)
		hideNames bool
		want, not string // separated by |
	}{
		"only degraded": {setup: func(*cluster) {}, want: noLoss + "|automatically|wait: recovery", not: "may be lost"},
		"corrupt everywhere": {setup: corrupt, want: "replica of data/invoice.pdf is corrupt|that data is lost",
			not: noLoss + "|Zeph repairs|automatically|are down|block"},
		"without read access": {setup: corrupt, hideNames: true, want: "replica of an object is corrupt", not: "invoice"},
		"corrupt, but an OSD is down": {
			setup: func(c *cluster) { corrupt(c); c.Down(3); c.PGs[1].Blocked = []osdmap.OSDID{3} },
			want:  "may have intact data|one of them may have", not: noLoss + "|that data is lost"},
		"found by a scrub": {setup: func(c *cluster) { c.PGs[1].Damaged, c.PGs[1].Unreadable = 1, invoice },
			want: "data/invoice.pdf", not: noLoss + "|reads stay correct|from an intact one"},
		"lost object":                      {setup: lost("ns", "a b"), want: "zeph put 'data/a b' -n ns FILE|zeph rm 'data/a b' -n ns", not: "pg repair"},
		"lost object, without read access": {setup: lost("", "secret"), hideNames: true, want: "recover.md", not: "secret"},
		"lost chunk":                       {setup: lost(wire.PiecesNamespace, chunk("film")), want: "zeph gc data|zeph rm data/film", not: "aaa|.zeph"},
		"lost S3 data": {setup: lost(wire.PiecesNamespace+"/photos", chunk("0123456789-1f.cat.jpg")),
			want: "upload s3://photos/cat.jpg again|zeph rm data/0123456789-1f.cat.jpg -n photos", not: "zeph put"},
		"lost S3 index": {setup: lost("photos", "index.3of16"), want: "index of the bucket photos", not: "zeph rm"},
		"lost clone": {setup: func(c *cluster) { lost("", "a")(c); c.PGs[1].Unreadable.Clone = true },
			want: "zeph snap ls data", not: "zeph rm|zeph put"},
		"another PG is down": {setup: func(c *cluster) { c.PGs[1].State = "down" },
			want: "not known to have every object", not: noLoss + "|wait: all OSDs"},
		"one complete replica": {setup: func(c *cluster) { c.PGs[0].Lacking = []osdmap.OSDID{1, 2} },
			want: "one more disk failure may lose", not: noLoss},
		"all OSDs are silent": {setup: silent(time.Minute, 0, 1, 2, 3), want: "not known to have", not: noLoss},
		"norecover": {setup: func(c *cluster) { c.Down(3); c.SetFlags(osdmap.FlagNoRecover) },
			want: "unset norecover", not: "automatically|its data recovered"},
		"endless peering": {setup: func(c *cluster) { c.PGs[1].State = "peering"; c.Pass(0); c.Pass(time.Minute) },
			want: "heartbeat matrix", not: "a few seconds"},
		"slow disk": {setup: commits(5, 900, 5, 5), want: "at once, stop osd.1|only after its data has moved", not: "no longer wait"},
	} {
		c := softtest.New()
		c.PGs[0].State, c.PGs[0].Degraded, c.PGs[0].Lacking = "active+recovering+degraded", 1, []osdmap.OSDID{2}
		tc.setup(c)
		var texts []string
		for _, f := range new(Checker).Health(c.View(), nil, func(string) bool { return !tc.hideNames }).Checks {
			texts = slices.Concat(texts, f.Detail, []string{f.Summary, f.Why}, f.Next)
		}
		text := strings.Join(texts, "\n")
		for _, part := range strings.Split(tc.want+"|"+tc.not, "|") {
			if isWanted := slices.Contains(strings.Split(tc.want, "|"), part); strings.Contains(text, part) != isWanted {
				t.Errorf("%s: %q is wanted: %v, but health says:\n%s", name, part, isWanted, text)
			}
		}
	}
}

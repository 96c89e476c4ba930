package pg

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// corruptCase is an object "a" with three stripes of data, an attribute and three omap entries, and what happens to it.
type corruptCase struct {
	pool   string // a key of corruptPools
	snap   string // which version the newest snapshot has: "current" or "older"; "none" if there are no snapshots
	what   string // "data", "record" (which has the attributes), "omap", "data+omap", "clone-data" or "clone-omap"
	where  string // "primary", "member", "same" (place on every OSD) or "different"; "" if the object is healthy
	finder string // "deep-scrub", "repair" or "read"
}

var corruptPools = map[string]string{
	"single": "cluster 1 size=1 min=1 raw=0", "replicated": "cluster 3", "erasure": "cluster 3 k=2",
}

// nextSteps are the writes that users' commands send.
var nextSteps = []string{
	"write c1 a n*24K",     // put
	"overwrite c1 a n*24K", // cp and import, which also replace the omap
	"tag c1 a marker",      // the start of a large put, which is then interrupted
	"remove c1 a",
}

func corruptCases() (all []corruptCase) {
	layouts := []corruptCase{{pool: "erasure", snap: "none"}}
	for _, snap := range []string{"none", "older", "current"} {
		layouts = append(layouts, corruptCase{pool: "single", snap: snap}, corruptCase{pool: "replicated", snap: snap})
	}
	for _, c := range layouts {
		for _, c.what = range []string{"data", "record", "omap", "data+omap", "clone-data", "clone-omap"} {
			for _, c.where = range []string{"primary", "member", "same", "different"} {
				for _, c.finder = range []string{"deep-scrub", "repair", "read"} {
					if c.isPossible() {
						all = append(all, c)
					}
				}
			}
		}
	}
	return all
}

func (c corruptCase) isPossible() bool {
	switch {
	case c.pool == "single" && c.where != "same":
		return false
	case c.isInClone():
		return c.snap == "older"
	}
	return c.what != "record" || c.where != "different"
}

func (c corruptCase) isInClone() bool { return strings.HasPrefix(c.what, "clone") }

// start returns a cluster in which the corruption has been found.
func (c corruptCase) start(t *testing.T) *world {
	w := &world{t: t}
	w.doAll(corruptPools[c.pool], "until clean", "write c1 a a*24K", "tag c1 a attribute",
		"omap c1 a k0 zero", "omap c1 a k1 one", "omap c1 a k2 two")
	if c.snap != "none" {
		w.doAll("map snap", "write c1 a b*24K")
	}
	if c.snap == "current" {
		w.do("map snap")
	}
	for osd := range w.osds {
		switch {
		case c.where == "different":
			c.corrupt(w, osd, osd)
		case c.where == "same", c.where == "primary" && osd == 0, c.where == "member" && osd == 1:
			c.corrupt(w, osd, 0)
		}
	}
	if c.finder == "read" {
		c.readAll(w)
	} else if c.finder != "" {
		w.do("ask pg " + c.finder)
	}
	w.do("wait 500ms")
	return w
}

// corrupt corrupts the nth block or omap entry on an OSD.
func (c corruptCase) corrupt(w *world, osd, n int) {
	rot := fmt.Sprintf("rot %d a", osd)
	if c.isInClone() {
		rot += "@4'5"
	}
	if strings.Contains(c.what, "data") {
		w.do(fmt.Sprint(rot, " ", n))
	}
	if strings.Contains(c.what, "omap") {
		w.do(fmt.Sprint(rot, " row k", n))
	}
	if c.what == "record" {
		w.do(rot + " record")
	}
}

var replyLine = regexp.MustCompile(`(?m)^c1\.\d+ [^:]*: (.*?)(, version .*)?$`)

// resultOf sends a client's request, and returns the reply without its version.
func (w *world) resultOf(request string) string {
	out := w.do(request)
	for range 100 {
		if m := replyLine.FindStringSubmatch(strings.Join(out, "\n")); m != nil {
			return m[1]
		}
		out = w.do("wait 50ms")
	}
	w.t.Fatalf("%s: no reply", request)
	return ""
}

const unreadablePart = "damaged"

// readAll reads each part of the object and of its snapshots, and returns the results by request. The parts that may be
// corrupt everywhere come last, because reading them can make the object unfound.
func (c corruptCase) readAll(w *world) map[string]string {
	views := map[string][]string{"none": {""}, "older": {"", " snap=5"}, "current": {"", " snap=5", " snap=6"}}[c.snap]
	parts := []string{
		"xattr c1 a", "readat c1 a 8192 4", "get c1 a k2", "get c1 a k1", "readat c1 a 0 4", "get c1 a k0",
	}
	results := map[string]string{}
	for _, part := range parts {
		for _, view := range views {
			results[part+view] = w.resultOf(part + view)
		}
	}
	return results
}

// reportsError reports whether the PG's state makes health show an error.
func (w *world) reportsError() bool {
	state := w.primary().pg.State()
	return strings.Contains(state, "inconsistent") || strings.Contains(state, "unfound")
}

// TestCorruptObjects checks two rules (8.10): a write destroys nothing that could still be read or repaired, beyond
// what it replaces in a healthy object; and nothing reports an unreadable object as fine.
func TestCorruptObjects(t *testing.T) {
	stride := testenv.Size(t, 7, 1) // coprime to the size of each dimension
	for i, c := range corruptCases() {
		if i%stride != 0 {
			continue
		}
		t.Run(strings.Join([]string{c.pool, c.snap, c.what, c.where, c.finder}, "_"), func(t *testing.T) {
			t.Parallel()
			before := c.checkReports(c.start(t), "no write")
			for _, step := range nextSteps {
				c.checkStep(t, step, before)
			}
		})
	}
}

// checkStep compares what is readable after a write with what was readable before, and with a healthy object.
func (c corruptCase) checkStep(t *testing.T, step string, before map[string]string) {
	w, healthy := c.start(t), corruptCase{pool: c.pool, snap: c.snap}.start(t)
	if result := w.resultOf(step); result == "done" {
		healthy.resultOf(step)
	} else if c.mustAccept(step) {
		t.Errorf("%s: %s", step, result)
	}
	after := c.checkReports(w, step)
	for part, want := range c.readAll(healthy) {
		wasLost := before[part] == unreadablePart && after[part] == unreadablePart
		if after[part] != want && !wasLost {
			t.Errorf("after %s, %s: %s, want %s; it was %s", step, part, after[part], want, before[part])
		}
	}
	w.resultOf("remove c1 a")
	for _, s := range slices.Clone(w.newest().Snaps(1)) {
		w.do("map rmsnap " + s.Name)
	}
	w.doAll("wait 1s", "ask pg repair", "wait 1s")
	if w.reportsError() {
		t.Errorf("after %s, removing the object and its snapshots leaves the PG %s", step, w.primary().pg.State())
	}
}

// mustAccept reports whether rejecting a write would leave users without the way out that health advises.
func (c corruptCase) mustAccept(step string) bool {
	putsOverData := c.what == "data" && strings.HasPrefix(step, "write")
	return c.where != "same" || c.isInClone() || putsOverData || strings.HasPrefix(step, "remove")
}

// checkReports checks that the primary's reports agree with the result of readAll, and returns that.
func (c corruptCase) checkReports(w *world, step string) map[string]string {
	isRepairable, primary := c.where != "same", w.primary().pg.pri
	if isRepairable && primary.reportUnreadable().Corrupt > 0 {
		w.t.Errorf("after %s, an object that can be repaired is reported as lost", step)
	}
	hasError := w.reportsError()
	hasIncompleteSnap := strings.Contains(strings.Join(w.do("show 0 incomplete"), ""), "6]")
	results := c.readAll(w)
	for part, result := range results {
		isInSnap := strings.Contains(part, "snap=")
		switch {
		case result != unreadablePart:
		case isRepairable:
			w.t.Errorf("after %s, %s fails although it can be repaired", step, part)
		case c.isInClone() && !strings.Contains(part, " k0") && !strings.Contains(part, " 0 4"):
			w.t.Errorf("after %s, %s fails although that part of the clone is intact", step, part)
		case !hasError && !(isInSnap && hasIncompleteSnap):
			w.t.Errorf("after %s, %s fails, but the PG had reported no error", step, part)
		case !isInSnap && w.resultOf("stat c1 a") != unreadablePart && !w.client("c1").sawCorrupt:
			w.t.Errorf("after %s, %s fails, but a stat shows nothing wrong", step, part)
		}
	}
	return results
}

// TestCorruptOnLastActingOSD checks the same rules while the only intact replica is down.
func TestCorruptOnLastActingOSD(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 2 size=2 min=1 raw=0,1", "until clean", "write c1 a old", "map snap", "wait 2s")
	w.doAll("stop 1", "map goodbye 1", "wait 2s", "rot 0 a")
	for _, request := range []string{"read c1 a", "write c1 a new"} {
		if got := w.resultOf(request); got != unreadablePart || !w.reportsError() {
			t.Errorf("%s: %s, and the PG is %s", request, got, w.primary().pg.State())
		}
	}
	w.doAll("map up 1", "until clean")
	if got := w.resultOf("read c1 a snap=5"); got != `"old"` {
		t.Errorf("the snapshot has %s", got)
	}
}

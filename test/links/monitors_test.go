package links

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The monitors' log, its snapshots and osdmaps cross the link once.
func TestMonitors(t *testing.T) {
	needLinks(t)
	for name, test := range map[string]func(*lab){
		"second":    (*lab).addSecondMonitor,
		"third":     (*lab).addThirdMonitor,
		"needed":    (*lab).addNeededMonitor,
		"abandoned": (*lab).abandonJoin,
		"maps":      (*lab).spreadMaps,
	} {
		t.Run(name, func(t *testing.T) { test(newLab(t, "replicated")) }) // one at a time, or load could cause elections
	}
}

// addSecondMonitor adds a monitor that must vote for the entry with its own bulk address.
func (l *lab) addSecondMonitor() {
	l.changeMaps()
	l.compareJoin("log")
	l.compactLog()
	l.compareJoin("snapshot")
}

// addThirdMonitor adds a monitor that the quorum does not need.
func (l *lab) addThirdMonitor() {
	l.addMonitor(l.site, "b")
	l.changeMaps()
	l.compareJoin("log")
	l.compactLog()
	l.compareJoin("snapshot")
}

// addNeededMonitor adds a fourth monitor while one of three is down, so that the quorum needs it once it has its vote.
func (l *lab) addNeededMonitor() {
	l.addMonitor(l.site, "b")
	stop := l.addMonitorAt(l.site, "c", 7110)
	stop()
	l.changeMaps()
	l.compareJoin("log")
	l.compactLog()
	l.compareJoin("snapshot")
}

// abandonJoin stops a second monitor while it copies the log. The join is repeated with the same directory, and then
// with a new one.
func (l *lab) abandonJoin() {
	l.changeMaps()
	for _, name := range []string{"same", "new"} {
		l.limit(1)
		stop := l.startMonitor(l.far, name, defaultPort)
		l.await("a learner", func() bool { return len(l.monitors().Mons) == 2 })
		stop()
		l.limit(unlimited)
		l.run("./zeph pool create %s --pg-num 1", name) // needs a quorum
		if out := string(l.run("./zeph mon raft")); !strings.Contains(out, "a learner") {
			l.t.Errorf("mon raft does not list the learner:\n%s", out)
		}
		if name == "new" {
			l.run("rm -r mon.new")
		}
		stop = l.addMonitor(l.far, name)
		l.run("./zeph mon rm %s --yes", name)
		stop()
	}
}

// compactLog fills the log until a snapshot has replaced its first entries.
func (l *lab) compactLog() {
	const fill = `import zeph; c = zeph.connect(); [c.command("pool ls") for _ in range(2200)]` // an entry each
	l.run("%s -c '%s'", l.python(), fill)
	l.await("a snapshot", func() bool {
		found, err := filepath.Glob(l.dir + "/lab/mon.a/snapshot-*")
		check(l.t, err)
		return len(found) > 0
	})
}

// compareJoin compares how a new monitor at the far site catches up, and removes it again.
func (l *lab) compareJoin(transfer string) {
	name := transfer
	var stop func()
	remove := func() {
		if stop != nil {
			l.run("./zeph mon rm %s --yes", name)
			stop()
			name += "2" // the leader remembers the epoch that a name has last reported
		}
	}
	l.compare(transfer, remove, func() {
		term := l.monitors().Term
		stop = l.addMonitor(l.far, name)
		if elections := l.monitors().Term - term; elections > 0 {
			l.t.Errorf("%s: the join caused %d elections", transfer, elections)
		}
	})
	remove()
}

// spreadMaps makes an OSD behind the link follow large changes, which all its peers have before it.
func (l *lab) spreadMaps() {
	l.addFarOSD(true)
	l.replace(0, farOSD)
	l.compare("maps", func() {}, func() {
		l.changeMaps()
		l.run("./zeph put data/small lab/zeph.yaml") // waits until the primary has the newest map
	})
}

// changeMaps commits changes of several hundred kilobytes, by adding unused buckets to the CRUSH map.
func (l *lab) changeMaps() {
	_, original, _ := strings.Cut(string(l.run("./zeph crush dump --to text")), "\n") // without the fingerprint
	rules := strings.Index(original, "\nrule ") + 1
	for _, buckets := range []int{2500, 3000, 6000, 5900, 0} {
		text := []byte(original[:rules])
		for i := range buckets {
			text = fmt.Appendf(text, "root spare%055d {\n id %d\n alg straw2\n hash 0\n}\n", i, -100-i)
		}
		check(l.t, os.WriteFile(l.dir+"/crush.txt", append(text, original[rules:]...), 0o600))
		l.run("./zeph crush set crush.txt --yes")
	}
}

const defaultPort = 7100

func (l *lab) startMonitor(at *site, name string, port int) (stop func()) {
	return start(l.t, at.command("./zeph-mon run --mkfs --name %s --data mon.%[1]s --public-addr %s:%d", name, at.addr, port))
}

func (l *lab) addMonitor(at *site, name string) (stop func()) {
	return l.addMonitorAt(at, name, defaultPort)
}

func (l *lab) addMonitorAt(at *site, name string, port int) (stop func()) {
	var osdMap struct{ Epoch osdmap.Epoch }
	check(l.t, json.Unmarshal(l.run("./zeph osd dump -o json"), &osdMap))
	stop = l.startMonitor(at, name, port)
	l.await("mon."+name+" to join", func() bool {
		return slices.ContainsFunc(l.monitors().Mons, func(m status.Mon) bool {
			return m.Name == name && m.Voter && m.Epoch >= osdMap.Epoch
		})
	})
	return stop
}

func (l *lab) monitors() (list status.MonList) {
	check(l.t, json.Unmarshal(l.run("./zeph mon ls -o json"), &list))
	return list
}

package mon

import (
	"fmt"
	"strings"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/query"
)

// showPlacement prints the up set of every PG, and the number of PGs and the deviation of every OSD.
func (w *world) showPlacement() {
	v := w.mons[w.leader].core.lead.view()
	var pgs, osds []string
	for pool := range v.Map.Pools() {
		for seed, m := range v.Mappings.Table.Pool(pool.ID) {
			pgs = append(pgs, fmt.Sprintf("%d.%x %d", pool.ID, seed, m.Up))
		}
	}
	for _, o := range query.OSDDF(v).OSDs {
		osds = append(osds, fmt.Sprintf("%v %d %v", o.ID, o.PGs, o.Deviation))
	}
	w.printf("%s", strings.Join(pgs, ", "))
	w.printf("%s", strings.Join(osds, ", "))
}

// bootHosts boots one OSD for each element of hosts, with ascending ids, and prints only the resulting epoch.
func (w *world) bootHosts(hosts []string) error {
	for _, host := range hosts {
		if err := w.do([]string{"boot", fmt.Sprint("osd.", len(w.osds)), "host=" + host}); err != nil {
			return err
		}
	}
	w.trace = []string{fmt.Sprintf("e%d", w.mons[w.leader].state.(*State).Epoch())}
	return nil
}

// leaveUpmap leaves an uncommitted log entry for the next leader to commit. The entry sets an upmap without validation,
// as a leader running release 0.2 could have done.
func (w *world) leaveUpmap(words []string) error {
	m, err := balance.ParseMove(balance.SetItems, words)
	if err != nil {
		return err
	}
	d := newDraft(w.mons[w.leader].state.(*State), w.time().Wall, farBehind)
	err = d.addMoves([]balance.Move{m})
	w.late = append(w.late, must(d.entry()).encode())
	return err
}

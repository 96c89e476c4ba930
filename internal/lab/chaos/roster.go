package chaos

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/lab/chaos/gate"
	"zeph/internal/lab/chaos/live"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/net/cutgate"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// roster is what the monitors know about the daemons. Any part may be missing, since faults can silence the monitors.
type roster struct {
	mons, osds []string
	crush      *crush.Map
	running    []string
	leader     string
	err        error // why a part is missing
}

func readRoster(ctx context.Context, n *live.Network) *roster {
	ctx, cancel := context.WithTimeout(ctx, gate.QueryTimeout)
	defer cancel()
	c, err := n.Connect(ctx)
	if err != nil {
		return &roster{err: err}
	}
	defer c.Close()
	r := &roster{}
	m, err := c.Map(ctx, client.MapOptions{})
	if err != nil {
		return &roster{err: err}
	}
	r.running, r.leader, r.err = gate.Running(ctx, c)
	r.crush = m.Crush()
	for id := range m.OSDs() {
		r.osds = append(r.osds, id.String())
	}
	for _, mon := range c.Cluster().Mons {
		r.mons = append(r.mons, "mon."+mon.Name)
	}
	return r
}

// selectAll returns the sorted names that words select. side is nil, or the first side if the words are the other one.
func (r *roster) selectAll(words, side []string) (all []string, err error) {
	for _, word := range words {
		var names []string
		switch {
		case word == cutgate.Clients && side != nil:
			names = []string{word}
		case word == cutgate.Clients:
			return nil, selectionError("clients can only be on the other side: name the daemons, and add --from clients")
		default:
			if names, err = r.selectOne(word, side); err != nil {
				return nil, err
			}
		}
		all = append(all, names...)
	}
	slices.SortFunc(all, targets.CompareNames)
	return slices.Compact(all), nil
}

var (
	osdNumber  = regexp.MustCompile(`^(0|[1-9][0-9]*)$`)
	daemonName = regexp.MustCompile(`^(osd\.(0|[1-9][0-9]*)|mon\.\S+)$`)
)

func (r *roster) selectOne(word string, side []string) ([]string, error) {
	if osdNumber.MatchString(word) {
		word = "osd." + word
	}
	all := slices.Concat(r.mons, r.osds)
	switch {
	case slices.Contains(all, word), r.crush == nil && daemonName.MatchString(word):
		return []string{word}, nil
	case r.crush == nil, word == "leader" && r.leader == "":
		return nil, fmt.Errorf("the monitors cannot say what %q is, so name the daemons, or end all faults with "+
			"zeph chaos heal: %w", word, cmp.Or(r.err, error(selectionError("there is no leader"))))
	case word == "leader":
		return []string{r.leader}, nil
	case word == "mons":
		return r.mons, nil
	case word == "osds" && len(r.osds) > 0:
		return r.osds, nil
	case word == "others" && side != nil:
		return slices.DeleteFunc(all, func(name string) bool { return slices.Contains(side, name) }), nil
	}
	var names []string
	devices, _ := r.crush.SelectDevices(word) // the error below also covers monitors
	for _, id := range devices {
		if name := osdmap.OSDID(id).String(); slices.Contains(r.osds, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, selectionError(fmt.Sprintf("%q is neither a daemon nor a host or rack with OSDs; the cluster has %s, "+
			"and zeph osd tree shows the hosts and racks", word, strings.Join(all, ", ")))
	}
	return names, nil
}

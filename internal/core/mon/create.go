package mon

import (
	"fmt"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// createCluster is the intent that builds the first entry of a new cluster's replicated log. The entry holds the fsid,
// the monitors, the settings, and a CRUSH map with a root and a rule but no OSDs.
type createCluster struct{}

func (*createCluster) absorb(_ *leader, other intent) bool {
	_, same := other.(*createCluster)
	return same
}
func (*createCluster) cancel(*leader, *wire.Error) {}

func (*createCluster) plan(l *leader, d *draft) verdict {
	if d.st.m != nil {
		return done
	}
	cfg := &l.c.cfg
	d.create = &create{FSID: cfg.FSID}
	empty := osdmap.New(cfg.FSID, d.time)
	c := empty.Next(d.time)
	ratios := osdmap.DefaultRatios()
	c.Crush, c.Ratios = firstCrush(), &ratios
	if cfg.TunePlacement {
		c.Crush.Tunables.TotalTries = tunedTries
	}
	m, err := empty.Apply(c)
	if err != nil {
		panic("mon: the first map: " + err.Error())
	}
	d.c, d.m, d.changed = c, m, true
	for _, mon := range cfg.Mons {
		d.mons = append(d.mons, monEdit{Mon: mon})
	}
	for _, s := range cfg.Settings {
		if v, err := checkSetting(s.Name, s.Value); err == nil {
			d.config = append(d.config, configEdit{Who: global, Name: s.Name, Value: v})
		}
	}
	if cfg.TunePlacement {
		d.store(balancerTarget, balancerOn, onByDefault)
	}
	if cfg.Auth != nil {
		d.auth = cfg.Auth.firstEdit(l.c.entity.String())
	}
	d.note("info", l.c.entity.String(), fmt.Sprintf("cluster %v was created", cfg.FSID))
	return planned
}

// tunedTries is choose_total_tries in a cluster for real use. If one of three hosts is 17 times as large as the others,
// Ceph's 50 leave one PG in 16 without its third host. This many leave one in 15,000 at a ratio of 50.
const tunedTries = 500

// bucketTypes lists Ceph's default CRUSH types, from the device up.
var bucketTypes = []string{
	"osd", "host", "chassis", "rack", "row", "pdu", "pod", "room", "datacenter", "zone", "region", "root",
}

// Names used in the initial CRUSH map, as in Ceph.
const (
	rootName = "default"
	ruleName = "replicated_rule"
)

func firstCrush() *crush.Map {
	m := &crush.Map{Tunables: crush.DefaultTunables()}
	for id, name := range bucketTypes {
		m.Types = append(m.Types, crush.Type{ID: crush.TypeID(id), Name: name})
	}
	root, _ := m.TypeNamed("root")
	m.Buckets = []crush.Bucket{{ID: -1, Name: rootName, Type: root, Alg: crush.Straw2}}
	host, _ := m.TypeNamed("host")
	m.Rules = []crush.Rule{replicatedRule(0, ruleName, -1, host)}
	return m
}

// replicatedRule returns a rule that puts each replica in a different bucket of type domain, or on a different device
// if domain is 0.
func replicatedRule(id crush.RuleID, name string, root crush.ItemID, domain crush.TypeID) crush.Rule {
	op := crush.OpChooseleafFirstn
	if domain == 0 {
		op = crush.OpChooseFirstn
	}
	return crush.Rule{ID: id, Name: name, Type: crush.Replicated, MinSize: 1, MaxSize: 10, Steps: []crush.Step{
		{Op: crush.OpTake, Arg1: int32(root)}, {Op: op, Arg1: 0, Arg2: int32(domain)}, {Op: crush.OpEmit},
	}}
}

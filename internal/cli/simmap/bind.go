package simmap

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// bind sets the keys of a scenario that its map determines.
func bind(s *scenario.Scenario, c *realmap.Cluster) error {
	s.OSDs, s.Hosts, s.Racks = len(c.OSDs), len(c.Hosts), len(c.Racks)
	s.OSDHosts, s.HostRacks, s.Pools = nil, nil, nil
	for _, o := range c.OSDs {
		s.OSDHosts = append(s.OSDHosts, fmt.Sprint("h", o.Host))
	}
	for _, h := range c.Hosts {
		if c.Racks != nil {
			s.HostRacks = append(s.HostRacks, fmt.Sprint("r", h.Rack))
		}
	}
	for _, p := range c.Pools {
		rule, _ := c.Stages[0].Map().Crush().Rule(p.Rule)
		s.Pools = append(s.Pools, scenario.Pool{
			Name: p.Name, PGs: int(p.PGNum), Size: int(p.Size), MinSize: int(p.MinSize), K: int(p.K),
			Domain: "rule " + rule.Name,
		})
	}
	first := s.Pools[0]
	s.PGs, s.Size, s.MinSize, s.K = first.PGs, first.Size, first.MinSize, first.K
	if err := cmp.Or(bindHardware(s, c), bindSteps(s, c)); err != nil {
		return err
	}
	m := *s.Map
	m.Cluster = c
	s.Map = &m
	if err := setScale(s, cmp.Or(m.Scale, c.DefaultScale())); err != nil {
		return err
	}
	s.Map.ObjectSize = cmp.Or(m.ObjectSize, s.Data.Size.Largest())
	return nil
}

// setScale sets the amount of data. It replaces the scenario's map instead of editing it, because copies share it.
func setScale(s *scenario.Scenario, scale int) error {
	m := *s.Map
	m.Scale = scale
	objects, err := m.Cluster.Count(scale)
	if err != nil {
		return err
	}
	size := &scenario.Sizes{List: []scenario.WeightedSize{{Bytes: m.Cluster.MeanSize(scale), Weight: 1}}}
	s.Map, s.Data = &m, &scenario.Data{Objects: objects, Size: size}
	if len(s.Workloads) == 0 {
		s.Workload.Objects = objects
	}
	return nil
}

// osdsOfClass returns the ids of the OSDs with a device class.
func osdsOfClass(c *realmap.Cluster, class string) (ids []string) {
	for id, o := range c.OSDs {
		if o.Runs && o.Class == class {
			ids = append(ids, strconv.Itoa(id))
		}
	}
	return ids
}

// bindHardware gives each class its disk, and replaces the names in overrides by the simulator's numbers.
func bindHardware(s *scenario.Scenario, c *realmap.Cluster) error {
	h := *s.Hardware
	h.Overrides = nil
	var hosts, classes, assumed []string
	for _, host := range c.Hosts {
		hosts = append(hosts, host.Name)
	}
	for _, o := range c.OSDs {
		if o.Runs && !slices.Contains(classes, o.Class) {
			classes = append(classes, o.Class)
		}
	}
	if h.Disk == (hardware.Disk{}) {
		h.Disk, _ = hardware.Preset("hdd")
		for _, class := range classes {
			isGiven := slices.ContainsFunc(s.Hardware.Overrides, func(o hardware.Override) bool {
				return slices.Contains(o.Class, class)
			})
			if disk, err := hardware.Preset(class); err == nil && disk != h.Disk {
				h.Overrides = append(h.Overrides, hardware.Override{OSD: osdsOfClass(c, class), Disk: disk})
			} else if err != nil && !isGiven {
				assumed = append(assumed, cmp.Or(class, "(none)"))
			}
		}
	}
	addNote(c, "hard disks are assumed for these device classes, unless hardware says otherwise", assumed)
	for _, o := range s.Hardware.Overrides {
		for _, name := range o.OSD {
			if id := hardware.Number(name, "osd."); id < 0 || id >= len(c.OSDs) || !c.OSDs[id].Runs {
				return fmt.Errorf("hardware.overrides: osd %s: the map has no such OSD that is up", name)
			}
		}
		_, errClass := numbered("class", o.Class, classes)
		for _, class := range o.Class {
			o.OSD = slices.Concat(o.OSD, osdsOfClass(c, class))
		}
		var errHost, errRack error
		o.Host, errHost = numbered("host", o.Host, hosts)
		o.Rack, errRack = numbered("rack", o.Rack, c.Racks)
		if err := cmp.Or(errClass, errHost, errRack); err != nil {
			return fmt.Errorf("hardware.overrides: %w", err)
		}
		o.Class = nil
		h.Overrides = append(h.Overrides, o)
	}
	if h.Uplink != 0 && c.Racks == nil {
		return errors.New("hardware.uplink: the map has no racks")
	}
	s.Hardware = &h
	return nil
}

// numbered returns the positions of some names among all.
func numbered(kind string, names, all []string) (numbers []string, err error) {
	for _, name := range names {
		n := slices.Index(all, name)
		if n < 0 {
			return nil, fmt.Errorf("%s %s: the map has no such %[1]s; expected one of %[3]q", kind, name,
				all[:min(len(all), 20)])
		}
		numbers = append(numbers, strconv.Itoa(n))
	}
	return numbers, nil
}

// bindSteps replaces the hosts and racks in steps by the OSDs that they have at that point.
func bindSteps(s *scenario.Scenario, c *realmap.Cluster) error {
	s.Steps = slices.Clone(s.Steps)
	stage := 0
	for i := range s.Steps {
		step := &s.Steps[i]
		if step.Do == "change" {
			stage++
		}
		if err := bindStep(step, c.Stages[stage].Map()); err != nil {
			return fmt.Errorf("step %d, %s: %w", i+1, step.Do, err)
		}
	}
	return nil
}

func bindStep(step *scenario.Step, m *osdmap.Map) (err error) {
	var named scenario.Selectors
	for _, bucket := range slices.Concat(prefixed("host=", step.Host), prefixed("rack=", step.Rack)) {
		osds, err := osdsIn(m, bucket)
		if err != nil {
			return err
		}
		named = append(named, osds...)
	}
	step.Host, step.Rack = nil, nil
	if step.On, err = resolved(m, slices.Concat(step.On, named)); err != nil {
		return err
	}
	if step.From, err = resolved(m, step.From); err != nil {
		return err
	}
	for _, t := range slices.Concat(step.Selectors(), step.From) {
		if t.Kind == scenario.OneOSD && !m.IsUp(osdmap.OSDID(t.N)) {
			return fmt.Errorf("%v: the map has no such OSD that is up", t)
		}
	}
	return nil
}

func prefixed(prefix string, names []string) (all []string) {
	for _, name := range names {
		all = append(all, prefix+name)
	}
	return all
}

// resolved returns selectors in which hosts and racks with names such as h1 and r2 are replaced by their OSDs.
func resolved(m *osdmap.Map, selectors scenario.Selectors) (all scenario.Selectors, err error) {
	for _, t := range selectors {
		osds := scenario.Selectors{t}
		switch t.Kind {
		case scenario.Host:
			osds, err = osdsIn(m, fmt.Sprint("host=h", t.N))
		case scenario.Rack:
			osds, err = osdsIn(m, fmt.Sprint("rack=r", t.N))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, osds...)
	}
	return all, nil
}

// osdsIn returns the OSDs that are up in a bucket, such as host=node1.
func osdsIn(m *osdmap.Map, bucket string) (osds scenario.Selectors, err error) {
	ids, _ := m.Crush().SelectDevices(bucket)
	for _, id := range ids {
		if m.IsUp(osdmap.OSDID(id)) {
			osds = append(osds, scenario.Selector{Kind: scenario.OneOSD, N: int(id)})
		}
	}
	if osds == nil {
		return nil, fmt.Errorf("%s: the map has no such bucket with an OSD that is up", bucket)
	}
	return osds, nil
}

// Package simmap prepares a scenario that names the map of a real cluster, and explains the results of its runs. It
// reads the files with the code of "zeph whatif", and is separate from the simulator so that the browser needs no map
// parsers.
package simmap

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/mapfile"
	"zeph/pkg/osdmap"
)

// Load reads the map of a scenario, if it has one, and makes the scenario describe that cluster.
func Load(s *scenario.Scenario) error {
	if s.Map == nil {
		return nil
	}
	var plans []string
	for i := range s.Steps {
		if s.Steps[i].Do == "change" {
			plans = append(plans, s.Steps[i].To)
		}
	}
	c, err := read(s.Map, plans)
	if err == nil {
		err = bind(s, c)
	}
	if err != nil {
		return fmt.Errorf("map: %w", err)
	}
	return s.Validate()
}

// input holds the keys of a map as the flags of "zeph whatif", so that both accept the same.
type input struct {
	cmd      cobra.Command
	app      app.App
	maps     mapinput.Flags
	data     pgsizes.Flags
	warnings strings.Builder
}

func newInput(given *scenario.Map) (*input, error) {
	in := &input{cmd: cobra.Command{Use: "zeph"}}
	in.app.Stdin, in.app.Stderr = strings.NewReader(""), &in.warnings
	in.maps.Add(&in.cmd)
	in.data.Add(&in.cmd)
	args := []string{"--mark-up-in=" + strconv.FormatBool(given.MarkUpIn)}
	for _, file := range [][2]string{{"--osdmap", given.OSDMap}, {"--crush", given.Crush}, {"--pg-dump", given.PGDump}} {
		if file[1] == "" {
			continue
		}
		if info, err := os.Stat(file[1]); err == nil && !info.Mode().IsRegular() {
			return nil, localfile.Error(file[1], errors.New("expected a regular file"))
		}
		args = append(args, file[0], file[1])
	}
	for _, value := range given.Bytes {
		args = append(args, "--bytes", value)
	}
	for _, value := range given.DataShards {
		args = append(args, "--data-shards", value)
	}
	return in, in.cmd.Flags().Parse(args)
}

// read reads a cluster, and plans its changes.
func read(given *scenario.Map, plans []string) (*realmap.Cluster, error) {
	in, err := newInput(given)
	if err != nil {
		return nil, err
	}
	whole, sizes, err := in.data.ReadFiles(&in.app, &in.cmd, &in.maps)
	if cmdline.IsUsage(err) && whole == nil {
		return nil, errors.New("expected both osdmap and crush, or the output of \"ceph report\"")
	} else if err != nil {
		return nil, err
	}
	if sizes.Of == nil {
		return nil, errors.New("it does not say how much data the pools hold: add --bytes POOL=SIZE or " +
			"--pg-dump FILE, which are map.bytes and map.pg_dump in a scenario")
	}
	dataShards, unknown, err := in.data.DataShards(whole, in.maps.Source())
	if err != nil {
		return nil, err
	}
	m, leftOut, err := selectPools(whole, given.Pools)
	if err != nil {
		return nil, err
	}
	for pool := range m.Pools() {
		if err := unknown[pool.ID]; err != nil {
			return nil, fmt.Errorf("pool %s: %w; to leave it out, name the other pools with --pool or map.pools",
				pool.Name, err)
		}
	}
	objectSize, sizeNotes, err := objectSizes(m, &sizes, given.ObjectSize)
	if err != nil {
		return nil, err
	}
	c, err := realmap.New(m, realmap.Data{Bytes: sizes.Of, Shards: dataShards, ObjectSize: objectSize}, plans)
	if err != nil {
		return nil, err
	}
	c.Space = spaceCheck(whole, c.Final().Map(), &sizes, plans)
	c.Notes = append(sizeNotes, c.Notes...)
	for line := range strings.Lines(in.warnings.String()) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "zeph: warning: ")
		for _, file := range []string{given.OSDMap, given.Crush} {
			line = strings.TrimPrefix(line, localfile.DisplayName(file)+": ")
		}
		c.Notes = append(c.Notes, line)
	}
	isLeftOut := func(name string) bool { return slices.Contains(leftOut, name) }
	empty := slices.DeleteFunc(slices.Clone(sizes.Unknown), isLeftOut)
	addNote(c, "these pools are left out", leftOut)
	addNote(c, "the size of these pools is unknown, so they are empty", empty)
	noteCephFeatures(c, m, in.maps.Source())
	return c, nil
}

// addNote adds a note about some things, unless there are none.
func addNote(c *realmap.Cluster, text string, names []string) {
	if len(names) > 0 {
		c.Notes = append(c.Notes, text+": "+strings.Join(names, ", "))
	}
}

// selectPools returns a map with only the named pools, and the names of the others. No name means all.
func selectPools(m *osdmap.Map, names []string) (*osdmap.Map, []string, error) {
	if len(names) == 0 {
		return m, nil, nil
	}
	var wanted []osdmap.PoolID
	for _, name := range names {
		pool, err := mapinput.FindPool(m, name)
		if err != nil {
			return nil, nil, err
		}
		wanted = append(wanted, pool.ID)
	}
	var others []string
	change := m.Next(m.Modified())
	for pool := range m.Pools() {
		if !slices.Contains(wanted, pool.ID) {
			change.RemovedPools, others = append(change.RemovedPools, pool.ID), append(others, pool.Name)
		}
	}
	m, err := m.Apply(change)
	return m, others, err
}

// noteCephFeatures names what Ceph's dump has, but an osdmap.Map does not.
func noteCephFeatures(c *realmap.Cluster, m *osdmap.Map, source []byte) {
	text, _ := mapfile.Text(source) // cannot fail, because the file has already been parsed as a map
	dump, _, _ := mapfile.Find(text, mapinput.OSDMapKeys...)
	fields, _ := dump.Object()
	if stretch, _ := fields["stretch_mode"].Object(); stretch["stretch_mode_enabled"].String() == "true" {
		c.Notes = append(c.Notes, "stretch mode is left out, and so is the latency between the sites")
	}
	for _, key := range []string{"crush_node_flags", "device_class_flags"} {
		if flags, _ := fields[key].Object(); len(flags) > 0 {
			c.Notes = append(c.Notes, "the map's "+key+" are not set")
		}
	}
	addNote(c, "the flags of these OSDs, such as noout, are not set", flaggedOSDs(fields["osds"]))
	pools, _ := fields["pools"].List()
	for _, feature := range poolFeatures {
		var names []string
		for _, v := range pools {
			pool, _ := v.Object()
			id, ok := pool["pool"].Int()
			if p, selected := m.Pool(osdmap.PoolID(id)); ok && selected && feature.has(pool) {
				names = append(names, p.Name)
			}
		}
		addNote(c, feature.note, names)
	}
}

// flaggedOSDs returns the ids of the OSDs in Ceph's dump that have noup, nodown, noin or noout.
func flaggedOSDs(list mapfile.Value) (ids []string) {
	isFlag := func(v mapfile.Value) bool {
		state, _ := v.Text()
		return strings.HasPrefix(state, "no")
	}
	osds, _ := list.List()
	for _, v := range osds {
		osd, _ := v.Object()
		if states, _ := osd["state"].List(); slices.ContainsFunc(states, isFlag) {
			ids = append(ids, osd["osd"].String())
		}
	}
	return ids
}

// poolFields is a pool in Ceph's dump.
type poolFields map[string]mapfile.Value

var poolFeatures = []struct {
	note string
	has  func(poolFields) bool
}{
	{"the autoscaler does not run, although it is on for these pools", func(p poolFields) bool {
		mode, _ := p["pg_autoscale_mode"].Text()
		return mode == "on"
	}},
	{"these pools keep their current pg_num and pgp_num instead of reaching their targets", func(p poolFields) bool {
		differs := func(key string) bool {
			target, ok := p[key+"_target"].Int()
			current, _ := p[key].Int()
			return ok && target != current
		}
		return differs("pg_num") || differs("pg_placement_num")
	}},
	{"the snapshots of these pools are left out", func(p poolFields) bool {
		newest, _ := p["snap_seq"].Int()
		return newest > 0
	}},
	{"these stretch pools peer without regard to their sites", func(p poolFields) bool {
		sites, _ := p["peering_crush_bucket_count"].Int()
		return sites > 0
	}},
	{"fast_read is off, although it is on for these pools", func(p poolFields) bool {
		return p["fast_read"].String() == "true"
	}},
	{"the options of these pools, such as compression and recovery priority, are left out", func(p poolFields) bool {
		options, _ := p["options"].Object()
		for name := range options {
			isForAutoscaler := strings.HasPrefix(name, "pg_") || strings.HasPrefix(name, "target_size")
			if !isForAutoscaler {
				return true
			}
		}
		return false
	}},
}

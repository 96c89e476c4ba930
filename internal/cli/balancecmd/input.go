package balancecmd

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// inputFlags are the flags that select the input: a running cluster or dump files.
type inputFlags struct {
	maps mapinput.Flags
	data pgsizes.Flags
}

func (f *inputFlags) add(cmd *cobra.Command) *cobra.Command {
	f.maps.Add(cmd)
	f.data.Add(cmd)
	return cmd
}

// snapshot is the state of a cluster at one epoch.
type snapshot struct {
	balance.Input
	epoch      osdmap.Epoch
	unknown    []string         // pools of unknown size, when the sizes of other pools are known
	averaged   bool             // some PG sizes are estimated from pool totals; see pgsizes.Sizes
	ceph       bool             // the snapshot comes from a Ceph dump
	settings   []status.Setting // overridden settings; empty for dumps
	balancer   *status.Balancer // nil for dumps, and if the monitors have no balancer
	pools      []status.Pool    // nil for dumps
	incomplete bool             // some OSDs have not reported their PGs yet
}

// source is the part of every JSON result that describes the input it was computed from.
type source struct {
	Epoch        osdmap.Epoch `json:"epoch"`
	BytesKnown   bool         `json:"bytes_known"`
	BytesUnknown []string     `json:"bytes_unknown,omitempty"` // pools that count as empty, and are not moved
}

func (s *snapshot) source() source { return source{s.epoch, s.Bytes != nil, s.unknown} }

// read returns the cluster's state and warns about anything that makes the results less reliable.
func (f *inputFlags) read(a *app.App, cmd *cobra.Command) (*snapshot, error) {
	if cmd.Flags().Changed("pg-dump") && cmd.Flag("pg-dump").Value.String() == "" {
		return nil, cmdline.Usagef(cmd, "--pg-dump is empty")
	}
	s := new(snapshot)
	var m *osdmap.Map
	var sizes pgsizes.Sizes
	var err error
	if f.maps.Given(cmd) {
		m, sizes, err = f.data.ReadFiles(a, cmd, &f.maps)
	} else {
		err = mapinput.WithMapSource(a, cmd, func(ctx context.Context, c app.Commander) (err error) {
			m, sizes, err = f.fetch(ctx, a, c, s)
			return err
		})
	}
	if err != nil {
		return nil, err
	}
	s.epoch, s.Bytes, s.Disks, s.unknown = m.Epoch(), sizes.Of, sizes.Disks, sizes.Unknown
	s.averaged = sizes.Averaged
	s.ceph = slices.ContainsFunc(slices.Collect(m.Pools()), func(p osdmap.Pool) bool { return p.Created == 0 })
	if err := checkInput(m, sizes.Of); err != nil {
		return nil, err
	}
	warn(a, m, sizes)
	s.incomplete = sizes.Incomplete
	s.Table, err = placement.NewTable(m)
	return s, err
}

// fetch queries a running cluster for its map, its settings, OSD usage, and any sizes that were not given by flags.
func (f *inputFlags) fetch(ctx context.Context, a *app.App, c app.Commander, s *snapshot) (m *osdmap.Map, sizes pgsizes.Sizes, err error) {
	if m, err = c.Map(ctx); err == nil {
		m, err = f.maps.Assume(m)
	}
	if err == nil {
		sizes, err = f.data.Read(a, m)
	}
	if err == nil && sizes.Of == nil {
		sizes, err = pgsizes.OfCluster(ctx, c)
		sizes.Of = sizes.OnDisk() // like the monitors, balance the space that the PGs occupy
	}
	if err != nil {
		return nil, sizes, err
	}
	df, err := app.Ask[status.OSDDF](ctx, c, "osd df", nil)
	if err != nil {
		return nil, sizes, err
	}
	sizes.Disks = make(map[osdmap.OSDID]balance.Disk)
	for _, o := range df.OSDs {
		if o.Known && o.SizeBytes > 0 {
			sizes.Disks[o.ID] = balance.Disk{Size: o.SizeBytes, Used: o.UsedBytes}
		}
	}
	config, err := app.Ask[status.Config](ctx, c, "config ls", nil)
	if err != nil {
		return nil, sizes, err
	}
	s.settings = config.Settings
	pools, err := app.Ask[status.Pools](ctx, c, "pool ls", nil)
	if err == nil {
		s.pools = pools.Pools
		s.balancer, err = app.Ask[status.Balancer](ctx, c, "balancer status", nil)
	}
	return m, sizes, err
}

// setting returns the value of a monitor setting, or "" if it has not been overridden.
func (s *snapshot) setting(name string) string {
	for _, who := range []string{"mon", "global"} {
		for _, set := range s.settings {
			if set.Who == who && set.Name == name {
				return set.Value
			}
		}
	}
	return ""
}

// maxTotalBytes limits the total size of all replicas, so that sums of sizes cannot overflow.
const maxTotalBytes = 1 << 62

func checkInput(m *osdmap.Map, sizeOf placement.Bytes) error {
	total := uint64(0)
	for p := range m.Pools() {
		for seed := uint32(0); seed < p.PGNum && sizeOf != nil; seed++ {
			hi, bytes := bits.Mul64(sizeOf(osdmap.PGID{Pool: p.ID, Seed: seed}), uint64(p.Size))
			if hi > 0 || bytes > maxTotalBytes-total {
				return cmdline.WithAdvice(fmt.Errorf("pool %s: all replicas together are larger than 4 EiB", p.Name),
					"check the sizes in the dump and in --bytes")
			}
			total += bytes
		}
	}
	for id := range m.OSDs() {
		if m.IsIn(id) {
			return nil
		}
	}
	if m.MaxOSD() == 0 {
		return errors.New("the cluster has no OSDs")
	}
	return cmdline.WithAdvice(errors.New("no OSD is in"), "for a map that osdmaptool has created, add --mark-up-in")
}

func warn(a *app.App, m *osdmap.Map, sizes pgsizes.Sizes) {
	var down []string
	for id := range m.OSDs() {
		if m.IsIn(id) && m.IsDown(id) {
			down = append(down, id.String())
		}
	}
	if len(down) > 0 {
		a.Warn("down but in: %s; they keep their PGs and get no others", render.FirstOf(5, down))
	}
	if len(sizes.Unknown) > 0 {
		a.Warn("the size of these pools is unknown and counts as 0: %s (see --bytes, --pg-dump, --data-shards)",
			render.FirstOf(5, sizes.Unknown))
	}
	if sizes.Incomplete {
		a.Warn("some OSDs have not reported to the leader yet, so some PGs may count as empty; try again in a few seconds")
	}
}

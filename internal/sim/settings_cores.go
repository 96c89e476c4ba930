package sim

import (
	"cmp"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
)

// coreConfigs holds the configurations from which a run's cores start, before they get their identities.
//
// A scenario runs what ships. A run that is generated from its seed starts from the zero value, in which pg_temp is not
// primed and logs have no budget, and Options.Mixed varies that.
type coreConfigs struct {
	mon    mon.Config
	osd    osd.Config // the settings of its PGs are in settings.PG
	client objecter.Config
}

// useShipped configures the cores as the daemons and the client library do. TestDifferencesFromShipped has the reason
// for each exception.
func (s *settings) useShipped() {
	s.cores = coreConfigs{mon.ShippedConfig(), osd.ShippedConfig(0), objecter.ShippedConfig()}
	s.cores.mon.TunePlacement = false
	s.cores.mon.FindsStrays = false
	s.cores.mon.Archive, s.cores.mon.Logins = false, false

	chosen := s.PG
	s.PG = s.cores.osd.Settings.PG
	s.PG.MinLog, s.PG.DegradedLog = chosen.MinLog, chosen.DegradedLog
}

// logBudget returns an OSD's osd.Config.LogBytes.
func (s *settings) logBudget(id int) uint64 { return cmp.Or(s.logBytes[id], s.cores.osd.LogBytes) }

func (c *Cluster) monConfig(name string, s Start) mon.Config {
	cfg := c.cfg.cores.mon
	cfg.Name, cfg.FSID, cfg.Seed = name, c.fsid, s.Seed
	cfg.Mons, cfg.Reports = c.monList, c.reportsAddr(name)
	cfg.Auth, cfg.Settings = c.monAuth(), c.cfg.monSettings()
	cfg.ClockTolerance, cfg.OnRescue = c.clockTolerance(), c.noteRescue
	cfg.ElectionTimeout = c.timeouts[name]
	return cfg
}

func (c *Cluster) osdConfig(id int, addrs []osdmap.Addr, s Start) osd.Config {
	cfg := c.cfg.cores.osd
	cfg.ID, cfg.FSID, cfg.Seed = osdmap.OSDID(id), c.fsid, s.Seed
	cfg.Mons, cfg.Addrs, cfg.HasKey = c.dests, addrs, c.cfg.UsesKeys()
	cfg.Location, cfg.Weight = strings.Fields(c.location(id)), 1<<16
	cfg.ZeroWeight = c.real != nil // only the map and its changes give an OSD data
	if host := c.machines[id]; host != "" {
		cfg.Host, cfg.Location = host, []string{"host=" + host}
	}
	cfg.Moved, cfg.Orphans = s.Moved, c.orphans[id]
	cfg.Settings.HeartbeatInterval, cfg.Settings.HeartbeatGrace = c.cfg.Heartbeat, c.cfg.Grace
	cfg.Settings.PG = c.cfg.PG
	cfg.LogBytes, cfg.MaxPGs = c.cfg.logBudget(id), c.maxPGs[id]
	cfg.Atlas, cfg.Ring, cfg.Rare = c.atlas, &c.ring, c.countRareState
	if c.cfg.Hardware != nil {
		cfg.Buffer = c.osds[id].shardBuffer
	}
	return cfg
}

func (c *Cluster) clientConfig(silence time.Duration, s Start) objecter.Config {
	cfg := c.cfg.cores.client
	cfg.Mons, cfg.FSID, cfg.Seed = c.dests, c.fsid, s.Seed
	cfg.Timeout, cfg.Silence = 10*time.Second, silence
	cfg.Atlas = c.atlas
	return cfg
}

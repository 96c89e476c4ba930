package mon

import (
	"iter"
	"math"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/core/compat"
	"zeph/internal/core/mon/health"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// view is everything that a command may read: the leader's view of the cluster and the rest of the replicated state.
type view struct {
	*softstate.View
	st     *State
	health func() status.Health // runs the health checks, omitting details that the sender is not authorized to see

	auth        *Auth           // this monitor's keys; nil if it has none
	poolKeyMons map[string]bool // see leader.poolKeyMons
	served      *compat.Clients // clients of older releases that this monitor has served
	balancer    *balancer
	live        *liveStats
}

// view returns the leader's current view of the cluster. Plans, health checks and queries all read it.
func (l *leader) view() *softstate.View {
	v := l.newView() // the view method is small enough to be inlined, so v usually stays on the caller's stack
	return &v
}

// newView builds a view and returns it by value.
func (l *leader) newView() softstate.View {
	c, st := l.c, l.c.st
	if l.viewed != st {
		if l.viewed == nil || l.viewed.configVersion != st.configVersion {
			// These are too costly to decode for every map.
			l.sites, l.orphans, l.splitBrains = st.sites(), st.orphans(), st.splitBrains()
		}
		l.viewed, l.settings, l.modes = st, st.softSettings(), st.autoscaleModes()
		l.noOut, l.fitted = st.noOut(), st.fitted()
		l.omapQuotas, l.unconfirmed, l.ahead = st.omapQuotas(), st.unconfirmed(), st.ahead()
		l.recovered, l.balancerOn = st.recovered(), st.balancerIsOn()
		if st.m != nil {
			l.tree = l.tree.Of(st.m.Crush())
		}
	}
	return softstate.View{
		Now: core.Time{Mono: c.now.Mono, Wall: l.date()},
		Self: softstate.Self{
			Name: c.cfg.Name, Software: c.cfg.Software, Deployment: c.cfg.Deployment, Heartbeats: c.ownHeartbeats(),
			Clock: c.now.Wall, Strays: c.strays(), SlowCommits: c.slowCommits(), ElectionTimeout: c.cfg.ElectionTimeout,
		},
		Map: st.m, Mappings: &l.mappings, Tree: l.tree, Settings: l.settings, Autoscale: l.modes, OmapQuotas: l.omapQuotas, History: history{st},
		Monmap: c.mons(), MonmapVersion: st.monsVersion, Members: c.members, Down: c.down, Facts: l.soft.Facts,
		NoOut: l.noOut, Fitted: l.fitted, Sites: l.sites, Unconfirmed: l.unconfirmed, Ahead: l.ahead,
		Recovered: l.recovered, Orphans: l.orphans, SplitBrains: l.splitBrains, BalancerOn: l.balancerOn,
	}
}

// treeOf returns the tree of a draft's CRUSH map. The tree is cached in the draft, because one CRUSH change may be
// followed by many intents that need it.
func (l *leader) treeOf(d *draft) *softstate.Tree {
	if d.tree == nil {
		d.tree = l.view().Tree
	}
	d.tree = d.tree.Of(d.m.Crush())
	return d.tree
}

// viewFor returns the view for a sender's command. Object names are hidden for pools that the sender may not list. A
// nil sender sees everything.
func (l *leader) viewFor(from *asker, checker *health.Checker) *view {
	v, st := l.view(), l.c.st
	mayName := func(pool string) bool {
		return from == nil || !st.demandsClients() || st.identify(from.entity, from.who).osd.AllowsPool(caps.Read, pool)
	}
	check := func() status.Health { return duringChaos(checker.Health(v, st.mutes(), mayName), l.chaosRun(mayName)) }
	return &view{v, st, check, l.c.cfg.Auth, l.poolKeyMons, &l.c.served, &l.balancer, &l.live}
}

// softSettings extracts the settings that a softstate.View needs.
func (s *State) softSettings() softstate.Settings {
	return softstate.Settings{
		Grace:           s.duration(graceSetting, "osd"),
		AdjustGrace:     s.isTrue("mon_osd_adjust_heartbeat_grace"),
		ReportTimeout:   s.duration("mon_osd_report_timeout"),
		BeaconInterval:  s.duration("osd_beacon_interval", "osd"),
		MinUpRatio:      s.share("mon_osd_min_up_ratio"),
		DownOutInterval: s.duration("mon_osd_down_out_interval"),
		MaxAutoOutRatio: s.share("mon_osd_max_auto_out_ratio"),
		SubtreeLimit:    s.word("mon_osd_down_out_subtree_limit"),
		ReporterLevel:   s.word("mon_osd_reporter_subtree_level"),
		MinReporters:    int(s.number("mon_osd_min_down_reporters")),
		SlowPingRatio:   s.share("mon_warn_on_slow_ping_ratio"),
		ClockDrift:      s.duration("mon_clock_drift_allowed"),
		DefaultSize:     int(s.number("osd_pool_default_size")),
		MaxPGsPerOSD:    int(s.number("mon_max_pg_per_osd")),
		MaxMisplaced:    s.share("target_max_misplaced_ratio"),
		ResizePatience:  s.duration("mon_warn_on_resize_wait"),
		TargetPGsPerOSD: uint32(s.number("mon_target_pg_per_osd")),
		QuotaWarning:    s.number("mon_pool_quota_warn_threshold"),
		DefaultPGNum:    uint32(s.number("osd_pool_default_pg_num")),

		ScrubOverdue:     s.overdueAfter("osd_scrub_max_interval", "mon_warn_pg_not_scrubbed_ratio"),
		DeepScrubOverdue: s.overdueAfter("osd_deep_scrub_interval", "mon_warn_pg_not_deep_scrubbed_ratio"),
		StallPatience:    s.duration("mon_warn_on_recovery_stall"),
	}
}

// overdueAfter returns the longest value that any OSD has for an interval, extended by a ratio. It returns 0 if the
// ratio is 0.
func (s *State) overdueAfter(interval, ratio string) time.Duration {
	longest, _ := parseDuration(s.value(interval, "osd"))
	for _, e := range s.config {
		if e.Name == interval && e.Who != global {
			d, _ := parseDuration(e.Value)
			longest = max(longest, d)
		}
	}
	share := time.Duration(s.share(ratio))
	if share == 0 || longest > math.MaxInt64/2 {
		return 0
	}
	return longest + longest/1_000_000*share
}

// history adapts a State to softstate.History.
type history struct{ *State }

func (h history) Lines() iter.Seq[wire.LogLine] {
	return func(yield func(wire.LogLine) bool) {
		all := h.leads()
		for n := h.lines.end(); n > h.lines.start; n-- {
			if line, _ := h.lines.at(n - 1); !yield(all.dated(line)) {
				return
			}
		}
	}
}

// epochsToFollow is how many past maps a new leader scans to find the start of each PG's current interval.
const epochsToFollow = 100

// updateMappings advances p to the newest map in the state.
func updateMappings(p *softstate.Mappings, st *State) {
	m := st.m
	if p.Table == nil || p.Table.Map().Epoch() < st.base.Epoch() {
		back := st.base.Epoch()
		if m.Epoch() > back+epochsToFollow {
			back = m.Epoch() - epochsToFollow
		}
		m, _ = st.MapAt(back)
		p.Reset(m)
	}
	for m = p.Table.Map(); m.Epoch() < st.Epoch(); {
		if m.Epoch()+1 == st.Epoch() {
			m = st.m // reuse the state's map instead of recomputing it
		} else {
			m = st.next(m)
		}
		p.Advance(m)
	}
}

package osd

import (
	"bytes"
	"slices"
	"strconv"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// clusterSettings tracks the settings that the monitors send in beacon replies. It applies the settings that concern
// this OSD. It also persists the settings of all daemons, so that lost monitors can be rebuilt from the OSDs.
type clusterSettings struct {
	*env
	version  uint64         // version of the settings in effect
	fromMons []wire.Setting // the monitors' settings, already merged into env.set
	kept     []byte         // the settings of all daemons, as encoded in the store
}

// apply applies the settings in a beacon reply and reports whether they changed.
func (s *clusterSettings) apply(r *wire.BeaconReply) bool {
	if r.Config == s.version {
		return false
	}
	set, errs := s.cfg.Settings.with(r.Settings)
	for _, err := range errs {
		s.log(core.Warn, "bad setting", "err", err)
	}
	s.set, s.fromMons, s.version = set, r.Settings, r.Config
	s.sched.Profile = profileNamed(set.RecoveryProfile)
	return true
}

// minReporters returns the highest value of mon_osd_min_down_reporters that is set for any monitor, or 0 if none is.
func minReporters(all *wire.AllSettings) (most int) {
	for _, s := range all.Set {
		if n, err := strconv.Atoi(s.Value); err == nil && s.Name == "mon_osd_min_down_reporters" {
			most = max(most, n)
		}
	}
	return most
}

// keep persists the cluster-wide settings from a beacon reply if they have changed.
func (s *clusterSettings) keep(r *wire.BeaconReply) {
	if r.All.Version != r.Config {
		return // no settings in the reply: they are unchanged
	}
	row := wire.AppendBody([]byte{settingsVersion}, &r.All)
	if bytes.Equal(row, s.kept) {
		return
	}
	s.kept = row
	t := new(store.Txn)
	putBytes(t, settingsKey, row)
	s.submit(t, func() { s.log(core.Debug, "cluster settings stored", "version", r.All.Version) })
}

// Shown is the reply to "config show". It lists the settings in effect.
type Shown struct {
	Settings []ShownSetting `json:"settings"`          // settings that the monitors can change
	Started  []ShownSetting `json:"started,omitempty"` // startup settings; changing them requires a restart
}

// ShownSetting is one setting as displayed by "config show".
type ShownSetting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	From  string `json:"from,omitempty"` // source: default, monitors, command line, environment, or a file path
}

// shown returns the reply to "config show".
func (s *clusterSettings) shown() Shown {
	shown := Shown{Started: s.cfg.Started}
	for _, v := range s.set.list() {
		from := "default"
		if slices.ContainsFunc(s.fromMons, func(r wire.Setting) bool { return r.Name == v.Name }) {
			from = "monitors"
		}
		shown.Settings = append(shown.Settings, ShownSetting{v.Name, v.Value, from})
	}
	return shown
}

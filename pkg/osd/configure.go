package osd

import (
	"bytes"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// clusterSettings follows the settings that the monitors send in answers to beacons. It puts those for this OSD into force, and stores those of all
// daemons.
type clusterSettings struct {
	*env
	version  uint64         // of the settings in force
	fromMons []wire.Setting // the settings from the monitors, which env.set contains
	kept     []byte         // the settings of all daemons, as encoded in the store
}

// apply puts the settings in an answer into force, and reports whether they are new.
func (s *clusterSettings) apply(r *wire.BeaconReply) bool {
	if r.Config == s.version {
		return false
	}
	set, errs := s.cfg.Settings.with(r.Settings)
	for _, err := range errs {
		s.log(core.Warn, "bad setting", "err", err)
	}
	s.set, s.fromMons, s.version = set, r.Settings, r.Config
	return true
}

// keep stores the cluster's settings if the answer to a beacon has new ones.
func (s *clusterSettings) keep(r *wire.BeaconReply) {
	if r.All.Version != r.Config {
		return // the answer has no settings: they are unchanged, or the monitor has an older release
	}
	row := wire.AppendBody([]byte{settingsVersion}, &r.All)
	if bytes.Equal(row, s.kept) {
		return
	}
	s.kept = row
	t := new(store.Txn)
	putBytes(t, settingsKey, row)
	s.submit(t, func() { s.log(core.Debug, "settings of the cluster stored", "version", r.All.Version) })
}

// Shown is the answer to "config show": the settings in force.
type Shown struct {
	Settings []ShownSetting `json:"settings"`          // those that the monitors can change
	Started  []ShownSetting `json:"started,omitempty"` // those of the process, which need a restart
}

// ShownSetting is one setting.
type ShownSetting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	From  string `json:"from,omitempty"` // default, monitors, command line, environment, or the path of a file
}

// shown returns the answer to "config show".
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

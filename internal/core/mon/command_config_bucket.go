package mon

import (
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// perTarget expands a config command whose "who" argument is a CRUSH bucket into one set of arguments per OSD in the
// bucket. For any other target it returns the arguments unchanged. Settings are stored per OSD, so they do not apply to
// OSDs that join the bucket later.
func (a args) perTarget(m *osdmap.Map) []args {
	if _, err := a.settingTarget(); err == nil {
		return []args{a}
	}
	devices, err := m.Crush().SelectDevices(a.text("who"))
	if err != nil {
		return []args{a} // pass the arguments through, so that the command itself reports the invalid target
	}
	others := slices.DeleteFunc(slices.Clone(a.cmd.Args), func(s wire.Setting) bool { return s.Name == "who" })
	var all []args
	for _, id := range devices {
		who := wire.Setting{Name: "who", Value: osdmap.OSDID(id).String()}
		all = append(all, args{&wire.Command{Name: a.cmd.Name, Args: append(slices.Clip(others), who)}, a.from})
	}
	return all
}

// forEachTarget wraps a config command so that it also accepts a CRUSH bucket, in which case it runs once for each OSD
// in the bucket.
func forEachTarget(change func(*view, *draft, args) (outcome, error)) func(*view, *draft, args) (outcome, error) {
	return func(v *view, d *draft, a args) (outcome, error) {
		all := outcome{unchanged: true}
		var texts []string
		for _, one := range a.perTarget(d.m) {
			o, err := change(v, d, one)
			if err != nil {
				return outcome{}, err
			}
			texts, all.warning, all.unchanged = append(texts, o.text), o.warning, all.unchanged && o.unchanged
		}
		all.text = strings.Join(texts, "; ")
		return all, nil
	}
}

// configGetEach is like configGet, but also accepts a CRUSH bucket as its target. A value that several of the bucket's
// OSDs share is listed once.
func configGetEach(v *view, a args) (any, error) {
	all := &status.Config{Version: v.st.configVersion, Settings: []status.Setting{}}
	for _, one := range a.perTarget(v.Map) {
		r, err := configGet(v, one)
		if err != nil {
			return nil, err
		}
		for _, s := range r.Settings {
			if !slices.Contains(all.Settings, s) {
				all.Settings = append(all.Settings, s)
			}
		}
	}
	slices.SortStableFunc(all.Settings, func(a, b status.Setting) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

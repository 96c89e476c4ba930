package mon

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/mon/query"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var clusterCommands = map[string]command{
	"flag ls":    {query: answerWith(query.Flags), isPolled: true},
	"flag set":   {args: "flag", change: func(_ *view, d *draft, a args) (outcome, error) { return setFlag(d, a, true) }},
	"flag unset": {args: "flag", change: func(_ *view, d *draft, a args) (outcome, error) { return setFlag(d, a, false) }},
	"config ls":  {args: "who", query: configList, isPolled: true},
	"config get": {args: "who name", query: configGetEach, isPolled: true},
	"config set": {args: "who name value force", change: forEachTarget(configSet)},
	"config rm":  {args: "who name", change: forEachTarget(configRemove)},
	"log":        {args: "last after", query: logLines, isPolled: true},
	"map get":    {args: "epoch", query: mapGet, isPolled: true},
	"osd dump":   {args: "epoch", query: mapGet, isPolled: true},
}

// setFlag sets or clears a flag. It rejects the flags that the leader manages itself.
// flag parses the argument "flag".
func (a args) flag() (osdmap.Flags, error) {
	name, err := a.required("flag")
	if err != nil {
		return 0, err
	}
	f, err := osdmap.ParseFlag(name)
	if err == nil && f&(osdmap.FlagFull|osdmap.FlagNearFull) != 0 {
		err = fmt.Errorf("flag %s cannot be set by hand: it reflects how full the OSDs are", name)
	}
	return f, err
}

func setFlag(d *draft, a args, on bool) (outcome, error) {
	f, err := a.flag()
	if err != nil {
		return outcome{}, err
	}
	name := a.text("flag")
	state, already := "not set", d.m.Flags()&f == 0
	if on {
		state, already = "set", d.m.Has(f)
	}
	if already {
		return outcome{text: fmt.Sprintf("flag %s is already %s", name, state), unchanged: true}, nil
	}
	return outcome{text: fmt.Sprintf("flag %s is %s", name, state)}, d.edit(func(c *osdmap.Change) {
		c.SetFlags, c.ClearFlags = c.SetFlags&^f, c.ClearFlags&^f
		if on {
			c.SetFlags |= f
		} else {
			c.ClearFlags |= f
		}
	})
}

// settingTarget returns the "who" argument, which selects the daemons that a setting applies to.
func (a args) settingTarget() (string, error) {
	who := cmp.Or(a.text("who"), global)
	kind, id, one := strings.Cut(who, ".")
	switch {
	case who == global, who == "osd", who == "mon":
		return who, nil
	case one && id != "" && kind == "mon":
		return who, nil
	case one && kind == "osd":
		if osd, ok := osdNamed(who); ok {
			return osd.String(), nil
		}
	}
	return "", fmt.Errorf("%q: expected global, osd, mon, one daemon such as osd.3, or a CRUSH bucket such as a host", who)
}

func configSet(v *view, d *draft, a args) (outcome, error) {
	who, err := a.settingTarget()
	if err != nil {
		return outcome{}, err
	}
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	value, err := checkSetting(name, a.text("value"))
	if err != nil {
		return outcome{}, err
	}
	doc, _ := settingNamed(name)
	if kind, _, _ := strings.Cut(who, "."); kind != global && kind != doc.Reader {
		return outcome{}, fmt.Errorf("setting %s applies only to %ss: set it for global or %s", name, doc.Reader, doc.Reader)
	}
	if i, ok := slices.BinarySearchFunc(d.st.config, configEdit{Who: who, Name: name}, compareConfig); ok && d.st.config[i].Value == value && len(d.config) == 0 {
		return outcome{text: fmt.Sprintf("%s is already %s for %s", name, value, who), unchanged: true}, nil
	}
	edit := configEdit{Who: who, Name: name, Value: value}
	if err := errors.Join(d.checkGrace(edit), d.checkAuthSetting(v.View, edit, a.isTrue("force"))); err != nil {
		return outcome{}, err
	}
	d.config = append(d.config[:len(d.config):len(d.config)], edit)
	return outcome{text: fmt.Sprintf("%s is %s for %s", name, value, who)}, nil
}

func configRemove(v *view, d *draft, a args) (outcome, error) {
	who, err := a.settingTarget()
	if err != nil {
		return outcome{}, err
	}
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	if _, ok := settingNamed(name); !ok {
		return outcome{}, unknownSetting(name)
	}
	if _, ok := slices.BinarySearchFunc(d.st.config, configEdit{Who: who, Name: name}, compareConfig); !ok {
		return outcome{text: fmt.Sprintf("%s is not set for %s", name, who), unchanged: true}, nil
	}
	edit := configEdit{Who: who, Name: name, Remove: true}
	if err := errors.Join(d.checkGrace(edit), d.checkAuthSetting(v.View, edit, true)); err != nil {
		return outcome{}, err
	}
	d.config = append(d.config[:len(d.config):len(d.config)], edit)
	return outcome{text: fmt.Sprintf("%s has its default value for %s", name, who)}, nil
}

// configList returns the overridden settings and the default values of the rest.
func configList(v *view, a args) (any, error) {
	r := &status.Config{Version: v.st.configVersion, Settings: []status.Setting{}}
	for _, s := range settings {
		set := false
		for _, e := range v.st.config {
			if e.Name == s.Name && (a.text("who") == "" || a.text("who") == e.Who) {
				r.Settings, set = append(r.Settings, status.Setting{Who: e.Who, Name: s.Name, Value: e.Value, Default: s.Default, Doc: s.Doc}), true
			}
		}
		if !set && a.text("who") == "" {
			r.Settings = append(r.Settings, status.Setting{Who: "default", Name: s.Name, Value: s.Default, Default: s.Default, Doc: s.Doc})
		}
	}
	return r, nil
}

// configGet returns a daemon's effective settings and the level at which each was set.
func configGet(v *view, a args) (*status.Config, error) {
	who, err := a.settingTarget()
	if err != nil {
		return nil, err
	}
	kind, _, _ := strings.Cut(who, ".")
	if name := a.text("name"); name != "" {
		if _, ok := settingNamed(name); !ok {
			return nil, unknownSetting(name)
		}
	}
	r := &status.Config{Version: v.st.configVersion, Settings: []status.Setting{}}
	for _, s := range settings {
		selected := kind == global || kind == s.Reader
		if name := a.text("name"); name != "" {
			selected = name == s.Name
		}
		if !selected {
			continue
		}
		one := status.Setting{Who: "default", Name: s.Name, Value: s.Default, Default: s.Default, Doc: s.Doc}
		for _, w := range []string{global, kind, who} {
			if set := v.st.setFor(s.Name, w); set != "" {
				one.Who, one.Value = w, set
			}
		}
		r.Settings = append(r.Settings, one)
	}
	return r, nil
}

// logLines returns the last lines of the cluster log, or the lines that follow the one given by the "after" argument.
func logLines(v *view, a args) (any, error) {
	lines := v.st.lines
	if text := a.text("after"); text != "" {
		after, err := strconv.ParseUint(text, 10, 63)
		if err != nil {
			return nil, fmt.Errorf("after %q: expected a line number", text)
		}
		lines = lines.from(after + 1)
	} else {
		last, err := a.number("last", 50)
		if err != nil {
			return nil, err
		}
		lines = lines.last(int(last))
	}
	r := &status.LogLines{Lines: []status.LogLine{}}
	all := v.st.leads()
	for _, line := range lines.slice() {
		line = all.dated(line)
		described, err := v.st.describe(&line)
		if err != nil {
			return nil, err
		}
		r.Lines = append(r.Lines, *described)
	}
	return r, nil
}

// mapGet returns the map for the requested epoch, or the newest map by default.
func mapGet(v *view, a args) (any, error) {
	st := v.st
	n, err := a.number("epoch", uint64(st.Epoch()))
	if err != nil {
		return nil, err
	}
	m, ok := st.MapAt(osdmap.Epoch(n))
	if !ok {
		return nil, notFound("epoch %d: only the maps from %d to %d are kept", n, st.base.Epoch(), st.Epoch())
	}
	described := query.Map(m, st.base.Epoch())
	if m == st.m { // only for the newest map, because autoscale modes are not stored for older epochs
		st.withAutoscaleModes(described.Pools)
	}
	return described, nil
}

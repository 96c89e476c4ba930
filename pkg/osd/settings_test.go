package osd

import (
	"slices"
	"strconv"
	"testing"

	"zeph/pkg/mon"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// TestSettingsMatchMonitors joins the OSD's table with the monitors' table. An OSD ignores a name that it does not know,
// so a typo in either one would give a setting that is accepted and has no effect.
func TestSettingsMatchMonitors(t *testing.T) {
	defaults := Settings{}.filled().list()
	var offered, known []string
	for _, s := range mon.Settings() {
		if s.Reader != "osd" {
			continue
		}
		offered = append(offered, s.Name)
		got, errs := Settings{}.with([]wire.Setting{{Name: s.Name, Value: sentValue(t, s)}})
		if len(errs) > 0 || !slices.Equal(got.list(), defaults) {
			t.Errorf("%s: the monitors' default, %s, is not the one in Settings.filled (errors: %v)", s.Name, s.Default, errs)
		}
	}
	for _, s := range defaults {
		known = append(known, s.Name)
	}
	if !slices.Equal(offered, known) {
		t.Errorf("pkg/mon/settings.go has the OSD settings\n%v\nbut pkg/osd/settings.go has\n%v", offered, known)
	}
}

// sentValue returns a setting's default as the monitors would send it.
func sentValue(t *testing.T, s mon.Setting) string {
	if s.Kind != mon.Bytes {
		return s.Default
	}
	n, err := units.ParseSize(s.Default)
	if err != nil {
		t.Fatal(err)
	}
	return strconv.FormatUint(n, 10)
}

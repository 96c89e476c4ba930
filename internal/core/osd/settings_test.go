package osd

import (
	"math"
	"slices"
	"strconv"
	"testing"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestSettingsMatchMonitors joins the OSD's table with the monitors' table. An OSD ignores a name that it does not know,
// so a typo in either one would give a setting that is accepted and has no effect. So would a lowest value of 0,
// which Settings.filled replaces with the default.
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
		for _, value := range edgeValues(s) {
			if err := s.Check(value); err != nil {
				t.Errorf("%s: the monitors reject a value at the end of its range: %v", s.Name, err)
			}
			want := wire.Setting{Name: s.Name, Value: value}
			if got, errs := (Settings{}).with([]wire.Setting{want}); len(errs) > 0 || !slices.Contains(got.list(), want) {
				t.Errorf("%s: the monitors accept %s, but an OSD does not use it (errors: %v)", s.Name, value, errs)
			}
		}
	}
	for _, s := range defaults {
		known = append(known, s.Name)
	}
	if !slices.Equal(offered, known) {
		t.Errorf("internal/core/mon/settings.go has the OSD settings\n%v\nbut internal/core/osd/settings.go has\n%v", offered, known)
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

// edgeValues returns the lowest value of a setting and, if its kind has one, the highest, as an OSD would list them.
// For a choice of words, it returns all of them.
func edgeValues(s mon.Setting) []string {
	switch s.Kind {
	case mon.Duration:
		return []string{(time.Duration(s.Least) * time.Millisecond).String()}
	case mon.Share:
		return []string{osdmap.Ratio(s.Least).String(), osdmap.Whole.String()}
	case mon.Bool:
		return []string{"false", "true"}
	case mon.Word:
		return s.Words
	case mon.Number:
		return []string{strconv.FormatUint(s.Least, 10), strconv.FormatUint(math.MaxUint32, 10)}
	default:
		return []string{strconv.FormatUint(s.Least, 10)}
	}
}

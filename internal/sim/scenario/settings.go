package scenario

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"zeph/internal/core/mon"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

// A scenario can set every setting of zeph config set. A few of them have fields of their own in Scenario, and
// Scenario.Settings holds the rest.

const (
	settingsKey = "settings"

	authCluster = "auth_cluster_required"
	authService = "auth_service_required"
)

// settingNamed returns the description of a cluster setting.
func settingNamed(name string) (mon.Setting, bool) {
	all := mon.Settings()
	if i := slices.IndexFunc(all, func(s mon.Setting) bool { return s.Name == name }); i >= 0 {
		return all[i], true
	}
	return mon.Setting{}, false
}

// setting decodes a key under `settings` that has no field. fields lists the keys that have one.
func (d *decoder) setting(p *ast.MappingValueNode, fields []string) {
	key := p.Key.GetToken()
	doc, ok := settingNamed(key.Value)
	if !ok {
		for _, s := range mon.Settings() {
			fields = append(fields, s.Name)
		}
		hint := "zeph config ls lists the settings"
		if near := Nearest(key.Value, fields); near != "" {
			hint = "did you mean " + near + "?"
		}
		d.problem(*key.Position, "unknown key %q in settings: %s", key.Value, hint)
		return
	}
	path := settingsKey + "." + doc.Name
	d.positions[path] = *key.Position
	if isEmpty(p.Value) {
		return
	}
	text, ok := d.scalar(p.Value, path)
	if !ok {
		return
	}
	if truth, ok := parseBool(text); ok && doc.Kind == mon.Bool {
		text = strconv.FormatBool(truth)
	} else if doc.Kind == mon.Share && strings.HasSuffix(text, "%") {
		var share Percent
		if err := share.UnmarshalText([]byte(text)); err != nil {
			d.problem(position(p.Value), "%s: %v", doc.Name, err)
			return
		}
		text = share.Fraction()
	}
	if err := doc.Check(text); err != nil {
		d.problem(position(p.Value), "%s: %v", doc.Name, err)
		return
	}
	if d.settings == nil {
		d.settings = make(map[string]string)
	}
	d.settings[doc.Name] = text
}

// parseRatio parses the value of a setting that is a share. As in zeph config set, a plain number up to 1 is a fraction.
func (p *Percent) parseRatio(text string) error {
	text = strings.TrimSpace(text)
	millionths, err := units.ParseMillionths(text)
	switch {
	case strings.HasSuffix(text, "%") || millionths > million:
		return p.UnmarshalText([]byte(text))
	case err != nil:
		return fmt.Errorf("%q: expected a fraction with at most four decimal places, or a percentage with two", text)
	case millionths%100 != 0:
		return fmt.Errorf("%q: expected at most four decimal places", text)
	}
	*p = Percent(millionths / 100)
	return nil
}

// checkSettings validates Settings.
func (s *Scenario) checkSettings(c *checker) {
	typed, _ := fields(scenarioType, settingsKey+".")
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		path := settingsKey + "." + name
		doc, ok := settingNamed(name)
		switch {
		case slices.Contains(typed, name):
			c.want(false, path, "setting %s: set its field of Scenario instead", name)
		case !ok:
			c.want(false, path, "setting %q does not exist; zeph config ls lists the settings", name)
		default:
			err := doc.Check(s.Settings[name])
			c.want(err == nil, path, "%s: %v", name, err)
		}
	}
	for _, name := range []string{authCluster, authService} {
		c.want(s.Settings[name] != "none" || s.Workload.Tenants == 0, settingsKey+"."+name,
			"%s none: workload.tenants requires authentication", name)
	}
	c.want(s.Settings[authService] != "cephx" || s.UsesKeys(), settingsKey+"."+authService,
		"%s: requires %s: cephx", authService, authCluster)
}

// UsesKeys reports whether the cluster requires authentication.
func (s *Scenario) UsesKeys() bool {
	return s.Workload.Tenants > 0 || s.Settings[authCluster] == "cephx"
}

// ClusterSettings returns the names and values with which a runner configures the cluster, as zeph config set takes
// them. The scenario must be filled.
func (s *Scenario) ClusterSettings() [][2]string {
	all := append([][2]string{
		{"osd_heartbeat_interval", Millis(s.Heartbeat)},
		{"osd_heartbeat_grace", Millis(s.Grace)},
		{"mon_osd_down_out_interval", Millis(s.DownOut)},
		{"mon_min_osdmap_epochs", strconv.Itoa(s.MinMaps)},
	}, s.GrowthSettings()...)
	if s.MinHealthy > 0 {
		all = append(all, [2]string{"osd_heartbeat_min_healthy_ratio", s.MinHealthy.Fraction()})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		all = append(all, [2]string{name, s.Settings[name]})
	}
	return all
}

// GrowthSettings returns the names and values of the monitors' settings for resizing and balancing. It omits those
// that the scenario does not set, because older monitors would reject them.
func (s *Scenario) GrowthSettings() [][2]string {
	var all [][2]string
	if p := s.MaxMisplaced; p > 0 || s.SetsZero("settings.target_max_misplaced_ratio") {
		all = append(all, [2]string{"target_max_misplaced_ratio", p.Fraction()})
	}
	if s.BalancerInterval > 0 {
		all = append(all, [2]string{"balancer_interval", Millis(s.BalancerInterval)})
	}
	return all
}

// poolDefaults returns the pg_num, size and min_size of a pool that does not set them. As in a real cluster, the
// settings osd_pool_default_* change them. A size of 0 stands for the default size.
func (s *Scenario) poolDefaults(k, size int) (pgs, defaultedSize, minSize int) {
	given := func(key string) int {
		n, _ := strconv.Atoi(s.Settings["osd_pool_default_"+key]) // 0 if it is unset; Validate reports a bad value
		return n
	}
	pgs = cmp.Or(given("pg_num"), 8)
	if k > 0 {
		size = cmp.Or(size, defaultSize(k))
		return pgs, size, defaultMinSize(k, size)
	}
	size = cmp.Or(size, given("size"), defaultSize(0))
	if _, ok := s.Settings["osd_pool_default_min_size"]; ok {
		pool := osdmap.Pool{Size: uint32(size)}
		return pgs, size, cmp.Or(given("min_size"), int(pool.DefaultMinSize()))
	}
	return pgs, size, defaultMinSize(0, size)
}

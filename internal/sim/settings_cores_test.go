package sim

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/internal/text/units"
)

// differences lists every field of a core's configuration, and every cluster setting, that may differ between a real
// process and a simulation that runs what ships.
var differences = []struct{ fields, reason string }{
	{"mon.Name mon.FSID mon.Seed mon.Mons", "the monitor's identity"},
	{"osd.ID osd.FSID osd.Seed osd.Mons osd.Addrs", "the OSD's identity"},
	{"objecter.FSID objecter.Seed objecter.Mons", "the client's identity"},
	{"osd.Location osd.Weight osd.ZeroWeight osd.Class", "the scenario or its map places the OSDs"},
	{"osd.Moved osd.Orphans osd.VolumeID osd.ARM64", "facts about the store and its machine"},
	{"mon.Software mon.Deployment osd.Software osd.Host osd.Started osd.Sockets",
		"they describe a process to its operator"},
	{"osd.Protocol", "it tells releases apart, and the simulator runs only one"},

	{"mon.TunePlacement", "as in a lab, PGs are placed alike on every target, and the balancer runs only on request"},
	{"mon.ElectionTimeout", "the simulator has no Raft, and the core only reports this value"},
	{"mon.FindsStrays", "simulated monitors share one log, so their maps cannot diverge"},
	{"mon.Store mon.Joins osd.MonmapVersion", "the simulator manages the members of that log"},
	{"mon.Archive mon.Logins", "there is no audit file and no identity provider"},
	{"mon.Auth osd.HasKey", "as in a lab, authentication is on only if the scenario asks for it"},
	{"mon.Reports", "only a policy reads the OSDs' load"},
	{"mon.OnRescue", "it informs a checker, and changes no behavior"},
	{"mon.ClockTolerance", "the wall clocks of a generated run differ by hours"},
	{"mon.Settings osd.Settings.HeartbeatInterval osd.Settings.HeartbeatGrace",
		"the scenario or the seed chooses them, as an operator can"},
	{"mon_osd_down_out_interval", "scenario files rely on their documented default of 10m, on every target"},
	{"osd.Settings.PG.MinLog osd.Settings.PG.DegradedLog", "a seed shortens the logs, or its few writes would never trim one"},
	{"osd.Buffer", "the model charges for encoding where the daemon takes a buffer from its pool"},
	{"osd.Atlas osd.Ring objecter.Atlas osd.Rare", "shared caches and a counter, which change no behavior"},
	{"objecter.Timeout objecter.Elastic", "simulated clients set a timeout, which the library never extends either"},
	{"objecter.Silence", "a seed with lags resends sooner, so that the resend meets the same primary"},
	{"objecter.RefuseQuota objecter.Unreachable", "options of the library's user, and off by default"},
}

// TestDifferencesFromShipped fails if a daemon or the simulator departs from a ShippedConfig without a listed reason.
func TestDifferencesFromShipped(t *testing.T) {
	t.Parallel()
	var listed []string
	for _, d := range differences {
		listed = append(listed, strings.Fields(d.fields)...)
	}
	isUnlisted := func(field string) bool { return !slices.Contains(listed, field) }

	found := slices.Concat(
		assignedFields(t, "../run/mondaemon/run.go", "mon"),
		assignedFields(t, "../run/osddaemon/run.go", "osd"),
		assignedFields(t, "../../pkg/client/client.go", "objecter"),
		simulatedDifferences(*aimed("\nhardware: {disk: ssd}")),
		unusualSettings(*aimed("\nhardware: {disk: ssd}")),
	)
	const seeds = 100
	shipped := 0
	for seed := range uint64(seeds) {
		if fields := simulatedDifferences(Options{Seed: seed, Mixed: true}); !slices.ContainsFunc(fields, isUnlisted) {
			shipped++
			found = append(found, fields...)
		}
	}
	if shipped < seeds/4 {
		t.Errorf("only %d of %d mixed seeds run what ships", shipped, seeds)
	}
	for _, field := range found {
		if isUnlisted(field) {
			t.Errorf("%s differs between real processes and the simulator: set it only in ShippedConfig, or list the reason", field)
		}
	}
	for _, field := range listed {
		if !slices.Contains(found, field) {
			t.Errorf("%s no longer differs: remove it from the list", field)
		}
	}
}

// simulatedDifferences returns the fields in which a run's cores depart from their ShippedConfig.
func simulatedDifferences(o Options) []string {
	c := newCluster(o.settings(), o)
	value := reflect.ValueOf
	return slices.Concat(
		unequalFields("mon", value(c.monConfig("a", Start{})), value(mon.ShippedConfig())),
		unequalFields("osd", value(c.osdConfig(0, nil, Start{})), value(osd.ShippedConfig(0))),
		unequalFields("objecter", value(c.clientConfig(c.pickSilence(), Start{})), value(objecter.ShippedConfig())),
	)
}

func unequalFields(path string, a, b reflect.Value) (fields []string) {
	if reflect.DeepEqual(a.Interface(), b.Interface()) {
		return nil
	}
	if a.Kind() != reflect.Struct {
		return []string{path}
	}
	for i := range a.NumField() {
		fields = append(fields, unequalFields(path+"."+a.Type().Field(i).Name, a.Field(i), b.Field(i))...)
	}
	return fields
}

// assignedFields returns the fields that a file sets in the result of a package's ShippedConfig. It reads the source,
// which also reveals what a daemon sets only with some flags or on some machines.
func assignedFields(t *testing.T, file, pkg string) (fields []string) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, decl := range parsed.Decls {
		variable := ""
		for node := range ast.Preorder(decl) {
			assignment, ok := node.(*ast.AssignStmt)
			if !ok {
				continue
			}
			if strings.HasPrefix(types.ExprString(assignment.Rhs[0]), pkg+".ShippedConfig(") {
				variable = types.ExprString(assignment.Lhs[0])
			}
			for _, target := range assignment.Lhs {
				if field, ok := strings.CutPrefix(types.ExprString(target), variable+"."); ok {
					fields = append(fields, pkg+"."+field)
				}
			}
		}
	}
	if len(fields) == 0 {
		t.Errorf("%s does not start from %s.ShippedConfig", file, pkg)
	}
	return fields
}

// unusualSettings returns the cluster settings with which a run departs from the defaults of a new cluster.
func unusualSettings(o Options) (names []string) {
	canonical := func(value string) string {
		if d, err := units.ParseDuration(value); err == nil {
			return d.String()
		}
		return value
	}
	defaults := map[string]string{}
	for _, doc := range mon.Settings() {
		defaults[doc.Name] = doc.Default
	}
	s := o.settings()
	for _, set := range s.monSettings() {
		if canonical(set.Value) != canonical(defaults[set.Name]) {
			names = append(names, set.Name)
		}
	}
	return names
}

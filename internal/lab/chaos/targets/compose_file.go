package targets

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"zeph/internal/run/realtime"
	"zeph/internal/sim/scenario"
)

// composeFile is the contents of docker-compose.json. JSON is valid YAML, so docker-compose reads it.
type composeFile struct {
	Services map[string]service `json:"services" yaml:"services"`
	Networks map[string]any     `json:"networks" yaml:"networks"`
	Volumes  map[string]any     `json:"volumes" yaml:"volumes"`
}

type service map[string]any

// buildComposeFile derives a Compose file from the repository's docker-compose.yml, with as many monitors and OSDs as
// the scenario asks for. Each service is based on one in that file. Variables are left for docker-compose to
// substitute.
func buildComposeFile(shipped []byte, source string, s *scenario.Scenario) (*composeFile, error) {
	file := &composeFile{}
	if err := yaml.Unmarshal(shipped, file); err != nil {
		return nil, err
	}
	like := make(map[string]service)
	for _, name := range []string{"setup", "mon-a", "h1-osd-0", "osd-extra", "client"} {
		if like[name] = file.Services[name]; like[name] == nil {
			return nil, fmt.Errorf("service %s is missing", name)
		}
	}
	build, _ := like["setup"]["build"].(map[string]any)
	if build == nil {
		return nil, fmt.Errorf("service setup has no build section")
	}
	build["context"] = source
	// Health advice for that deployment would name the OSD services of docker-compose.yml, which do not exist here.
	monEnv, _ := like["mon-a"]["environment"].(map[string]any)
	delete(monEnv, "ZEPH_DEPLOYMENT")
	if s.ElectionTimeout != 0 {
		like["mon-a"].setEnv(map[string]any{"ZEPH_ELECTION_TIMEOUT": s.ElectionTimeout.String()})
	}
	file.Services = map[string]service{"client": like["client"]}
	file.Volumes = map[string]any{"cluster": nil, "faults": nil, "keys": nil, "tmp": nil}

	created, _ := like["setup"]["command"].([]any)
	created = slices.DeleteFunc(slices.Clone(created), func(arg any) bool { return strings.Contains(fmt.Sprint(arg), "=mon-") })
	started := map[string]any{"setup": map[string]any{"condition": "service_completed_successfully"}}
	for i := range s.Mons {
		name := string(rune('a' + i))
		created = append(created, name+"=mon-"+name)
		own := service{"hostname": "mon-" + name, "command": []any{"zeph-mon", "run", "--mkfs", "--name", name}}
		file.add("mon-"+name, like["mon-a"], own,
			map[string]any{"ZEPH_PLAIN_CRUSH": "true"}) // a scenario places its PGs alike on every target
		started["mon-"+name] = map[string]any{"condition": "service_started"}
	}
	file.Services["setup"] = like["setup"].withChanges(service{"command": created})
	if isOpen(s) {
		file.Services["setup"].setEnv(map[string]any{realtime.AuthVariable: realtime.AuthNone})
	}
	for i := range s.OSDs {
		file.add(fmt.Sprint("osd-", i), like["h1-osd-0"], service{"depends_on": started},
			map[string]any{"ZEPH_ID": i, "ZEPH_CRUSH_LOCATION": LocationOf(s, i)})
	}
	// Start no osd-extra containers even if ZEPH_EXTRA is set, because only the scenario may add OSDs.
	file.Services["osd-extra"] = like["osd-extra"].withChanges(service{"depends_on": started, "scale": 0})
	file.Volumes["osd-extra"] = nil
	return file, nil
}

// add adds a service copied from the given template, with its own volume and the given changes.
func (f *composeFile) add(name string, like, changed service, env map[string]any) {
	s := like.withChanges(changed)
	volumes, _ := like["volumes"].([]any)
	volumes = slices.DeleteFunc(slices.Clone(volumes), func(v any) bool { return strings.HasSuffix(fmt.Sprint(v), ":/data") })
	s["volumes"] = append(volumes, name+":/data")
	s.setEnv(env)
	f.Services[name], f.Volumes[name] = s, nil
}

// addExtra adds a service for one OSD whose id is assigned by the monitors. place is the OSD's CRUSH location; if it is
// empty, the OSD gets a CRUSH host of its own.
func (f *composeFile) addExtra(name, place string) {
	env := map[string]any{"ZEPH_MIN_ID": 0} // the scenario's own OSDs have joined by now
	if place != "" {
		env["ZEPH_CRUSH_LOCATION"] = place
	}
	f.add(name, f.Services["osd-extra"], service{"scale": 1}, env)
}

// resize sets the disk capacity of an OSD in bytes. A capacity of 0 restores the default.
func (f *composeFile) resize(name string, capacity uint64) {
	const key = "ZEPH_CAPACITY"
	others, _ := f.Services["osd-extra"]["environment"].(map[string]any)
	value := others[key]
	if capacity > 0 {
		value = fmt.Sprint(capacity)
	}
	f.Services[name].setEnv(map[string]any{key: value})
}

// withChanges returns a copy of a service with some keys changed.
func (s service) withChanges(changed service) service {
	s = maps.Clone(s)
	maps.Copy(s, changed)
	return s
}

// setEnv sets environment variables. It copies the environment map first, because services may share it.
func (s service) setEnv(env map[string]any) {
	old, _ := s["environment"].(map[string]any)
	all := make(map[string]any)
	maps.Copy(all, old)
	maps.Copy(all, env)
	s["environment"] = all
}

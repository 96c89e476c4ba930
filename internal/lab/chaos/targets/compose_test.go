package targets

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

func composeScenario() *scenario.Scenario {
	s := &scenario.Scenario{Mons: 3, OSDs: 4, Hosts: 4, Racks: 2, PGs: 8, Size: 3, MinSize: 2, Heartbeat: 500 * time.Millisecond, Grace: 2 * time.Second}
	s.Fill()
	return s
}

func TestBuildComposeFile(t *testing.T) {
	shipped, err := os.ReadFile("../../../../docker-compose.yml")
	if err != nil {
		t.Fatal(err)
	}
	file, err := buildComposeFile(shipped, "/src", composeScenario())
	if err != nil {
		t.Fatal(err)
	}
	file.addExtra("extra-0", "host=h9")
	text, err := json.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Services map[string]struct {
			Build       struct{ Context string }
			Command     []string
			Environment map[string]any
			Volumes     []string
			Depends_On  map[string]any
			Restart     string
			Scale       *int
		}
		Volumes map[string]any
	}
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Services) != 1+3+4+1+1+1 || len(got.Volumes) != 4+3+4+1+1 {
		t.Errorf("%d services, %d volumes: %s", len(got.Services), len(got.Volumes), text)
	}
	if s := got.Services["setup"]; s.Build.Context != "/src" || !strings.HasSuffix(strings.Join(s.Command, " "), " /cluster/zeph.yaml a=mon-a b=mon-b c=mon-c") {
		t.Errorf("setup: %+v", s)
	}
	if s := got.Services["mon-c"]; strings.Join(s.Command, " ") != "zeph-mon run --mkfs --name c" || strings.Join(s.Volumes, " ") != "cluster:/cluster:ro faults:/faults:ro keys:/keys:ro mon-c:/data" {
		t.Errorf("mon-c: %+v", s)
	}
	if env := got.Services["mon-c"].Environment; env["ZEPH_DEPLOYMENT"] != nil || env["ZEPH_DATA"] == nil {
		t.Errorf("mon-c: %v", env)
	}
	if s := got.Services["osd-3"]; s.Environment["ZEPH_ID"] != 3.0 || s.Environment["ZEPH_CRUSH_LOCATION"] != "host=h3 rack=r1" || strings.Join(s.Volumes, " ") != "cluster:/cluster:ro faults:/faults:ro osd-3:/data" || len(s.Depends_On) != 4 {
		t.Errorf("osd-3: %+v", s)
	}
	if s := got.Services["osd-extra"]; *s.Scale != 0 {
		t.Errorf("osd-extra: %+v", s)
	}
	if s := got.Services["extra-0"]; s.Environment["ZEPH_CRUSH_LOCATION"] != "host=h9" || s.Environment["ZEPH_ID"] != nil || *s.Scale != 1 || !slices.Contains(s.Command, "--adopt") {
		t.Errorf("extra-0: %+v", s)
	}
}

// Resizing one OSD's disk does not affect the others, and the disk can be restored to the common size.
func TestResize(t *testing.T) {
	env := map[string]any{"ZEPH_CAPACITY": "${ZEPH_CAPACITY:-4G}", "ZEPH_ID": 1}
	f := composeFile{Services: map[string]service{"osd-0": {"environment": env}, "osd-1": {"environment": env}, "osd-extra": {"environment": env}}}
	capacity := func(name string) any { return f.Services[name]["environment"].(map[string]any)["ZEPH_CAPACITY"] }
	f.resize("osd-1", 1000)
	if capacity("osd-1") != "1000" || capacity("osd-0") != "${ZEPH_CAPACITY:-4G}" {
		t.Errorf("%+v", f.Services)
	}
	f.resize("osd-1", 0)
	if capacity("osd-1") != capacity("osd-0") {
		t.Errorf("%+v", f.Services)
	}
}

// If the container engine wrongly believes that an empty network still has endpoints, removeNetworks leaves the network
// in place and reports this. A network that is really in use causes an error.
func TestEmptyNetworksCanStay(t *testing.T) {
	dir := t.TempDir()
	engine := `#!/bin/sh
case "$*" in
"network ls"*) echo gone counted used ;;
"network rm gone") ;;
"network rm"*) echo "network $3 has active endpoints" >&2; exit 1 ;;
"network inspect"*counted) echo 0 ;;
"network inspect"*) echo 2 ;;
esac
`
	if err := os.WriteFile(filepath.Join(dir, "docker"), []byte(engine), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	var messages []string
	target := &composeTarget{opts: Options{Progress: func(format string, args ...any) { messages = append(messages, fmt.Sprintf(format, args...)) }}}
	err := target.removeNetworks(t.Context(), "label=x")
	if err == nil || strings.Count(err.Error(), "network rm") != 1 || !strings.Contains(err.Error(), "network used has active endpoints") {
		t.Errorf("%v: expected an error about the one that is used", err)
	}
	if len(messages) != 1 || !strings.Contains(messages[0], "network counted is empty") {
		t.Errorf("reported %q: expected the empty network", messages)
	}
}

func TestReadImage(t *testing.T) {
	i, err := readImage("zeph:latest", []byte(`[{"Id": "sha256:1", "Config": {"Labels": {"org.opencontainers.image.revision": "abc"}}}]`))
	if err != nil || *i != (Image{Name: "zeph:latest", ID: "sha256:1", Revision: "abc"}) {
		t.Errorf("%+v, %v", i, err)
	}
	if _, err := readImage("zeph:latest", []byte("[]")); err == nil {
		t.Error("an empty list of images gives no error")
	}
}

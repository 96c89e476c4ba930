package live

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
)

// fakeContainer describes a container of a fake engine.
type fakeContainer struct {
	id, project, daemon, store, ip string
	autoRemove                     bool
}

func (c fakeContainer) inspection() map[string]any {
	return map[string]any{
		"Id": c.id, "Path": "zeph-" + c.daemon[:3], "Args": []string{"run"},
		"Config": map[string]any{
			"Hostname": c.id, "Env": []string{"ZEPH_DATA=/data/%h"}, "Labels": map[string]string{engine.ProjectLabel: c.project},
		},
		"HostConfig":      map[string]any{"AutoRemove": c.autoRemove},
		"Mounts":          []any{map[string]string{"Type": "volume", "Name": c.id, "Destination": "/data"}},
		"NetworkSettings": map[string]any{"Networks": map[string]any{"public": map[string]string{"IPAddress": c.ip}}},
	}
}

// files returns the container's identity file by its argument to docker cp.
func (c fakeContainer) files() map[string]string {
	dir := c.id + ":/data/" + c.id
	if deployment.IsOSD(c.daemon) {
		return map[string]string{dir + "/super": fmt.Sprintf("zeph-store\nosd %s\nuuid %s\n", c.daemon[4:], c.store)}
	}
	return map[string]string{dir + "/monitor": fmt.Sprintf("zeph-mon\nname %s\nstore %s\n", c.daemon[4:], c.store)}
}

// fakeEngine replaces the docker command with one that can only describe the given containers.
func fakeEngine(t *testing.T, volumeType string, containers []fakeContainer) {
	original := engine.Docker
	t.Cleanup(func() { engine.Docker = original })
	engine.Docker = func(_ context.Context, args ...string) ([]byte, error) {
		var out bytes.Buffer
		var inspections []any
		for _, c := range containers {
			inspections = append(inspections, c.inspection())
			if text, ok := c.files()[args[1]]; ok {
				w := tar.NewWriter(&out)
				w.WriteHeader(&tar.Header{Name: "file", Size: int64(len(text))})
				w.Write([]byte(text))
				err := w.Close()
				return out.Bytes(), err
			}
			if args[0] == "ps" {
				fmt.Fprintln(&out, c.id)
			}
		}
		switch args[0] {
		case "ps", "info":
			return out.Bytes(), nil
		case "container":
			return json.Marshal(inspections)
		case "volume":
			return []byte(volumeType), nil
		}
		t.Errorf("unexpected: docker %v", args)
		return nil, nil
	}
}

func TestFindProject(t *testing.T) {
	cluster := members{"mon.a": {store: "m"}, "osd.0": {store: "o", endpoints: []string{"tcp://10.0.1.2:6800"}}}
	mon := fakeContainer{id: "1", project: "mine", daemon: "mon.a", store: "m"}
	osd := fakeContainer{id: "2", project: "mine", daemon: "osd.0", store: "o", ip: "10.0.1.2"}
	copiedMon := fakeContainer{id: "3", project: "copy", daemon: "mon.a", store: "m"}
	copiedOSD := fakeContainer{id: "4", project: "copy", daemon: "osd.0", store: "o", ip: "10.0.2.2"}
	stranger, newMon, twin, temporary := osd, mon, mon, osd
	stranger.store, newMon.store, twin.id, temporary.autoRemove = "other", "other", "5", true
	for name, c := range map[string]struct {
		containers       []fakeContainer
		volumeType, want string
	}{
		"beside a copy":           {[]fakeContainer{copiedMon, copiedOSD, mon, osd}, "", "mine 1 2"},
		"only a copy":             {[]fakeContainer{copiedMon, copiedOSD}, "", "none"},
		"same address":            {[]fakeContainer{newMon, stranger}, "", "none"},
		"monitor of another":      {[]fakeContainer{copiedMon, osd}, "", "no running process with the store of mon.a"},
		"monitor with new store":  {[]fakeContainer{newMon, osd}, "", "no running process with the store of mon.a"},
		"two share a volume":      {[]fakeContainer{mon, twin, osd}, "", "both have the store of mon.a"},
		"removed when it stops":   {[]fakeContainer{mon, temporary}, "", "--rm"},
		"data lost when it stops": {[]fakeContainer{mon, osd}, "tmpfs", "volume in memory"},
	} {
		t.Run(name, func(t *testing.T) {
			fakeEngine(t, c.volumeType, c.containers)
			got := "none"
			if p, err := findProject(t.Context(), cluster); err != nil {
				got = err.Error()
			} else if p != nil {
				got = fmt.Sprint(p.Project, " ", p.Pinned["mon.a"].ID, " ", p.Pinned["osd.0"].ID)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

package metrics

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestCluster has Prometheus scrape a lab while the test takes down an OSD and then the monitor.
func TestCluster(t *testing.T) {
	testenv.Program(t, "promtool", "prometheus")
	testenv.Program(t, "prometheus", "prometheus")
	queries := readDashboard(t)
	cluster, zeph := startLab(t)
	store(t, cluster)
	page := start(t, regexp.MustCompile(`http://([0-9.:]+)`), zeph, "serve", "--listen", "127.0.0.1:0")
	p := startPrometheus(t, page)

	t.Run("healthy", func(t *testing.T) {
		code, answer := get(t, "http://"+page+"/metrics")
		if code != http.StatusOK || !strings.Contains(answer, "\nzeph_up 1\n") {
			t.Errorf("status %d: %s", code, answer)
		}
		run(t, []byte(answer), "promtool", "check", "metrics")
		if code, why := get(t, "http://"+page+"/readyz"); code != http.StatusOK {
			t.Errorf("readyz: %d %s", code, why)
		}
		for _, direction := range []string{"read", "write"} {
			p.awaitSeries(t, "data of clients", fmt.Sprintf(`sum(zeph_osd_client_bytes_total{direction=%q}) >= %d`, direction, objects*len(content)))
		}
		p.awaitSeries(t, "operations", fmt.Sprintf(`sum(zeph_osd_op_duration_seconds_count) >= %d`, 2*objects))
	})

	t.Run("an OSD dies", func(t *testing.T) {
		if err := cluster.Kill(t.Context(), "osd.1"); err != nil {
			t.Fatal(err)
		}
		alert := p.awaitAlert(t, "ZephOSDDown")
		if alert.Labels["zeph_daemon"] != "osd.1" || alert.Labels["hostname"] != "h2" {
			t.Errorf("the alert is about %v", alert.Labels)
		}
		for panel, list := range queries {
			for _, query := range list {
				p.awaitSeries(t, panel, strings.NewReplacer("$cluster", page, "$__rate_interval", "10s").Replace(query))
			}
		}
		_, answer := get(t, "http://"+page+"/metrics") // a health check is failing, so all metrics are present
		checkShown(t, answer, queries)
		for _, command := range commands(t) {
			run(t, nil, zeph, strings.Fields(command)[1:]...)
		}
	})

	t.Run("the monitor dies", func(t *testing.T) {
		if err := cluster.Kill(t.Context(), "mon.a"); err != nil {
			t.Fatal(err)
		}
		p.awaitAlert(t, "ZephUnreachable")
		code, answer := get(t, "http://"+page+"/metrics")
		if code != http.StatusOK || !strings.Contains(answer, "\nzeph_up 0\n") {
			t.Errorf("status %d: %s", code, answer)
		}
		await(t, "/readyz to tell that no monitor answers", func() bool {
			code, answer = get(t, "http://"+page+"/readyz")
			return code == http.StatusServiceUnavailable
		})
		if !strings.Contains(answer, "no reply from the monitors") {
			t.Errorf("readyz does not tell the reason: %s", answer)
		}
	})
}

// startLab starts a small lab with this tree's binaries, and returns it with the path of zeph.
func startLab(t *testing.T) (*lab.Lab, string) {
	bin := t.TempDir()
	for _, name := range []string{"client", "mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	cluster, err := lab.NewScratch(t.Context(), "metrics", lab.Options{
		Mons: 1, OSDs: 3, Pool: lab.Pool{PGs: 8}, Bin: lab.Binaries{Mon: filepath.Join(bin, "mon"), OSD: filepath.Join(bin, "osd")},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.End(t.Failed()); err != nil {
			t.Error(err)
		}
	})
	t.Setenv("ZEPH_CLUSTER", cluster.ClusterFile())
	return cluster.Lab, filepath.Join(bin, "client")
}

const (
	objects = 10
	content = "some text"
)

// store writes and reads some objects, so that there is something to measure.
func store(t *testing.T, l *lab.Lab) {
	c, err := l.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	pool, err := c.Pool(t.Context(), "demo")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.MonCommand(t.Context(), "backup record", nil); err != nil {
		t.Fatal(err)
	}
	for i := range objects {
		name := fmt.Sprint(i)
		if _, err := pool.Put(t.Context(), name, strings.NewReader(content), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		if _, err := pool.GetTo(t.Context(), name, io.Discard); err != nil {
			t.Fatal(err)
		}
	}
}

// commands returns the commands that alerts recommend.
func commands(t *testing.T) []string {
	text, err := os.ReadFile(rules)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, m := range regexp.MustCompile(`(?m)^ +run: (.*)$`).FindAllSubmatch(text, -1) {
		list = append(list, string(m[1]))
	}
	if len(list) == 0 {
		t.Error("no alert has a command")
	}
	return list
}

// startPrometheus starts a Prometheus that scrapes zeph serve.
func startPrometheus(t *testing.T, page string) server {
	p := server{start(t, regexp.MustCompile(`msg="Listening on" address=([0-9.:]+)`), "prometheus",
		"--config.file", prometheusConfig(t, page), "--storage.tsdb.path", t.TempDir(), "--web.listen-address", "127.0.0.1:0")}
	await(t, "Prometheus", func() bool {
		code, _ := get(t, "http://"+p.address+"/-/ready")
		return code == http.StatusOK
	})
	return p
}

// prometheusConfig writes a Prometheus configuration with the shipped alert rules, modified to fire after one second.
func prometheusConfig(t *testing.T, target string) string {
	text, err := os.ReadFile(rules)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name string, text []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, text, 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	write("rules.yml", regexp.MustCompile(`(?m)^( +for:) .*$`).ReplaceAll(text, []byte("$1 1s")))
	return write("prometheus.yml", fmt.Appendf(nil, `
global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs: [{job_name: zeph, static_configs: [{targets: [%q]}]}]
`, target))
}

// start starts a server process, and returns the listen address parsed from its output.
func start(t *testing.T, address *regexp.Regexp, program string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	r, w := io.Pipe()
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		_ = w.Close()
		close(ended)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-ended
	})
	var printed bytes.Buffer
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		fmt.Fprintln(&printed, lines.Text())
		if m := address.FindStringSubmatch(lines.Text()); m != nil {
			go io.Copy(io.Discard, r)
			return m[1]
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatalf("read the output of %s: %v\n%s", program, err, &printed)
	}
	t.Fatalf("%s has ended: %s", program, &printed)
	return ""
}

// get returns the status and the body of a response.
func get(t *testing.T, address string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// await polls until a condition is met.
func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	end := time.Now().Add(testenv.Patience)
	for !is() {
		if time.Now().After(end) {
			t.Fatalf("waited too long for %s", what)
		}
		if err := lab.Sleep(t.Context(), 100*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
}

// server is a running Prometheus.
type server struct{ address string }

// ask calls a function of Prometheus's HTTP API.
func (p server) ask(t *testing.T, path string, data any) {
	t.Helper()
	_, text := get(t, "http://"+p.address+"/api/v1/"+path)
	var answer struct {
		Status, Error string
		Data          json.RawMessage
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil || answer.Status != "success" {
		t.Fatalf("%s: %v: %s", path, err, text)
	}
	if err := json.Unmarshal(answer.Data, data); err != nil {
		t.Fatalf("%s: %v: %s", path, err, text)
	}
}

type alert struct {
	State  string
	Labels map[string]string
}

// awaitAlert waits until an alert fires.
func (p server) awaitAlert(t *testing.T, name string) alert {
	t.Helper()
	var found alert
	await(t, "the alert "+name, func() bool {
		var list struct{ Alerts []alert }
		p.ask(t, "alerts", &list)
		for _, a := range list.Alerts {
			if a.Labels["alertname"] == name && a.State == "firing" {
				found = a
				return true
			}
		}
		return false
	})
	return found
}

// awaitSeries waits until a query returns something.
func (p server) awaitSeries(t *testing.T, panel, query string) {
	t.Helper()
	await(t, panel+": "+query, func() bool {
		var found struct{ Result []json.RawMessage }
		p.ask(t, "query?query="+url.QueryEscape(query), &found)
		return len(found.Result) > 0
	})
}

package deploy

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// TestSystemCallFilters runs each daemon under the system call filter of its unit, and uploads and downloads objects
// of several sizes. testdata/confine.py describes the modes.
func TestSystemCallFilters(t *testing.T) {
	testenv.Program(t, "systemd-analyze", "systemd")
	python := testenv.Python(t, "ctypes", "python3")
	must(t, programs.BuildImage(root))
	here, err := os.Getwd()
	must(t, err)
	for _, mode := range []string{"shipped", "strict"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			confined := func(unit string) string {
				program := strings.TrimSuffix(unit, "@")
				script := fmt.Sprintf(`#!/bin/sh
exec %[1]s '%[2]s/testdata/confine.py' '%[2]s/systemd/%[3]s.service' %[4]s '%[2]s/../dist/image/%[5]s' "$@"`,
					python, here, unit, mode, program)
				must(t, os.WriteFile(filepath.Join(dir, program), []byte(script), 0o755))
				return filepath.Join(dir, program)
			}
			// Write the scripts while no process is being forked, which would keep them open for writing.
			syscall.ForkLock.RLock()
			mon, osd, s3 := confined("zeph-mon@"), confined("zeph-osd@"), confined("zeph-s3")
			syscall.ForkLock.RUnlock()
			l, err := lab.Up(t.Context(), lab.Options{
				Dir: filepath.Join(dir, "lab"), Mons: 1, OSDs: 3, NoPool: true, Unlisted: true,
				Bin: lab.Binaries{Mon: mon, OSD: osd}, Progress: t.Output(),
			})
			must(t, err)
			defer l.Down(context.Background())

			gateway := exec.Command(s3, "run", "--cluster", l.ClusterFile(), "--listen", "127.0.0.1:0")
			gateway.Env = append(os.Environ(), "ZEPH_S3_BUCKETS=open:public", "ZEPH_S3_ACCESS_KEY=access", "ZEPH_S3_SECRET_KEY=secret123")
			gateway.Stderr = t.Output()
			out, err := gateway.StdoutPipe()
			must(t, err)
			must(t, gateway.Start())
			defer func() {
				must(t, gateway.Process.Signal(syscall.SIGTERM))
				must(t, gateway.Wait())
			}()
			line, err := bufio.NewReader(out).ReadString('\n')
			must(t, err)
			url := strings.TrimSpace(strings.TrimPrefix(line, "s3 ")) + "/open/object"
			for _, size := range []int{5, 100_000, 9 << 20} {
				data := bytes.Repeat([]byte{byte(size), 1, 2, 3, 4}, size/5)
				request(t, http.MethodPut, url, data)
				if got := request(t, http.MethodGet, url, nil); !bytes.Equal(got, data) {
					t.Errorf("read %d bytes, which differ from the %d written", len(got), len(data))
				}
			}
			daemons, err := l.List()
			must(t, err)
			for _, d := range daemons {
				if d.State != lab.Running {
					t.Errorf("%s has exited", d.Name)
				}
			}
		})
	}
}

// request sends an HTTP request that must succeed, and returns the body of the response.
func request(t *testing.T, method, url string, body []byte) []byte {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	must(t, err)
	response, err := http.DefaultClient.Do(r)
	must(t, err)
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s %s: %s (%v): %.300s", method, url, response.Status, err, body)
	}
	return body
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package v1

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// TestCopyOfOlderBuckets imports the pools of a gateway of 0.4, which bound no data pools, beside the originals. Each
// copy must be readable, and wiping it must leave the original as it is.
func TestCopyOfOlderBuckets(t *testing.T) {
	begin(t)
	now, newGateway, dir := current.programs(t), current.gateway(t), v04.backups(t)
	check := backedUpBuckets(t, dir)
	c := startRecorded(t, filepath.Join(dir, labName))
	c.waitHealthy(0)
	for pool, copies := range map[string][]string{"s3": {"alone", "drill"}, "s3-data": {"drill-data"}} {
		archive := filepath.Join(t.TempDir(), "pool.tar")
		c.run(now.zeph(), "snap", "create", pool, "nightly")
		c.run(now.zeph(), "pool", "export", pool, archive, "--snap", "nightly")
		for _, name := range copies {
			c.run(now.zeph(), "pool", "create", name, "--pg-num", "4")
			c.run(now.zeph(), "pool", "import", archive, name)
		}
	}
	c.run(newGateway, "data-pools", "bind", "--pool", "drill", "s3-data=drill-data")
	for _, pool := range []string{"alone", "drill"} {
		c.run(newGateway, "restore", "--pool", pool, "--drop-unreferenced")
		url, stop := c.startGateway(newGateway, asRoot("--pool", pool)...)
		check("in the copy "+pool, url, "wipe")
		stop()
	}
	original, _ := c.startGateway(newGateway, asRoot("--data-pool", "s3-data")...)
	check("after the copies were wiped", original)
}

// accessKey is what zeph-s3 key add prints.
type accessKey struct {
	ID     string `json:"access_key"`
	Secret string `json:"secret_key"`
}

// addAccessKey creates the gateway's client, and a key for the buckets of testdata/buckets.py in the pool s3.
func (c *cluster) addAccessKey(p programs, gateway string) (key accessKey) {
	c.t.Helper()
	c.addClient(p, "client.s3", "allow rw pool=s3")
	c.addClient(p, "client.app", "allow rw pool=s3 namespace=app-*")
	must(c.t, json.Unmarshal(c.run(gateway, "key", "add", "client.app", "-o", "json"), &key))
	return key
}

// fill fills buckets through a gateway. check verifies that a gateway serves their contents, and then runs more steps.
func (k accessKey) fill(t *testing.T, url string, steps ...string) (check func(when, url string, more ...string)) {
	t.Helper()
	return k.expect(t, k.use(t, url, slices.Concat([]string{"fill"}, steps, []string{"dump"})...))
}

// expect returns the check of fill for a dump of the buckets.
func (k accessKey) expect(t *testing.T, want []string) (check func(when, url string, more ...string)) {
	t.Helper()
	if len(want) < 50 {
		t.Fatalf("the dump is incomplete: %q", want)
	}
	return func(when, url string, more ...string) {
		t.Helper()
		got := k.use(t, url, append([]string{"dump"}, more...)...)
		for _, line := range want {
			if !slices.Contains(got, line) {
				t.Errorf("%s, this is missing: %s", when, line)
			}
		}
		if t.Failed() {
			t.Logf("%s, the dump is:\n%s", when, strings.Join(got, "\n"))
		}
	}
}

// use runs steps of testdata/buckets.py, and returns the lines that they print.
func (k accessKey) use(t *testing.T, url string, steps ...string) []string {
	t.Helper()
	return strings.Split(string(run(t, k.command(url, steps...))), "\n")
}

func (k accessKey) command(url string, steps ...string) *exec.Cmd {
	cmd := exec.Command(python, append([]string{"-B", "testdata/buckets.py", url, k.ID, k.Secret}, steps...)...)
	cmd.Env = []string{"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=" + os.DevNull}
	return cmd
}

// startGateway starts a zeph-s3 as client.s3, unless flags name another client. It runs until stop is called or the
// test ends.
func (c *cluster) startGateway(program string, flags ...string) (url string, stop func()) {
	c.t.Helper()
	cmd := c.command(program, append([]string{"run", "--name", "client.s3", "--listen", "127.0.0.1:0"}, flags...)...)
	cmd.Stderr = c.t.Output()
	out, err := cmd.StdoutPipe()
	must(c.t, err)
	must(c.t, cmd.Start())
	stop = sync.OnceFunc(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil {
			c.t.Errorf("%s: %v", cmd, err)
		}
	})
	c.t.Cleanup(stop)
	line, err := bufio.NewReader(out).ReadString('\n')
	must(c.t, err)
	return strings.TrimSpace(strings.TrimPrefix(line, "s3 ")), stop
}

package clienttest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// drill is a lab that requires authentication.
type drill struct {
	*testing.T
	dir string
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// zeph runs the shipped binary, and returns its output.
func (d drill) zeph(line string) string {
	d.Helper()
	cmd := d.command(line)
	cmd.Stderr = d.Output()
	out, err := cmd.Output()
	if err != nil {
		d.Fatalf("zeph %s: %v", line, err)
	}
	return string(out)
}

func (d drill) command(line string) *exec.Cmd {
	cmd := exec.Command(must(filepath.Abs("../../../dist/image/zeph")), strings.Fields(line)...)
	cmd.Dir, cmd.Env = d.dir, append(os.Environ(), "ZEPH_CLUSTER=lab/zeph.yaml")
	return cmd
}

// fails checks that a command exits with 1, and prints all of the texts.
func (d drill) fails(line string, texts ...string) {
	d.Helper()
	cmd := d.command(line)
	out, err := cmd.CombinedOutput()
	for _, text := range texts {
		if cmd.ProcessState.ExitCode() != 1 || !bytes.Contains(out, []byte(text)) {
			d.Errorf("zeph %s: got %v, want %q in:\n%s", line, err, text, out)
		}
	}
}

// giveUpKeys follows the advice of zeph-s3 restore on a pool whose encryption keys are from another cluster.
func (d drill) giveUpKeys(pool string) {
	d.Helper()
	cmd := d.command("restore --keep-keys none --pool " + pool)
	cmd.Path += "-s3"
	cmd.Args[0] = cmd.Path
	out, err := cmd.CombinedOutput()
	_, advice, found := strings.Cut(string(out), "to give them up: zeph ")
	if !found {
		d.Fatalf("zeph-s3 restore: got %v, and no advice in:\n%s", err, out)
	}
	d.zeph(advice)
}

func (d drill) up() *client.Client {
	d.zeph("lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page")
	c := must(client.Open(d.Context(), func(o *client.OpenOptions) { o.ClusterFile = filepath.Join(d.dir, "lab/zeph.yaml") }))
	d.Cleanup(func() { c.Close() })
	return c
}

// serve starts a gateway that removes replaced data at once, so that every backup outlasts its grace period.
func (d drill) serve(c *client.Client, pool string, user api.Credentials) (s3 *minio.Client, stop func()) {
	log := slog.New(slog.NewTextHandler(d.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	store := must(bucket.Open(d.Context(), bucket.Config{
		Pool: must(c.Pool(d.Context(), pool)), DataPool: pool + "-data", Grace: time.Millisecond, Shards: 2, Log: log,
	}))
	server := must(api.New(api.Config{
		Store: store, Client: c, Pool: pool, Root: root, Log: log, Encryption: &api.EncryptionConfig{KMSKeys: []string{"app"}},
	}))
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(l)
	stop = sync.OnceFunc(func() {
		server.Close(context.Background())
		store.Close()
	})
	d.Cleanup(stop)
	return must(minio.New(l.Addr().String(), &minio.Options{Creds: credentials.NewStaticV4(user.AccessKey, user.SecretKey, "")})), stop
}

var root = api.Credentials{AccessKey: "root", SecretKey: "secret-of-root"}

func (d drill) put(s3 *minio.Client, bucket, key, text string, size int, opt minio.PutObjectOptions) {
	body := text + strings.Repeat(" ", size)
	if _, err := s3.PutObject(d.Context(), bucket, key, strings.NewReader(body), int64(len(body)), opt); err != nil {
		d.Errorf("put %s: %v", key, err)
	}
}

func (d drill) get(s3 *minio.Client, bucket, key, version string) (string, error) {
	data, err := io.ReadAll(must(s3.GetObject(d.Context(), bucket, key, minio.GetObjectOptions{VersionID: version})))
	return fmt.Sprint(len(data), " ", string(bytes.TrimSpace(data))), err
}

// values returns all that clients can see of the data that does not change.
func (d drill) values(c *client.Client, s3 *minio.Client) map[string]string {
	ctx, all := d.Context(), map[string]string{}
	for _, name := range []string{"demo", "cold"} {
		pool := must(c.Pool(ctx, name))
		state := must(pool.State(ctx, "object", client.OmapRange{}))
		all[name] = fmt.Sprint(state.Modified, state.Xattrs, state.Omap[0].Rows, d.zeph("cat "+name+"/object"))
	}
	for o := range s3.ListObjects(ctx, "locked", minio.ListObjectsOptions{WithVersions: true, Recursive: true}) {
		id := o.Key + "@" + o.VersionID
		if all[id] = fmt.Sprint(o.Err, o.IsLatest, o.ETag, o.LastModified); !o.IsDeleteMarker {
			info := must(s3.StatObject(ctx, "locked", o.Key, minio.StatObjectOptions{VersionID: o.VersionID}))
			all[id] += fmt.Sprint(must(d.get(s3, "locked", o.Key, o.VersionID)), info.Metadata)
		}
	}
	return all
}

// TestDrill backs up a cluster under load, deletes it, and restores it with one command.
func TestDrill(t *testing.T) {
	testenv.Long(t, "starts two labs")
	t.Parallel()
	if err := programs.BuildImage("../../.."); err != nil {
		t.Fatal(err)
	}
	d, ctx := drill{t, t.TempDir()}, t.Context()
	t.Cleanup(func() { d.zeph("lab down --rm --dir lab") })
	c := d.up()
	d.zeph("osd erasure-code-profile set e k=2 m=1")
	for _, pool := range []string{"demo", "s3", "cold erasure e --yes", "s3-data erasure e --yes"} {
		d.zeph("pool create --pg-num 2 " + pool)
	}
	for _, name := range []string{"demo", "cold"} {
		w := new(client.Write).Append([]byte(name)).SetXattr("color", []byte("black")).SetOmap("age", []byte("3"))
		must(must(c.Pool(ctx, name)).Apply(ctx, "object", w))
	}
	must(c.MonCommand(ctx, "auth get-or-create", client.Args{"name": "client.app", "no_key": "true", "mon": "allow r", "osd": "allow rw pool=s3"}))
	key := api.NewKey("client.app")
	if err := api.NewKeys(must(c.Pool(ctx, "s3"))).Add(ctx, key); err != nil {
		t.Fatal(err)
	}
	user := api.Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey}
	s3, stop := d.serve(c, "s3", user)
	for _, name := range []string{"locked", "busy"} {
		if err := s3.MakeBucket(ctx, name, minio.MakeBucketOptions{ObjectLocking: name == "locked"}); err != nil {
			t.Fatal(err)
		}
	}
	sse := minio.PutObjectOptions{ServerSideEncryption: encrypt.NewSSE()}
	for i, size := range []int{0, 20_000, 6 << 20} {
		d.put(s3, "locked", "plain", fmt.Sprint(i), size, minio.PutObjectOptions{UserMetadata: map[string]string{"a": "b"}})
		d.put(s3, "locked", "sse", fmt.Sprint(i), size, minio.PutObjectOptions{ServerSideEncryption: encrypt.NewSSE(), PartSize: 5 << 20})
	}
	d.put(s3, "locked", "record", "kms", 70_000, minio.PutObjectOptions{
		ServerSideEncryption: must(encrypt.NewSSEKMS("app", nil)), SendContentMd5: true,
		Mode: minio.Compliance, RetainUntilDate: time.Now().Add(time.Hour), LegalHold: minio.LegalHoldEnabled,
	})
	if err := s3.RemoveObject(ctx, "locked", "plain", minio.RemoveObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	rules := lifecycle.Configuration{Rules: []lifecycle.Rule{{ID: "r", Status: "Enabled", Expiration: lifecycle.Expiration{Days: 9}}}}
	if err := s3.SetBucketLifecycle(ctx, "busy", &rules); err != nil {
		t.Fatal(err)
	}
	before := d.values(c, s3)

	// In each round, the load overwrites the key "hot", and replaces the key with the last round's number by a new one.
	var round atomic.Int64
	var done atomic.Bool
	var load sync.WaitGroup
	step := func() {
		n := round.Load() + 1
		d.put(s3, "busy", "hot", fmt.Sprint(n), 20_000, sse)
		d.put(s3, "busy", fmt.Sprint(n), "", 20_000, sse)
		s3.RemoveObject(ctx, "busy", fmt.Sprint(n-1), minio.RemoveObjectOptions{})
		round.Store(n)
	}
	step()
	load.Go(func() {
		for !done.Load() {
			step()
		}
	})
	defer load.Wait()
	defer done.Store(true)
	first := round.Load()
	var created struct{ Path, ID string }
	if err := json.Unmarshal([]byte(d.zeph("backup create backup -o json")), &created); err != nil {
		t.Fatal(err)
	}
	done.Store(true)
	load.Wait()
	t.Logf("changes: %.300s", must(os.ReadFile(filepath.Join(d.dir, created.Path, "s3.s3-changes.jsonl"))))
	check := func(c *client.Client, s3 *minio.Client) {
		t.Helper()
		if after := d.values(c, s3); len(before) != 10 || !maps.Equal(before, after) {
			t.Errorf("got  %v\nwant %v", after, before)
		}
		if n := must(strconv.ParseInt(strings.Fields(must(d.get(s3, "busy", "hot", "")))[1], 10, 64)); n < first || n > round.Load() {
			t.Errorf("hot is from round %d, but the backup lasted from %d to %d", n, first, round.Load())
		}
		for o := range s3.ListObjects(ctx, "busy", minio.ListObjectsOptions{}) {
			must(d.get(s3, "busy", o.Key, ""))
		}
	}

	if out := d.zeph("backup restore backup --pool s3 --as drill"); !strings.Contains(out, "rules of 1 bucket are paused") {
		t.Errorf("the restore of a copy has printed:\n%s", out)
	}
	beside, stopBeside := d.serve(c, "drill", root)
	check(c, beside)
	stopBeside()
	if out := d.zeph("backup restore backup --pool s3 --as drill"); !strings.Contains(out, "not compared: drill, drill-data") {
		t.Errorf("a repeated restore has printed:\n%s", out)
	}
	for _, change := range []string{"pool rm drill-data drill-data --yes --force", "pool create drill-data --pg-num 2"} {
		d.zeph(change)
		d.fails("backup restore backup --pool s3 --as drill", "drill-data has been removed or emptied")
	}
	stop()
	c.Close()
	d.zeph("lab down --rm --dir lab")
	c = d.up()

	// A gateway ignores the marker of an interrupted restore, as one of release 0.5 does. Its bucket blocks the restore,
	// but its other objects do not.
	d.zeph("pool create s3 --pg-num 2")
	d.zeph("pool create s3-data --pg-num 2")
	d.zeph("pool set s3 application restoring:" + created.ID)
	early, stopEarly := d.serve(c, "s3", root)
	if err := early.MakeBucket(ctx, "busy", minio.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	d.fails("backup restore backup --credentials", "stop all gateways")
	stopEarly()
	d.fails("backup restore backup --credentials", "its list of buckets is not the generation's")
	early, stopEarly = d.serve(c, "s3", root)
	if err := early.RemoveBucket(ctx, "busy"); err != nil {
		t.Fatal(err)
	}
	stopEarly()
	d.zeph("backup restore backup --credentials")
	d.zeph("pool create imported --pg-num 2")
	d.zeph("pool import " + created.Path + "/s3.tar imported")
	if _, err := api.ReadSecrets(ctx, must(c.Pool(ctx, "imported")), func(error) {}); err == nil {
		t.Error("the archive alone can be decrypted, so the drill has not tested the saved keys")
	}
	d.giveUpKeys("imported")
	s3, _ = d.serve(c, "s3", user)
	check(c, s3)
	info := must(s3.StatObject(ctx, "locked", "record", minio.StatObjectOptions{}))
	if s3.RemoveObject(ctx, "locked", "record", minio.RemoveObjectOptions{VersionID: info.VersionID}) == nil {
		t.Error("the lock does not hold")
	}

	// A restore gets past an undecryptable version, and past corrupt files of changes.
	d.put(s3, "busy", "garbled", "", 20_000, sse)
	data := must(must(c.Pool(ctx, "s3-data")).Namespace("busy"))
	for info := range data.List(ctx, client.ListOptions{}) {
		if strings.HasSuffix(info.Name, ".garbled") {
			must(data.Put(ctx, info.Name, bytes.NewReader(make([]byte, info.Size)), client.PutOptions{}))
		}
	}
	d.zeph("pool rm imported imported --yes --force")
	d.zeph("backup create second")
	d.fails("backup restore second --pool s3 --as garbled", `busy/"garbled"`, "1 version cannot be decrypted")
	if out := d.zeph("pool ls -o json"); strings.Count(out, "restored-in-part:") != 2 {
		t.Errorf("the restore has not reached its end:\n%s", out)
	}
	for _, name := range []string{"s3.s3-data", "s3.s3-changes.jsonl"} {
		if err := os.WriteFile(filepath.Join(d.dir, created.Path, name), []byte("?"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	d.fails("backup restore backup --pool s3 --as rest", "s3.s3-data is corrupt", "s3.s3-changes.jsonl is corrupt")
	rest, _ := d.serve(c, "rest", root)
	if after := d.values(c, rest); !maps.Equal(before, after) {
		t.Errorf("got  %v\nwant %v", after, before)
	}
}

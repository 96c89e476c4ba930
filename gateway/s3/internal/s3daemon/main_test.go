package s3daemon

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"zeph/gateway/s3/internal/api"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// execute runs a command line. It returns the output, or the error.
func execute(ctx context.Context, stdin string, args ...string) string {
	root := command()
	var out bytes.Buffer
	root.SetArgs(args)
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(io.Discard)
	root.SilenceErrors, root.SilenceUsage = true, true
	if err := root.ExecuteContext(ctx); err != nil {
		return err.Error()
	}
	return out.String()
}

// run runs a server until the test ends, and returns a client for it.
func run(t *testing.T, accessKey, secretKey string) *minio.Client {
	ctx, stop := context.WithCancel(t.Context())
	root, ended := command(), make(chan error, 1)
	r, w := io.Pipe()
	root.SetArgs([]string{"run", "--listen", "127.0.0.1:0"})
	root.SetOut(w)
	root.SetErr(t.Output())
	go func() {
		ended <- root.ExecuteContext(ctx)
		w.Close()
	}()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("run ended with %v", err)
		}
	})
	line, err := bufio.NewReader(r).ReadString('\n')
	address, ok := strings.CutPrefix(strings.TrimSpace(line), "s3 http://")
	if err != nil || !ok {
		t.Fatalf("run printed %q, %v", line, err)
	}
	c, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestProgram(t *testing.T) {
	cluster := zephtest.Start(t, 1, 3)
	openClient = func(ctx context.Context, change ...func(*client.OpenOptions)) (*client.Client, error) {
		return client.Open(ctx, append(change, func(o *client.OpenOptions) { o.Cluster, o.Transport = cluster.File(), cluster.Transport() })...)
	}
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("of-the-root-user\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("MINIO_ROOT_USER", "minio")
	t.Setenv("MINIO_ROOT_PASSWORD_FILE", secret)
	t.Setenv("MINIO_DEFAULT_BUCKETS", "photos, site:download")
	t.Setenv("MINIO_API_CORS_ALLOW_ORIGIN", "*")
	c := run(t, "minio", "of-the-root-user")

	t.Run("Buckets", func(t *testing.T) {
		all, err := c.ListBuckets(t.Context())
		if err != nil || len(all) != 2 || all[0].Name != "photos" || all[1].Name != "site" {
			t.Errorf("the buckets are %v, %v", all, err)
		}
		policy, err := c.GetBucketPolicy(t.Context(), "site")
		if err != nil || !strings.Contains(policy, "s3:GetObject") || strings.Contains(policy, "s3:PutObject") {
			t.Errorf("the policy of site is %s, %v", policy, err)
		}
	})
	t.Run("Origin", func(t *testing.T) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodOptions, c.EndpointURL().String()+"/photos/one", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Origin", "http://localhost:3000")
		request.Header.Set("Access-Control-Request-Method", "PUT")
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if h := answer.Header; answer.StatusCode != http.StatusNoContent || h.Get("Access-Control-Allow-Origin") != "*" || h.Get("Access-Control-Allow-Methods") != "PUT" {
			t.Errorf("the question of a browser is answered by %s, %v", answer.Status, h)
		}
	})
	t.Run("Keys", func(t *testing.T) {
		cluster.Command(nil, "auth get-or-create", client.Args{"name": "client.app", "no_key": "true", "mon": "allow r", "osd": "allow rw pool=s3"})
		for _, c := range []struct{ stdin, args, want string }{
			{"", "key add client.app", `^access key   ZEPH\w{16}\nsecret key   \w{40}\n$`},
			{"secret-of-old\n", "key add client.app --existing old -o json", `"access_key": "old",\s+"secret_key": "secret-of-old"`},
			{"secret-of-old\n", "key add client.app --existing old", "^key add old: the access key exists$"},
			{"", "key add client.app --existing other", "a secret key has 8 to 128 characters"},
			{"", "key add osd.0", `"osd.0": expected a client of the cluster, such as client.app`},
			{"", "key add client.app -o yaml", "expected table or json"},
			{"", "key ls --pool none", "the first start of zeph-s3 run creates it"},
			{"", "key add client.none", "client.none does not exist; to create it: zeph auth get-or-create client.none "},
			{"", "key add app", `"app": expected a client of the cluster, such as client.app`},
			{"", "key add --user client.app", "cannot start with"},
			{"", "key add --user alice --existing bob", "a user's name is also its access key"},
			{"", "key add", "expected one argument, client.NAME"},
			{"", "key ls", `^ACCESS KEY +ENTITY +CREATED\nZEPH\w{16} +client.app +\S+ \S+\nold +client.app`},
			{"", "key ls -o yaml", "expected table or json"},
			{"", "features", `\ninline +when first needed\n`},
			{"", "features enable inline fast", `expected one or more of \[acls `},
			{"", "features enable encrypted-keys", "only in a cluster that requires authentication"},
			{"", "features enable inline", "^inline is enabled\n$"},
			{"", "features -o json", `"name": "inline",\s+"enabled": true`},
			{"", "lifecycle -o json", `^\[\]\n$`},
			{"", "lifecycle enable photos", `no bucket "photos" with lifecycle rules`},
			{"", "lifecycle pause", "stop all gateways"},
			{"", "data-pools -o json", `^\[\]\n$`},
			{"", "data-pools bind s3-data", "expected LABEL=POOL"},
			{"", "data-pools bind s3-data=other", "no data pool has the label s3-data"},
			{"", "master-key rotate", "expected the new key"},
			{"", "master-key rotate --master-key " + strings.Repeat("A", 43) + "=", "restart it with the new key"},
			{"", "master-key rotate --force --master-key " + strings.Repeat("A", 43) + "=", "SHA-256 66687aadf862bd77"},
			{"", "key rm old", "^$"},
			{"", "key rm old", "^key rm old: the access key does not exist; to list all: zeph-s3 key ls$"},
		} {
			if got := execute(t.Context(), c.stdin, strings.Fields(c.args)...); !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("zeph-s3 %s: got\n%s\nwant\n%s", c.args, got, c.want)
			}
		}
		pool, err := cluster.Client().Pool(t.Context(), "s3")
		if err != nil {
			t.Fatal(err)
		}
		keys := api.NewKeys(pool)
		listed, err := keys.List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		listed[0].Created = listed[0].Created.Add(-time.Second)
		if err := keys.RemoveListed(t.Context(), listed[0]); !errors.Is(err, api.ErrNoKey) {
			t.Errorf("removing an earlier key with the same name returned %v", err)
		}
	})
	t.Run("RedirectedKey", func(t *testing.T) {
		out, err := os.Create(filepath.Join(t.TempDir(), "key"))
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		root := command()
		root.SetArgs([]string{"key", "add", "--user", "carol"})
		root.SetOut(out)
		root.SetErr(io.Discard)
		if err := errors.Join(out.Chmod(0o644), root.ExecuteContext(t.Context())); err != nil {
			t.Fatal(err)
		}
		if info, err := out.Stat(); err != nil || info.Mode() != 0o600 {
			t.Errorf("got %v, %v", info, err)
		}
	})
	t.Run("MissingPool", func(t *testing.T) {
		for _, c := range []struct {
			command string
			args    client.Args
			want    string
		}{
			{"pool rename", client.Args{"name": "s3", "to": "moved", "yes": "true"}, "renamed to moved; pass --pool moved"},
			{"pool rm", client.Args{"name": "moved", "name2": "moved", "yes": "true"}, "the pool s3 was removed"},
		} {
			cluster.Command(nil, c.command, c.args)
			for _, args := range []string{"run --listen 127.0.0.1:0", "key add --user alice", "key ls"} {
				if got := execute(t.Context(), "", strings.Fields(args)...); !strings.Contains(got, c.want) {
					t.Errorf("zeph-s3 %s after %s: got %q, want %q", args, c.command, got, c.want)
				}
			}
		}
	})
}

func TestCertificateIsReplaced(t *testing.T) {
	dir := t.TempDir()
	c := certificate{cert: filepath.Join(dir, "cert.pem"), key: filepath.Join(dir, "key.pem")}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	write := func(path, kind string, content []byte, at time.Time) {
		t.Helper()
		text := string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}))
		// mangle the PEM as if it had been copied from a web page on Windows
		text = "\ufeff" + strings.NewReplacer("\n", "\r\n", " ", "\u00a0").Replace(text)
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
	}
	now := time.Now()
	write(c.key, "PRIVATE KEY", private, now)
	for serial := range int64(3) {
		template := &x509.Certificate{SerialNumber: big.NewInt(serial + 1)}
		cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		at := now.Add(time.Duration(serial+1) * time.Minute)
		write(c.cert, "CERTIFICATE", cert, at)
		got, err := c.get(nil)
		if err != nil || got.Leaf.SerialNumber.Int64() != serial+1 {
			t.Fatalf("certificate %d: got %v, %v", serial+1, got, err)
		}
		write(c.cert, "NOTHING", nil, at.Add(time.Second)) // a half-written file
		if got, err := c.get(nil); err != nil || got.Leaf.SerialNumber.Int64() != serial+1 {
			t.Fatalf("with a damaged file: got %v, %v, want certificate %d", got, err, serial+1)
		}
	}
}

func TestWrongSettings(t *testing.T) {
	for _, c := range []struct{ env, args, want string }{
		{"", "run --listen 9000", "expected HOST:PORT"},
		{"", "run --listen fd://x", "expected the number of an open socket"},
		{"", "run --buckets Photos", `bucket "Photos": a name has`},
		{"", "run --buckets photos:all", `unknown policy "all"; expected none, download, upload or public`},
		{"", "run --listen 127.0.0.1:0 --tls-cert x", "TLS needs both"},
		{"", "run --access-key admin", "root user: a secret key has 8 to 128 characters"},
		{"MINIO_ROOT_USER_FILE=missing", "run", "MINIO_ROOT_USER: open missing: no such file"},
		{"MINIO_ROOT_USER_FILE=" + os.DevNull, "run", "must contain exactly one line"},
		{"MINIO_ROOT_USER_FILE=main.go", "run", "must contain exactly one line"},
		{"MINIO_DOMAIN=a.example,b.example", "run", "expected one host name"},
		{"", "run --kms-key alias/app", "does not start with aws/ or alias/"},
		{"", "run --master-key c2hvcnQ=", "expected 32 bytes in base64"},
		{"", "run --domain http://s3.example", "expected one host name"},
		{"", "run --cors-origin http://a.example,http://b.example", "expected * or one origin"},
		{"", "run --trusted-proxy nginx", "expected an IP address or a network"},
		{"", "run --cors-origin localhost:3000", "expected * or one origin"},
		{"", "run --buckets photos,photos:download", "bucket photos is listed with two policies"},
		{"", "run --stop-wait -1s", "expected a positive time"},
		{"", "run now", `"now": expected flags only`},
	} {
		t.Run(fmt.Sprint(c.env, c.args), func(t *testing.T) {
			if name, value, ok := strings.Cut(c.env, "="); ok {
				t.Setenv(name, value)
			}
			if got := execute(t.Context(), "", strings.Fields(c.args)...); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

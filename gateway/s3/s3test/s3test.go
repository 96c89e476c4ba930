// Package s3test gives a Go test an S3 endpoint, on a cluster that runs in the test's process.
//
//	func TestMine(t *testing.T) {
//		s := s3test.Start(t)
//		c, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, "")})
//		...
//		s.Cluster.Kill("osd.1") // requests still succeed
//	}
package s3test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/auth"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// Server is an S3 server with its cluster. Both are stopped when the test finishes.
type Server struct {
	URL       string // the endpoint, such as http://127.0.0.1:40123
	Addr      string // the URL field without its scheme
	AccessKey string // the root user's access key
	SecretKey string
	Region    string

	HTTPClient *http.Client // a client that trusts the server's certificate
	CertFile   string       // with [TLS], the file that holds the certificate in PEM format

	// Cluster is the cluster that stores the buckets. It has one monitor and the OSDs osd.0, osd.1 and osd.2:
	// Cluster.Kill stops one, and Cluster.Restart starts it again.
	Cluster *zephtest.Cluster

	t    testing.TB
	keys api.Keys
}

// Pool is the name of the pool that holds the buckets.
const Pool = "s3"

// Option changes how Start starts the server.
type Option func(*options)

type options struct {
	osds    int
	acls    bool
	tls     bool
	cluster []zephtest.Option
	kmsKeys []string
}

// OSDs sets the number of OSDs. The default is 3.
func OSDs(n int) Option { return func(o *options) { o.osds = n } }

// ACLs enables ACLs in new buckets, like zeph-s3 run --acls.
func ACLs() Option { return func(o *options) { o.acls = true } }

// Cluster passes options to the cluster, such as zephtest.Disk().
func Cluster(opts ...zephtest.Option) Option {
	return func(o *options) { o.cluster = append(o.cluster, opts...) }
}

// KMSKeys creates keys with the given names for aws:kms encryption.
func KMSKeys(names ...string) Option {
	return func(o *options) { o.kmsKeys = append(o.kmsKeys, names...) }
}

// Start starts a cluster and an S3 server, and returns when both are ready.
func Start(t testing.TB, opts ...Option) *Server {
	t.Helper()
	o := options{osds: 3}
	for _, f := range opts {
		f(&o)
	}
	cluster := zephtest.Start(t, 1, o.osds, o.cluster...)
	cluster.Pool(Pool)
	c, err := client.Connect(t.Context(), client.Config{
		Cluster: cluster.File(), Transport: cluster.Transport(), Unreachable: api.Unreachable, RefuseQuota: true,
	})
	check(t, err)
	t.Cleanup(func() { c.Close() })
	pool, err := c.Pool(t.Context(), Pool)
	check(t, err)
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	store, err := bucket.Open(t.Context(), bucket.Config{Pool: pool, Log: log})
	check(t, err)
	t.Cleanup(func() { check(t, store.Close()) })
	s := &Server{AccessKey: "test-access-key", SecretKey: "test-secret-key", Region: api.DefaultRegion, Cluster: cluster, t: t, keys: api.NewKeys(pool)}
	server, err := api.New(api.Config{
		Store: store, Client: c, Pool: Pool, Root: api.Credentials{AccessKey: s.AccessKey, SecretKey: s.SecretKey}, Log: log,
		Encryption: &api.EncryptionConfig{KMSKeys: o.kmsKeys},
		ACLs:       o.acls,
	})
	check(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	s.Addr = l.Addr().String()
	s.URL, s.HTTPClient = "http://"+s.Addr, &http.Client{}
	if o.tls {
		l = s.useTLS(l)
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(l) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		check(t, server.Close(ctx))
		check(t, <-ended)
	})
	return s
}

// Environ returns the environment variables that point the AWS CLI and SDKs at the server.
func (s *Server) Environ() []string {
	env := []string{
		"AWS_ENDPOINT_URL=" + s.URL, "AWS_ACCESS_KEY_ID=" + s.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.SecretKey, "AWS_REGION=" + s.Region,
		"AWS_DEFAULT_REGION=" + s.Region,
	}
	if s.CertFile != "" {
		env = append(env, "AWS_CA_BUNDLE="+s.CertFile, "NODE_EXTRA_CA_CERTS="+s.CertFile)
	}
	return env
}

// Credentials are an AccessKey with its SecretKey.
type Credentials = api.Credentials

// User creates a cluster entity, such as client.app, and returns an access key for it. The osd argument holds the
// entity's OSD caps, such as "allow rw pool=s3 namespace=photos" for the bucket photos.
func (s *Server) User(entity, osd string) Credentials {
	s.t.Helper()
	s.Cluster.Command(nil, "auth get-or-create", client.Args{"name": entity, "key": auth.NewKey().Text(), "mon": "allow r", "osd": osd})
	key := api.NewKey(entity)
	check(s.t, s.keys.Add(s.t.Context(), key))
	return Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("s3test: %v", err)
	}
}

package s3daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/gateway/s3/internal/api"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/daemon"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// settings holds the server's configuration.
type settings struct {
	cluster
	listen  string
	root    api.Credentials
	region  string
	domain  string
	origin  string
	buckets string
	acls    bool
	tls     certificate

	trustedProxies      []string
	kmsKeys, masterKeys []string
	plaintextFallback   bool
	dataPool            string
	startWait, stopWait time.Duration
}

func runCommand() *cobra.Command {
	var s settings
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Serve buckets until interrupted",
		Long: "Serve buckets until interrupted. When the server is ready, it prints a line with its address.\n\n" +
			"Flags that are not given come from the environment: --access-key from ZEPH_S3_ACCESS_KEY, or from MinIO's\n" +
			"MINIO_ROOT_USER. A variable with the suffix _FILE names a file that holds the value.",
		Example: "  ZEPH_S3_ACCESS_KEY=admin ZEPH_S3_SECRET_KEY=password zeph-s3 run --listen :9000",
		Args:    daemon.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return s.run(cmd) },
	}
	f := cmd.Flags()
	s.flags(f)
	f.StringVar(&s.listen, "listen", "127.0.0.1:9000", "`address` to listen on; :9000 means all interfaces, and port 0 picks a free port")
	f.StringVar(&s.root.AccessKey, "access-key", "", "access `key` of the root user, who may do everything (default: there is no root user)")
	f.StringVar(&s.root.SecretKey, "secret-key", "", "secret `key` of the root user; visible to other local users, unlike $ZEPH_S3_SECRET_KEY")
	f.StringVar(&s.region, "region", "", "the only `region` that clients may be configured for (default: any)")
	f.StringVar(&s.domain, "domain", "", "`name` of this server, to let clients also address a bucket as BUCKET.NAME")
	f.StringVar(&s.origin, "cors-origin", "", "`origin` allowed to use buckets that have no CORS configuration; * allows all (default: none)")
	f.StringVar(&s.buckets, "buckets", "", "comma-separated `names` of buckets to create at startup; NAME:download makes one publicly readable")
	f.StringVar(&s.dataPool, "data-pool", "", "existing `pool` for the object data of new buckets, such as an erasure-coded one (default: --pool)")
	f.BoolVar(&s.acls, "acls", false, "enable ACLs, such as public-read, in new buckets (default: disabled, as on AWS)")
	f.StringVar(&s.tls.cert, "tls-cert", "", "`file` with the certificate for HTTPS, followed by its chain (default: HTTP)")
	f.StringVar(&s.tls.key, "tls-key", "", "`file` with its private key")
	f.StringSliceVar(&s.trustedProxies, "trusted-proxy", nil, "IP `address` or network of a reverse proxy whose X-Forwarded-For "+
		"and X-Forwarded-Proto headers are trusted; repeatable (default: these headers are ignored)")
	f.StringSliceVar(&s.kmsKeys, "kms-key", nil, "`name` of a key for aws:kms encryption, which is created if it is missing; repeatable")
	f.StringSliceVar(&s.masterKeys, "master-key", nil, "base64 `key` that protects the encryption keys, followed by any "+
		"that it replaces; prefer $ZEPH_S3_MASTER_KEY_FILE (default: the monitors provide one)")
	f.BoolVar(&s.plaintextFallback, "plaintext-fallback", false, "store uploads that ask for AES256 unencrypted "+
		"while encryption is unavailable (default: reject them)")
	f.DurationVar(&s.startWait, "start-wait", 0, "maximum `time` to keep trying to start while the cluster does not respond")
	f.DurationVar(&s.stopWait, "stop-wait", 0, "maximum `time` to keep serving after SIGTERM while clients are connected")
	useEnvironment(cmd)
	return cmd
}

func (s *settings) run(cmd *cobra.Command) error {
	ctx, log := cmd.Context(), new(daemon.Common).Logger(cmd.ErrOrStderr())
	buckets, err := api.ParseBuckets(s.buckets)
	if err != nil {
		return daemon.Usage(fmt.Errorf("--buckets: %w", err))
	}
	if s.root != (api.Credentials{}) {
		if err := s.root.Check(); err != nil {
			return daemon.Usage(fmt.Errorf("root user: %w; they come from --access-key and --secret-key, or the environment", err))
		}
	}
	if err := s.checkNames(); err != nil {
		return daemon.Usage(err)
	}
	if s.startWait < 0 {
		return daemon.Usage(fmt.Errorf("--start-wait %v: expected a positive time, such as 5m", s.startWait))
	}
	if s.stopWait < 0 {
		return daemon.Usage(fmt.Errorf("--stop-wait %v: expected a positive time, such as 30s", s.stopWait))
	}
	masterKeys, err := s.checkKeys()
	if err != nil {
		return daemon.Usage(err)
	}
	proxies, err := api.ParseProxies(s.trustedProxies)
	if err != nil {
		return daemon.Usage(fmt.Errorf("--trusted-proxy %w", err))
	}
	for _, name := range unknownVariables(cmd.Flags(), os.Environ()) {
		log.Warn("this environment variable has no effect; zeph-s3 run --help lists the settings", "name", name)
	}
	buffers, err := sockbuf.Resolve("", "")
	if err != nil {
		return daemon.Usage(err)
	}
	for _, text := range buffers.Warnings() {
		log.Warn(text)
	}
	serves := daemon.ReportStart()
	daemon.LeaveRoomForSockets()
	daemon.AddHeapHeadroom()
	l, err := listen(s.listen)
	if err != nil {
		return err
	}
	defer l.Close()
	if l, err = s.tls.listener(l); err != nil {
		return err
	}
	g := &gateway{settings: s, log: log, buckets: buckets, masterKeys: masterKeys, proxies: proxies, listener: l}
	defer g.close()
	err = retryTimeouts(ctx, s.startWait, log, g.start)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	server, l := g.server, g.listener
	if s.stopWait > 0 {
		daemon.BeforeEnd(ctx, func(ctx context.Context) {
			log.Info("received a stop signal; continuing until all clients have disconnected", "most", s.stopWait)
			ctx, cancel := context.WithTimeout(ctx, s.stopWait)
			defer cancel()
			server.Drain(ctx)
		})
	}
	scheme := "http"
	if s.tls.cert != "" {
		scheme = "https"
	}
	fmt.Fprintf(cmd.OutOrStdout(), "s3 %s://%s\n", scheme, reachable(l.Addr()))
	serves()
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(l) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer cancel()
	if err := server.Close(end); errors.Is(err, context.DeadlineExceeded) {
		log.Warn("aborted requests in flight; clients will retry them")
	} else if err != nil {
		return err
	}
	return <-ended
}

// checkNames rejects a --domain or CORS origin that no request could ever match, such as a list of several values in
// one string (a syntax that MinIO accepts).
func (s *settings) checkNames() error {
	if strings.ContainsAny(s.domain, ", /*") || strings.HasPrefix(s.domain, ".") {
		return fmt.Errorf("--domain %q: expected one host name, such as s3.example.com", s.domain)
	}
	scheme, host, _ := strings.Cut(s.origin, "://")
	if s.origin != "" && s.origin != "*" && (scheme == "" || host == "" || strings.ContainsAny(scheme+host, ", /*")) {
		return fmt.Errorf("--cors-origin %q: expected * or one origin, such as http://localhost:3000; "+
			"for several, give the bucket a CORS configuration", s.origin)
	}
	return nil
}

// checkKeys validates the flags for server-side encryption, and returns the master keys.
func (s *settings) checkKeys() (masters []api.MasterKey, err error) {
	for _, name := range s.kmsKeys {
		if err := api.CheckKMSKeyName(name); err != nil {
			return nil, fmt.Errorf("--kms-key: %w", err)
		}
	}
	return parseMasterKeys(s.masterKeys)
}

// endTimeout limits each of the two shutdown waits: first for in-flight requests, then for the store. Together they fit
// within a process's shutdown grace period.
const endTimeout = 2 * time.Second

// advise logs instructions for creating an access key if none exists yet.
func (s *settings) advise(ctx context.Context, log *slog.Logger, pool client.Pool) error {
	if s.root != (api.Credentials{}) {
		return nil
	}
	all, err := api.NewKeys(pool).List(ctx)
	if err == nil && len(all) == 0 {
		log.Warn("there is no access key yet: create one with zeph-s3 key add client.NAME, or set ZEPH_S3_ACCESS_KEY and ZEPH_S3_SECRET_KEY for a root user")
	}
	return err
}

// checkDataPool returns an error if --data-pool names a pool that does not exist or that the gateway may not read.
func (s *settings) checkDataPool(ctx context.Context, c *client.Client) error {
	if s.dataPool == "" {
		return nil
	}
	pool, err := c.Pool(ctx, s.dataPool)
	if errors.Is(err, client.ErrNoPool) {
		return fmt.Errorf("--data-pool: %w; create it with: zeph pool create %s", err, shell.Quote(s.dataPool))
	}
	if err == nil {
		_, err = pool.Stat(ctx, "probe")
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("--data-pool: %w; the gateway needs the OSD caps 'allow rw pool=%s'", err, s.dataPool)
	}
	return nil // other errors are temporary, and must not keep the gateway from serving the other buckets
}

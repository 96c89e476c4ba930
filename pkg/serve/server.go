package serve

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"zeph/internal/connlimit"
	"zeph/internal/socks"
	"zeph/pkg/chaos"
	"zeph/pkg/chaos/faults"
	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/metrics"
	"zeph/pkg/page"
)

// Config describes a server.
type Config struct {
	Name    string                                        // cluster name, for display
	Version string                                        // version of this binary
	Connect func(context.Context) (*client.Client, error) // connects to the cluster; retried until it succeeds
	Lab     *lab.Lab                                      // nil unless the cluster is a lab
	Act     Act                                           // what the web UI may change

	// FaultsDir is the directory from which the daemons read partitions and delays, unless the cluster is a lab. It is
	// empty if they have none.
	FaultsDir string
	// Relay, if set, lets the web UI do what the users of that relay can, and inject the faults of FaultsDir. Act must
	// then be None, and Lab nil.
	Relay *Relay

	// Hosts lists the host names that the web UI accepts in addition to the server's own, such as a proxy's name.
	Hosts []string

	// Course serves the simulator's web UI, which this one links to and provides under /course/. It may be nil.
	Course http.Handler
}

// Server serves a cluster's web UI and metrics over HTTP.
type Server struct {
	cfg       Config
	feed      *feed
	collector *collector
	actions   *actions
}

// New returns a server. Nothing is started until Run is called.
func New(cfg Config) (*Server, error) {
	if cfg.Act == Faults && cfg.Lab == nil {
		return nil, errors.New("faults can only be injected into a lab, and this cluster is not one")
	}
	s := &Server{cfg: cfg, feed: newFeed()}
	s.collector = newCollector(cfg, s.feed)
	s.actions = &actions{hands: chaos.NewHands(cfg.Lab), token: rand.Text(), feed: s.feed, with: s.collector}
	s.actions.load = &load{connect: cfg.Connect, say: s.actions.say}
	s.collector.loaded = s.actions.load.running.Load
	if cfg.Relay != nil {
		if err := s.actThrough(*cfg.Relay); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// actThrough makes every action depend on a relay.
func (s *Server) actThrough(r Relay) error {
	if s.cfg.Act != None || s.cfg.Lab != nil {
		return errors.New("the web UI can act through a relay only on a cluster that is not a lab, and in no other way")
	}
	if _, err := socks.ParseProxy(socks.Scheme + r.Addr); err != nil {
		return fmt.Errorf("the relay's address %q: expected HOST:PORT", r.Addr)
	}
	g := newGuest(r)
	s.collector.guest, s.actions.guest = g, g
	s.actions.load.connect = func(ctx context.Context) (*client.Client, error) { return g.admit(ctx, false) }
	s.actions.load.check = g.check
	if s.cfg.FaultsDir != "" {
		s.actions.hands = faults.NewGateHands(s.cfg.FaultsDir)
	}
	return nil
}

// responseTime is the server's write timeout.
const responseTime = time.Minute

// Run serves requests on the listener until ctx is done.
func (s *Server) Run(ctx context.Context, at net.Listener) error {
	local := page.IsLocal(at.Addr())
	if s.cfg.Act != None && !local {
		return errors.Join(fmt.Errorf("%v is reachable from other machines, and there is no login: the web UI can only make changes when it listens on a loopback address", at.Addr()), at.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	if g := s.actions.guest; g != nil {
		g.isLocal = local
		polling.Go(func() { g.run(ctx) })
	}
	polling.Go(func() { s.collector.run(ctx) })
	s.actions.life = ctx
	server := &http.Server{
		Handler:           s.handler(local),
		ReadHeaderTimeout: 10 * time.Second,
		WriteTimeout:      responseTime, // the event stream sets a deadline per frame instead
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    64 << 10,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	at, server.ConnState = connlimit.HTTP(connlimit.LimitUnsent(at), connlimit.Clients())
	err := server.Serve(at)
	stop()
	cancel()
	s.actions.load.stop()
	s.actions.undoing.Wait()
	polling.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// handler returns the HTTP handler for all endpoints. Requests for the web UI and its API must name the server's own
// address in their Host header, while metrics and probes accept any host name.
func (s *Server) handler(local bool) http.Handler {
	about := page.About{Kind: page.Cluster, Name: s.cfg.Name}
	if s.cfg.Lab != nil {
		about.Kind = page.Lab
	}
	s.actions.about(s.cfg.Act, &about)
	if s.hasObjects() {
		about.MaxUpload = maxUpload
	}
	own := http.NewServeMux()
	if s.cfg.Course != nil {
		about.Course = "course/"
		own.Handle("/course/", http.StripPrefix("/course", s.cfg.Course))
	}
	own.Handle("/", page.Handler(about))
	own.HandleFunc("GET /api/events", s.events)
	own.HandleFunc("GET /api/frame", buffered(s.frame))
	own.HandleFunc("GET /api/ask", buffered(s.ask))
	own.HandleFunc("GET /api/raft", buffered(s.raft))
	own.HandleFunc("POST /api/do", bufferedSteps(s.actions.do))
	own.HandleFunc("POST /api/preview", buffered(s.actions.preview))
	own.HandleFunc("GET /api/done", buffered(s.actions.done))
	own.HandleFunc("GET /api/place", buffered(s.place))
	own.HandleFunc("POST /api/objects/{op}", s.objects())

	mux := http.NewServeMux()
	mux.Handle("/", page.GuardHosts(local, s.cfg.Hosts, own))
	mux.Handle("GET /metrics", buffered(metrics.Handler(s.collector.scrape).ServeHTTP))
	mux.HandleFunc("GET /livez", s.live)
	mux.HandleFunc("GET /readyz", s.ready)
	return mux
}

// frame responds with the newest frame.
func (s *Server) frame(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), 2*monTimeout)
	defer cancel()
	if _, err := s.collector.fresh(ctx, framePause, false); err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return
	}
	text, err := s.feed.current()
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	answer(w, text)
}

const (
	liveTime  = 30 * time.Second // the collector counts as hung after this long without running
	readyTime = 10 * time.Second // readiness requires a monitor reply no older than this
)

// live is the liveness probe: it reports whether the collector's loop is running.
func (s *Server) live(w http.ResponseWriter, _ *http.Request) {
	if age := s.collector.sinceTurn(); age > liveTime {
		http.Error(w, fmt.Sprintf("the collector has been stalled for %v", age.Round(time.Second)), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

// ready is the readiness probe: it reports whether the monitors are replying.
func (s *Server) ready(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), 2*monTimeout)
	defer cancel()
	state, err := s.collector.fresh(ctx, readyTime, false)
	if err = errors.Join(err, state.Err); err != nil {
		http.Error(w, fmt.Sprintf("no reply from the monitors: %v", err), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

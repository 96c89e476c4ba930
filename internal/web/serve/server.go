package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/faults"
	"zeph/internal/net/connlimit"
	"zeph/internal/web/metrics"
	"zeph/internal/web/ui"
	"zeph/pkg/client"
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
	// Compose gives the owner the buttons of the Compose cluster: operator commands, the load, and the faults of
	// FaultsDir. Its container cannot listen on loopback, and publishes the port there instead. Act must then be None,
	// and Lab nil.
	Compose bool

	// Token returns the token of the owner's link. If it is nil or fails, everybody is a visitor.
	Token func() (string, error)
	// LinkCommand is the command that prints that link, if the web UI's URL is appended to it.
	LinkCommand string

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

	stats     lines // see awaitPG
	raftQuery singleflight.Group
}

// New returns a server. Nothing is started until Run is called.
func New(cfg Config) (*Server, error) {
	if cfg.Act == Faults && cfg.Lab == nil {
		return nil, errors.New("faults can only be injected into a lab, and this cluster is not one")
	}
	if cfg.Compose && (cfg.Act != None || cfg.Lab != nil) {
		return nil, errors.New("the buttons of the Compose cluster cannot be combined with a lab or with other actions")
	}
	s := &Server{cfg: cfg, feed: newFeed(), stats: lines{atOnce: statsPerPG}}
	s.collector = newCollector(cfg, s.feed)
	s.actions = &actions{steps: new(faults.Interactive), feed: s.feed, with: s.collector, isCompose: cfg.Compose}
	s.actions.load = &load{connect: cfg.Connect, say: s.actions.tellOwner}
	s.collector.loaded = s.actions.load.running.Load
	switch dir := fault.Dir(cfg.FaultsDir); {
	case cfg.Lab != nil:
		s.actions.steps, s.actions.taken.dir = faults.InLab(cfg.Lab), cfg.Lab.FaultList()
	case cfg.Compose && dir != "":
		s.actions.steps, s.actions.taken.dir = faults.InContainer(dir), dir
	}
	return s, nil
}

// responseTime is the server's write timeout.
const responseTime = time.Minute

// Run serves requests on the listener until ctx is done.
func (s *Server) Run(ctx context.Context, at net.Listener) error {
	local := ui.IsLocal(at.Addr())
	if s.cfg.Act != None && !local {
		return errors.Join(fmt.Errorf("%v is reachable from other machines, and the owner's link would travel unencrypted: the web UI can only make changes when it listens on a loopback address", at.Addr()), at.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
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
	at, server.ConnState = connlimit.HTTP(at, connlimit.Clients(), slog.Default())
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
	about := ui.About{Kind: ui.Cluster, Name: s.cfg.Name}
	if s.cfg.Lab != nil {
		about.Kind = ui.Lab
	}
	own := http.NewServeMux()
	if s.cfg.Course != nil {
		about.Course = "course/"
		own.Handle("/course/", http.StripPrefix("/course", s.cfg.Course))
	}
	ofOwner, ofVisitor := about, about
	ofOwner.Owner, ofVisitor.LinkCommand = true, s.cfg.LinkCommand
	s.actions.about(s.cfg.Act, &ofOwner)
	if s.hasObjects() {
		ofOwner.MaxUpload = maxUpload
	}
	own.Handle("/", s.byRole(ui.Handler(ofOwner), ui.Handler(ofVisitor)))

	// These routes respond according to the request's role.
	own.HandleFunc("GET /api/events", s.events)
	own.HandleFunc("GET /api/frame", prepared(s.frame))
	own.HandleFunc("GET /api/ask", bufferedIn(askLine, s.ask))
	// These know nothing about objects that the request does not say.
	own.HandleFunc("GET /api/raft", prepared(s.raft))
	own.HandleFunc("GET /api/place", s.place())

	own.Handle("POST /api/do", s.ownerOnly(bufferedSteps(s.actions.do)))
	own.Handle("POST /api/preview", s.ownerOnly(buffered(s.actions.preview)))
	own.Handle("GET /api/done", s.ownerOnly(buffered(s.actions.done)))
	own.Handle("POST /api/objects/{op}", s.ownerOnly(s.objects()))

	mux := http.NewServeMux()
	mux.Handle("/", ui.GuardHosts(local, s.cfg.Hosts, own))
	mux.Handle("GET /metrics", prepared(s.scrape))
	mux.HandleFunc("GET /livez", s.live)
	mux.HandleFunc("GET /readyz", s.ready)
	return mux
}

// frame responds with the newest frame.
func (s *Server) frame(r *http.Request) http.HandlerFunc {
	ctx, cancel := context.WithTimeout(r.Context(), 2*monTimeout)
	defer cancel()
	if _, err := s.collector.fresh(ctx, framePause, false); err != nil {
		return refusal(http.StatusServiceUnavailable, err)
	}
	return func(w http.ResponseWriter, r *http.Request) {
		text, err := s.feed.current(s.roleOf(r))
		if err != nil {
			refuse(w, http.StatusInternalServerError, err)
			return
		}
		answer(w, text)
	}
}

// scrape responds with the metrics.
func (s *Server) scrape(r *http.Request) http.HandlerFunc {
	return metrics.Prepare(r, s.collector.scrape).ServeHTTP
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

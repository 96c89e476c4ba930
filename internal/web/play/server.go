//go:build !js

package play

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/web/ui"
)

// Server serves the web UI and gives each browser tab its own Engine, so that tabs do not affect each other.
type Server struct {
	http.Handler
	// MaxMemory is the size in bytes of the process's live heap above which the least recently used engines are evicted.
	// 0 means no limit. It must not change once the server handles requests.
	MaxMemory uint64

	lessons []scenario.Lesson // in addition to the built-in ones
	key     [32]byte          // signs tokens

	mu      sync.Mutex
	engines map[string]*engine // keyed by each browser tab's token
}

// engine is the Engine of one browser tab.
type engine struct {
	mu     sync.Mutex
	engine Engine
	used   time.Time // when the engine was last used; guarded by Server.mu
}

// maxEngines is the maximum number of browser tabs that can run simulations concurrently. When it is exceeded, the
// least recently used engine is evicted.
const maxEngines = 16

// maxBody is the maximum request size in bytes, with room for a scenario or for the largest object in base64.
const maxBody = scenario.MaxPut * 3 / 2

// NewServer returns the handler for the simulator's web UI. The given lessons are listed before the built-in ones.
func NewServer(lessons ...scenario.Lesson) *Server {
	s := &Server{lessons: lessons, engines: make(map[string]*engine)}
	_, _ = rand.Read(s.key[:]) // never fails
	mux := http.NewServeMux()
	mux.HandleFunc("GET /about.json", s.about)
	mux.HandleFunc("POST /sim/{name}", s.signed(s.call))
	mux.HandleFunc("POST /sim/close", s.signed(s.release))
	mux.Handle("GET /", ui.Handler(ui.About{}))
	s.Handler = ui.Guard(true, mux)
	return s
}

// about serves the simulator's description, with a new token on every request, because each page load gets its own
// engine.
func (s *Server) about(w http.ResponseWriter, _ *http.Request) {
	about := About("http")
	about.Token = s.token(rand.Text())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(about)
}

// token returns id with a signature appended. The signature lets the server validate tokens without storing them, so
// tabs that never start a simulation need no server state.
func (s *Server) token(id string) string {
	mac := hmac.New(sha256.New, s.key[:])
	mac.Write([]byte(id))
	return id + "." + hex.EncodeToString(mac.Sum(nil))
}

// signed returns a handler that passes a request on with its token, if this server has issued that token.
func (s *Server) signed(h func(w http.ResponseWriter, r *http.Request, token string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token := r.Header.Get("Zeph-Token")
		if id, _, _ := strings.Cut(token, "."); !hmac.Equal([]byte(token), []byte(s.token(id))) {
			refuse(w, http.StatusForbidden, "the Zeph-Token header is not valid for this server: reload the page")
			return
		}
		h(w, r, token)
	}
}

// release drops the engine of a tab that is being closed or reloaded.
func (s *Server) release(w http.ResponseWriter, _ *http.Request, token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.engines, token)
	w.WriteHeader(http.StatusNoContent)
}

func (s *Server) call(w http.ResponseWriter, r *http.Request, token string) {
	args, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if err != nil {
		refuse(w, http.StatusRequestEntityTooLarge, err.Error())
		return
	}
	defer s.evictForMemory()
	name := r.PathValue("name")
	e := s.engineOf(token, name == "start")
	e.mu.Lock()
	defer e.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(e.engine.Call(name, args))
}

// engineOf returns a token's engine, or a new one. The new engine is kept only if it starts a run, in which case the
// least recently used one is evicted if there are too many.
func (s *Server) engineOf(token string, starts bool) *engine {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.engines[token]
	if e == nil {
		e = &engine{engine: Engine{Lessons: s.lessons}}
		if !starts {
			return e
		}
		if len(s.engines) == maxEngines {
			s.evict()
		}
		s.engines[token] = e
	}
	e.used = time.Now()
	return e
}

// evict drops the least recently used engine. The caller holds s.mu.
func (s *Server) evict() {
	byUse := func(a, b string) int { return s.engines[a].used.Compare(s.engines[b].used) }
	delete(s.engines, slices.MinFunc(slices.Collect(maps.Keys(s.engines)), byUse))
}

// evictForMemory evicts engines until the heap is within MaxMemory, or only one is left.
func (s *Server) evictForMemory() {
	s.mu.Lock()
	defer s.mu.Unlock()
	isOver := func() bool { return s.MaxMemory > 0 && len(s.engines) > 1 && liveHeap() > s.MaxMemory }
	for isOver() {
		runtime.GC() // the figure may include garbage, such as the engine that was just evicted
		if isOver() {
			s.evict()
		}
	}
}

// liveHeap returns the bytes that the last garbage collection found in use.
func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func refuse(w http.ResponseWriter, status int, why string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(failure(errors.New(why)))
}

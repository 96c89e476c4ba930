// Package ui contains the web UI: the static files and the handler that serves them.
//
// The top of the directory static has what a URL names: the HTML pages, with their entry points and base styles. The
// other scripts are in these directories:
//
//	shared     the state of the web UI, and helpers for drawing and wording
//	sources    where frames and objects come from: a cluster, the simulator or a recording
//	dashboard  the map of the cluster, and the boxes and controls around it
//	pgview     the view that follows one PG message by message
//	raftview   the view of the monitors' Raft
//	lessons    the course, with its stories and their pictures, and the recorded lessons of why.html
package ui

import (
	"embed"
	"encoding/json"
	"io/fs"
	"net/http"
)

//go:embed static
var static embed.FS

// Files returns the web UI's static files. All URLs in them are relative.
func Files() fs.FS {
	files, err := fs.Sub(static, "static")
	if err != nil {
		panic(err) // cannot happen: the name is a constant
	}
	return files
}

// About tells the web UI what it is showing. It is served as about.json.
type About struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name,omitempty"` // cluster name, for display
	// simulator only: where it runs, either "worker" (WebAssembly) or "http" (POST sim/NAME)
	Engine string            `json:"engine,omitempty"`
	Token  string            `json:"token,omitempty"`  // simulator only: identifies the tab in the header Zeph-Token
	Verbs  []string          `json:"verbs,omitempty"`  // allowed actions, such as kill; empty if read-only
	Cannot map[string]string `json:"cannot,omitempty"` // for each unavailable action, the reason, such as needing root

	// Owner is set if the request had the token of the owner's link. A visitor gets LinkCommand instead, which prints
	// that link if the web UI's URL is appended to it.
	Owner       bool   `json:"owner,omitempty"`
	LinkCommand string `json:"link_command,omitempty"`

	// Compose is set for the owner of the Compose cluster, whose faults expire.
	Compose bool `json:"compose,omitempty"`

	// MaxUpload is the size in bytes of the largest file that can be uploaded through the web UI. If it is 0, the web
	// UI has no access to objects.
	MaxUpload int64 `json:"max_upload,omitempty"`

	// Course is the relative URL of the course, if the server of a cluster or a lab offers it.
	Course string `json:"course,omitempty"`

	// The following fields are set only for recordings.
	OpenMS int64    `json:"open_ms,omitempty"` // time of the frame to show initially; 0 for the first frame
	Title  string   `json:"title,omitempty"`   // heading of the caption shown beside the cluster map
	Text   []string `json:"text,omitempty"`    // sentences shown below Title
}

// Kind is what the web UI is showing.
type Kind string

// The values of Kind.
const (
	Cluster   Kind = "cluster"
	Lab       Kind = "lab"
	Simulator Kind = "simulator"
	Recorded  Kind = "recording"
)

// policy is the content security policy, which forbids requests to other servers and third-party scripts.
const policy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self' data:; connect-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Handler serves the web UI.
func Handler(about About) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /about.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(about)
	})
	files := http.FileServerFS(Files())
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		files.ServeHTTP(w, r)
	})
	return mux
}

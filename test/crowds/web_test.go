package crowds

import (
	"bytes"
	"go/ast"
	"go/types"
	"net/http"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/weblink"
	"zeph/pkg/client"
)

// webRequest is the largest request for a route.
type webRequest struct {
	target string
	body   []byte
	isLong bool // see httpCrowd
}

// padded returns a document with as much white space before it as the limit allows.
func padded(document string, limit int) []byte {
	return append(bytes.Repeat([]byte(" "), max(0, limit-len(document))), document...)
}

func webRequests() map[string]webRequest {
	const object = "?pool=half&object=large"
	return map[string]webRequest{
		"/":                       {target: "/"},
		"/course/":                {target: "/course/"},
		"GET /livez":              {target: "/livez"},
		"GET /readyz":             {target: "/readyz"},
		"GET /metrics":            {target: "/metrics"},
		"GET /api/events":         {target: "/api/events"},
		"GET /api/frame":          {target: "/api/frame"},
		"GET /api/ask":            {target: "/api/ask?name=pg+ls"},
		"GET /api/raft":           {target: "/api/raft"},
		"GET /api/place":          {target: "/api/place" + object},
		"GET /api/done":           {target: "/api/done"},
		"POST /api/do":            {target: "/api/do", body: padded(`{"do":"in","on":"osd.0"}`, 64<<10)},
		"POST /api/preview":       {target: "/api/preview", body: padded(`{"do":"out","on":"osd.0"}`, 64<<10)},
		"POST /api/objects/list":  {target: "/api/objects/list?pool=half"},
		"POST /api/objects/stat":  {target: "/api/objects/stat" + object},
		"POST /api/objects/trace": {target: "/api/objects/trace" + object, isLong: true},
		"POST /api/objects/get":   {target: "/api/objects/get" + object, isLong: true},
		"POST /api/objects/put":   {target: "/api/objects/put?pool=half&object=new", body: make([]byte, 64<<20), isLong: true},
	}
}

// webRoutes returns the patterns that the server registers.
func webRoutes(t *testing.T) (routes []string) {
	inspect(t, "internal/web/serve/server.go", func(n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || !strings.Contains(types.ExprString(call.Fun), ".Handle") || len(call.Args) != 2 {
			return
		}
		prefix, isTable := strings.CutSuffix(stringOf(call.Args[0]), "{op}")
		if !isTable {
			routes = append(routes, prefix)
			return
		}
		for _, op := range entriesOf(t, "internal/web/serve/objects.go", "objectOps") {
			routes = append(routes, prefix+stringOf(op.(*ast.KeyValueExpr).Key))
		}
	})
	slices.Sort(routes)
	return slices.Compact(routes)
}

// webUI is a server for a lab's web UI.
type webUI struct {
	*daemon
	addr, token string
}

func startWeb(t *testing.T, l *lab) *webUI {
	d, addr := l.serve("zeph-serve", l.path("zeph"), "serve", "--act", "faults", "--course")
	token, err := weblink.Owner{Cluster: l.admin.Cluster()}.Token()
	check(t, err)
	return &webUI{d, addr, token}
}

// request returns the owner's request for a route.
func (web *webUI) request(route string, of webRequest) (*http.Request, []byte) {
	method := "GET"
	if strings.HasPrefix(route, "POST") {
		method = "POST"
	}
	r := newRequest(method, web.addr, of.target)
	r.Header.Set("Zeph-Token", web.token)
	r.Header.Set("Origin", "http://"+web.addr)
	return r, of.body
}

func webRows(t *testing.T, isEncrypted bool) {
	l := newLargeLab(t, isEncrypted, "1")
	pool, err := l.admin.Pool(t.Context(), "half")
	check(t, err)
	_, err = pool.Put(t.Context(), "large", bytes.NewReader(make([]byte, 64<<20)), client.PutOptions{})
	check(t, err)
	web := startWeb(t, l)
	requests := webRequests()
	_, _, err = fetch(web.request("POST /api/do", requests["POST /api/do"])) // gives api/done something to tell
	check(t, err)
	for _, route := range webRoutes(t) {
		t.Run(strings.ReplaceAll(route, "/", " "), func(t *testing.T) {
			of := requests[route]
			c := &httpCrowd{addr: web.addr, clients: 800, isLong: of.isLong}
			c.request = func(int) (*http.Request, []byte) { return web.request(route, of) }
			other := "/api/ask?name=health"
			if route == "GET /api/ask" {
				other = "/api/frame"
			}
			endure(t, []*daemon{web.daemon}, c, func() error {
				_, _, err := fetch(newRequest("GET", web.addr, other), nil)
				return err
			})
		})
	}
}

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

func webRows(t *testing.T, isEncrypted bool) {
	l := newLargeLab(t, isEncrypted, "1")
	pool, err := l.admin.Pool(t.Context(), "half")
	check(t, err)
	_, err = pool.Put(t.Context(), "large", bytes.NewReader(make([]byte, 64<<20)), client.PutOptions{})
	check(t, err)
	server, addr := l.serve("zeph-serve", l.path("zeph"), "serve", "--act", "faults", "--course")
	token, err := weblink.Owner{Cluster: l.admin.Cluster()}.Token()
	check(t, err)
	request := func(method string, of webRequest) (*http.Request, []byte) {
		r := newRequest(method, addr, of.target)
		r.Header.Set("Zeph-Token", token)
		r.Header.Set("Origin", "http://"+addr)
		return r, of.body
	}
	requests := webRequests()
	_, _, err = fetch(request("POST", requests["POST /api/do"])) // gives api/done something to tell
	check(t, err)
	for _, route := range webRoutes(t) {
		t.Run(strings.ReplaceAll(route, "/", " "), func(t *testing.T) {
			of, method := requests[route], "GET"
			if strings.HasPrefix(route, "POST") {
				method = "POST"
			}
			c := &httpCrowd{addr: addr, clients: 800, isLong: of.isLong}
			c.request = func(int) (*http.Request, []byte) { return request(method, of) }
			other := "/api/ask?name=health"
			if route == "GET /api/ask" {
				other = "/api/frame"
			}
			endure(t, []*daemon{server}, c, func() error {
				_, _, err := fetch(newRequest("GET", addr, other), nil)
				return err
			})
		})
	}
}

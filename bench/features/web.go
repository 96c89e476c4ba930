package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/view/browse"
)

// webWorkers is how many requests are in flight. The web UI's server allows four large transfers at a time.
const webWorkers = 4

// webSteps send the requests that the web UI's scripts send.
var webSteps = []step{
	{"put", withWeb(func(ctx context.Context, b *bench, w *web) error {
		return b.eachFile(ctx, webWorkers, func(ctx context.Context, name string) error {
			data, err := os.ReadFile(filepath.Join(b.path("tree"), name))
			if err == nil {
				_, err = w.post(ctx, "put", "object", name, data)
			}
			return err
		})
	})},
	{"list", withWeb(func(ctx context.Context, b *bench, w *web) error {
		n := 0
		for page := (browse.Listing{More: true}); page.More; n += len(page.Objects) {
			text, err := w.post(ctx, "list", "after", page.Last, nil)
			if err != nil {
				return err
			}
			page = browse.Listing{}
			if err := json.Unmarshal(text, &page); err != nil {
				return err
			}
			if page.Trouble != "" {
				return errors.New(page.Trouble)
			}
		}
		return b.checkCount(n)
	})},
	{"get", withWeb(func(ctx context.Context, b *bench, w *web) error {
		return b.eachFile(ctx, webWorkers, func(ctx context.Context, name string) error {
			data, err := w.post(ctx, "get", "object", name, nil)
			if err != nil {
				return err
			}
			return writeFile(b.path("got"), name, data)
		})
	})},
	checkDownload,
	{"", emptyPool},
}

// web is a client of the lab's web UI.
type web struct {
	origin, token string
	http          http.Client
}

func withWeb(do func(context.Context, *bench, *web) error) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		link, err := b.output(ctx, zephPath(b), "serve", "link")
		if err != nil {
			return err
		}
		w := &web{http: http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: webWorkers}}}
		w.origin, w.token, _ = strings.Cut(strings.TrimSpace(link), "/#token=")
		defer w.http.CloseIdleConnections()
		return do(ctx, b, w)
	}
}

// post sends an operation on the pool demo, with one more parameter.
func (w *web) post(ctx context.Context, op, key, value string, body []byte) ([]byte, error) {
	query := url.Values{"pool": {"demo"}, key: {value}}
	r, err := http.NewRequestWithContext(ctx, "POST", w.origin+"/api/objects/"+op+"?"+query.Encode(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"Origin": {w.origin}, "Zeph-Token": {w.token}}
	response, err := w.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", op, value, response.Status, data)
	}
	return data, err
}

//go:build k8s

package k8s

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"zeph/pkg/client"
)

// store is a client that writes and reads objects. A missing object is reported as fs.ErrNotExist.
type store interface {
	put(ctx context.Context, name string, data []byte) error
	get(ctx context.Context, name string) ([]byte, error)
}

type poolStore struct{ client.Pool }

func (s poolStore) put(ctx context.Context, name string, data []byte) error {
	_, err := s.Put(ctx, name, bytes.NewReader(data), client.PutOptions{})
	return err
}

func (s poolStore) get(ctx context.Context, name string) ([]byte, error) {
	data, _, err := s.Get(ctx, name)
	return data, err
}

// bucket is an S3 client that reuses connections and, unlike an SDK, does not retry failed requests.
type bucket struct{ url, accessKey, secretKey string }

func (b bucket) put(ctx context.Context, name string, data []byte) error {
	_, err := b.do(ctx, http.MethodPut, name, bytes.NewReader(data), len(data))
	return err
}

func (b bucket) get(ctx context.Context, name string) ([]byte, error) {
	return b.do(ctx, http.MethodGet, name, nil, 0)
}

func (b bucket) do(ctx context.Context, method, name string, body io.Reader, size int) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, b.url+"/"+name, body)
	if err != nil {
		return nil, err
	}
	r.ContentLength = int64(size)
	b.sign(r)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return data, err
	case http.StatusNotFound:
		return nil, fs.ErrNotExist
	}
	return nil, fmt.Errorf("%s: %s", response.Status, data)
}

// sign adds an AWS version 4 signature to a request without query parameters.
func (b bucket) sign(r *http.Request) {
	const payload, headers = "UNSIGNED-PAYLOAD", "host;x-amz-content-sha256;x-amz-date"
	now := time.Now().UTC().Format("20060102T150405Z")
	scope := now[:8] + "/us-east-1/s3/aws4_request"
	canonical := fmt.Sprintf("%s\n%s\n\nhost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n\n%s\n%[4]s",
		r.Method, r.URL.Path, r.URL.Host, payload, now, headers)
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", now, scope, sha256.Sum256([]byte(canonical)))
	key := []byte("AWS4" + b.secretKey)
	for _, part := range []string{now[:8], "us-east-1", "s3", "aws4_request", text} {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	r.Header.Set("X-Amz-Date", now)
	r.Header.Set("X-Amz-Content-Sha256", payload)
	r.Header.Set("Authorization",
		fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x", b.accessKey, scope, headers, key))
}

// load keeps writing new objects to a store, and reading back earlier ones.
type load struct {
	name  string
	store store

	mu       sync.Mutex
	acked    []int   // the numbers of the objects whose writes were acknowledged
	verified int     // how many of the acknowledged writes verify has read back
	failures []error // requests that failed since the last call of verify
	lost     []error // acknowledged writes that were missing or wrong
	slowest  time.Duration
}

// content returns the data of object number n. One object in 500 is large enough to have several chunks.
func content(n int) []byte {
	data := make([]byte, 1+n*977%(16<<10))
	if n%500 == 0 {
		data = make([]byte, 5<<20)
	}
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(strconv.Itoa(n)))).Read(data) // never fails
	return data
}

// startLoad runs a load until the test ends.
func startLoad(t *testing.T, name string, s store) *load {
	l := &load{name: name, store: s}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		ctx, pick, pace := t.Context(), rand.New(rand.NewPCG(1, 2)), time.NewTicker(100*time.Millisecond)
		defer pace.Stop()
		for n := 0; ctx.Err() == nil; n++ {
			<-pace.C
			start := time.Now()
			err := s.put(ctx, strconv.Itoa(n), content(n))
			if err == nil {
				l.mu.Lock()
				l.acked = append(l.acked, n)
				earlier := l.acked[pick.IntN(len(l.acked))]
				l.mu.Unlock()
				err = l.read(ctx, earlier)
			}
			l.mu.Lock()
			if l.slowest = max(l.slowest, time.Since(start)); err != nil {
				l.failures = append(l.failures, fmt.Errorf("%s: %w", time.Now().Format(time.TimeOnly), err))
			}
			l.mu.Unlock()
		}
	})
	return l
}

// read checks an acknowledged object. It returns an error only if the request failed.
func (l *load) read(ctx context.Context, n int) error {
	data, err := l.store.get(ctx, strconv.Itoa(n))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !bytes.Equal(data, content(n)) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.lost = append(l.lost, fmt.Errorf("object %d: read %d wrong bytes (error: %v)", n, len(data), err))
	}
	return nil
}

// verify waits for a new write to be acknowledged, and reads back the writes acknowledged since the last call. Unless
// outage is set, it fails the test if any request failed in that time.
func (l *load) verify(t *testing.T, outage bool) {
	t.Helper()
	acked := func() []int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.acked
	}
	before := len(acked())
	eventually(t, func() error {
		if len(acked()) < before+2 {
			return fmt.Errorf("%s: writes do not succeed", l.name)
		}
		return nil
	})
	all := acked()
	for _, n := range all[l.verified:] {
		check(t, l.read(t.Context(), n))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t.Logf("%s: %d acknowledged writes verified; %d failed requests; slowest write and read %v",
		l.name, len(all)-l.verified, len(l.failures), l.slowest.Round(time.Millisecond))
	if err := errors.Join(l.lost...); err != nil {
		t.Errorf("%s lost acknowledged writes:\n%v", l.name, err)
	}
	if err := errors.Join(l.failures...); err != nil && !outage {
		t.Errorf("%s had failed requests:\n%v", l.name, err)
	}
	l.verified, l.failures, l.slowest = len(all), nil, 0
}

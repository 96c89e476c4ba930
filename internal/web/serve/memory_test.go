package serve

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/share"
	"zeph/internal/test/bubble"
)

// stalledClient takes no bytes until the server gives up on it.
type stalledClient struct {
	*httptest.ResponseRecorder
	aborted chan struct{}
}

func (c stalledClient) Write([]byte) (int, error) {
	<-c.aborted
	return 0, http.ErrHandlerTimeout
}

func (c stalledClient) SetWriteDeadline(at time.Time) error {
	if !at.IsZero() && !at.After(time.Now()) {
		close(c.aborted)
	}
	return nil
}

func responseOf(h http.HandlerFunc, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h(w, httptest.NewRequest("GET", target, nil))
	return w
}

func TestStalledClientHoldsItsResponseOnlyBriefly(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := buffered(func(w http.ResponseWriter, r *http.Request) {
			size := maxUnsent
			if r.URL.Path == "/small" {
				size = freeBytes
			}
			answer(w, make([]byte, size))
		})
		go h(stalledClient{httptest.NewRecorder(), make(chan struct{})}, httptest.NewRequest("GET", "/large", nil))
		synctest.Wait()
		if w := responseOf(h, "/large"); w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" {
			t.Errorf("a large response without room: %d %v", w.Code, w.Header())
		}
		if w := responseOf(h, "/small"); w.Code != http.StatusOK || w.Header().Get("Content-Type") != "application/json" {
			t.Errorf("a small response: %d %v", w.Code, w.Header())
		}
		time.Sleep(share.MaxStall)
		if w := responseOf(h, "/large"); w.Code != http.StatusOK || w.Body.Len() != maxUnsent {
			t.Errorf("a large response after the stall: %d, with %d bytes", w.Code, w.Body.Len())
		}
	})
}

func TestRepairsDoNotWaitBehindOtherSteps(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		quorum := make(chan struct{})
		defer close(quorum)
		h := bufferedSteps(func(_ http.ResponseWriter, r *http.Request) {
			if step, err := readStep(r.Body); err != nil {
				t.Error(err)
			} else if step.Do == "out" {
				<-quorum
			}
		})
		do := func(verb string) int {
			w := httptest.NewRecorder()
			h(w, httptest.NewRequest("POST", "/", strings.NewReader(`{"do":"`+verb+`"}`)))
			return w.Code
		}
		for range maxBuilding {
			go do("out")
		}
		synctest.Wait()
		for _, verb := range []string{"heal", "resume", "start"} {
			if got := do(verb); got != http.StatusOK {
				t.Errorf("%s behind steps that wait for a quorum: got %d", verb, got)
			}
		}
		if got := do("in"); got != http.StatusServiceUnavailable {
			t.Errorf("another step: got %d, want 503", got)
		}
	})
}

// streamed returns a handler for transfers of the size in the parameter "size", or else of an unknown size.
func streamed(h http.HandlerFunc) http.HandlerFunc {
	all := newTransfers()
	return func(w http.ResponseWriter, r *http.Request) {
		size, err := strconv.ParseInt(r.FormValue("size"), 10, 64)
		if err != nil {
			size = -1
		}
		all.run(w, r, size, h)
	}
}

func TestSmallTransferPassesSlowOnes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ended := make(chan struct{})
		defer close(ended)
		h := streamed(func(_ http.ResponseWriter, r *http.Request) {
			if r.FormValue("size") != "6" {
				<-ended
			}
		})
		for range 2 * maxTransfers {
			go responseOf(h, "/?size=100000000")
		}
		synctest.Wait()
		began := time.Now()
		if got := responseOf(h, "/?size=6").Code; got != http.StatusOK || time.Since(began) > 0 {
			t.Errorf("got %d after %v", got, time.Since(began))
		}
	})
}

func TestTransfersTakeTurns(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := streamed(func(http.ResponseWriter, *http.Request) { time.Sleep(transferWait * 3 / 2) })
		for range maxTransfers {
			go responseOf(h, "/")
		}
		synctest.Wait()
		for _, want := range []int{http.StatusServiceUnavailable, http.StatusOK} {
			if got := responseOf(h, "/").Code; got != want {
				t.Errorf("got %d, want %d", got, want)
			}
		}
	})
}

func TestPausedDownloadsGiveWay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := streamed(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("data")) })
		var paused []stalledClient
		for range maxTransfers {
			c := stalledClient{httptest.NewRecorder(), make(chan struct{})}
			paused = append(paused, c)
			go h(c, httptest.NewRequest("GET", "/", nil))
		}
		time.Sleep(time.Minute)
		if w := responseOf(h, "/"); w.Code != http.StatusOK || w.Body.String() != "data" {
			t.Errorf("a download beside paused ones: %d %q", w.Code, w.Body)
		}
		kept := 0
		for _, c := range paused {
			select {
			case <-c.aborted:
			default:
				kept++
				close(c.aborted)
			}
		}
		if kept != maxTransfers-1 {
			t.Errorf("%d paused downloads are still connected, want all but one", kept)
		}
	})
}

// burstyClient sleeps for longer than other requests wait for a turn, as curl --limit-rate does, and then reads on.
type burstyClient struct{ stalledClient }

func (c burstyClient) Write(p []byte) (int, error) {
	select {
	case <-c.aborted:
		return 0, http.ErrHandlerTimeout
	case <-time.After(2 * turnWait):
		return c.ResponseRecorder.Write(p)
	}
}

func TestSlowDownloadsAllArrive(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := streamed(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("data")) })
		var downloads sync.WaitGroup
		for range maxTransfers + 2 {
			downloads.Go(func() {
				c := burstyClient{stalledClient{httptest.NewRecorder(), make(chan struct{})}}
				if h(c, httptest.NewRequest("GET", "/", nil)); c.Body.String() != "data" {
					t.Errorf("a slow download: %d %q", c.Code, c.Body)
				}
			})
		}
		downloads.Wait()
	})
}

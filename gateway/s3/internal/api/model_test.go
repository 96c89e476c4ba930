package api

import (
	"context"
	"encoding/xml"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var soak = flag.Duration("soak", 3*time.Second, "how long TestModel and TestClockJumps keep starting new buckets")

// TestModel runs configuration changes, lifecycle passes, listings and slow uploads concurrently with writes, through
// two gateways, and checks every reply against a model. The model knows only that a setting is in force from the moment
// its call returns until the next call to change it starts.
func TestModel(t *testing.T) {
	t.Parallel()
	first := serve(t)
	gateways := [2]wire{first, serveOn(t, first.cluster)}
	gateways[0].T, gateways[1].T = t, t
	var tenants, passes sync.WaitGroup
	deadline := time.Now().Add(*soak)
	for i := range 2 {
		tenants.Go(func() {
			random := rand.New(rand.NewPCG(uint64(i), 0))
			for n := 0; n == 0 || time.Now().Before(deadline) && !t.Failed(); n++ {
				m := &model{gateways: gateways, bucket: fmt.Sprint("model-", i, "-", n)}
				m.live(random)
			}
		})
	}
	running, stop := context.WithCancel(t.Context())
	var days atomic.Int64 // each pass runs on a later day, so that it is due
	for _, w := range append(gateways[:], gateways[:]...) {
		passes.Go(func() {
			for running.Err() == nil {
				w.pass(slowContext{t.Context()}, int(days.Add(9)))
			}
		})
	}
	tenants.Wait()
	stop()
	passes.Wait()
}

// slowContext delays some requests to the cluster, which widens the gap between a pass's decisions and its writes.
type slowContext struct{ context.Context }

func (c slowContext) Done() <-chan struct{} {
	if rand.N(4) == 0 {
		time.Sleep(rand.N(100 * time.Millisecond))
	}
	return c.Context.Done()
}

// The settings that the model tracks. All start off.
const (
	versioning = iota // is never turned off
	retention         // new versions get a default retention
	private           // the policy that lets everybody read and write has been removed
	noExpiry          // the lifecycle rule for tmp/ has been removed
	settings
)

// epochs counts the starts and the ends of the calls that toggle each setting.
type epochs [settings]int

// on reports whether a setting was on throughout the interval from e to later.
func (e epochs) on(setting int, later epochs) bool {
	return e[setting] == later[setting] && e[setting]%4 == 2
}

// model is what the clients of one bucket have been promised.
type model struct {
	gateways [2]wire
	bucket   string

	mu       sync.Mutex
	epochs   epochs
	changed  chan struct{} // closed when the next configuration call returns
	promises []promise
	listed   []string // the versions that exist under list/ until the end
}

// promise is an object or version that must remain readable.
type promise struct {
	path, why string
	while     func(epochs) bool // nil for as long as the bucket exists
}

// via returns a connection to a random gateway.
func (m *model) via() *wire {
	w := m.gateways[rand.N(2)]
	w.bucket = m.bucket
	return &w
}

func (m *model) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *model) now() (e epochs) {
	m.locked(func() { e = m.epochs })
	return e
}

func (m *model) promise(p promise) { m.locked(func() { m.promises = append(m.promises, p) }) }

// live creates the bucket, toggles its settings while clients use it, and finally replaces it.
func (m *model) live(random *rand.Rand) {
	w := m.via()
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	m.changed = make(chan struct{})
	var setup sync.WaitGroup
	setup.Go(func() { w.policy(allowAll) })
	setup.Go(func() { w.lifecycle(expireTemporary + expireOlder("")) })
	setup.Wait()

	running, stop := context.WithCancel(w.Context())
	var clients sync.WaitGroup
	progress := make(chan struct{})
	for _, client := range []func(context.Context, int){
		m.slowWriter, m.writer, m.intruder, m.temporary, m.undo, m.churn, m.lister,
	} {
		clients.Go(func() {
			for n := 0; running.Err() == nil; n++ {
				client(running, n)
				select {
				case progress <- struct{}{}:
				case <-time.After(30 * time.Millisecond): // while a call waits, spare the CPU
				}
			}
		})
	}
	order := []int{versioning, private, noExpiry, retention}
	random.Shuffle(3, func(i, j int) { order[i], order[j] = order[j], order[i] })
	for _, setting := range append(order, private+random.IntN(2)) {
		m.toggle(setting)
		m.spareListed()
		for range 60 {
			<-progress
		}
		m.verify(false)
	}
	stop()
	clients.Wait()
	m.verify(true)
	m.replace()
}

func (m *model) toggle(setting int) {
	m.locked(func() { m.epochs[setting]++ })
	switch w, on := m.via(), m.now()[setting]%4 == 1; {
	case setting == versioning:
		w.want("200", "PUT /?versioning", enableVersioning)
	case setting == retention:
		w.want("200", "PUT /?object-lock", lockByDefault)
	case setting == private && on:
		w.want("204", "DELETE /?policy", "")
	case setting == private:
		w.policy(allowAll)
	case on:
		w.lifecycle(expireOlder(""))
	default:
		w.lifecycle(expireTemporary + expireOlder(""))
	}
	m.locked(func() {
		m.epochs[setting]++
		close(m.changed)
		m.changed = make(chan struct{})
	})
}

// verify checks the promises that a toggle may end and, if all is set, the others too. It must not run concurrently with
// toggle.
func (m *model) verify(all bool) {
	var promises []promise
	m.locked(func() { promises = m.promises })
	for _, p := range promises {
		due := p.while == nil && all || p.while != nil && p.while(m.now())
		if w := m.via(); due && w.send("HEAD "+p.path, "").result != "200" {
			w.Errorf("lost: %s (%s%s)", p.why, m.bucket, p.path)
		}
	}
}

// written checks the reply to a put of w that committed after the given epochs.
func (m *model) written(user string, since epochs, r reply) {
	const key = "/w"
	w, now := m.via(), m.now()
	switch id := versionIn(r); {
	case r.result == "AccessDenied" && user == nobody && now[private] > 0:
	case r.result != "200":
		w.Errorf("a put has failed: %s", r.result)
	case user == nobody && since.on(private, now):
		w.Errorf("exposed: an anonymous put has committed after the policy was removed")
	case since.on(versioning, now) && id == "":
		w.Errorf("unversioned: a put has replaced the object after versioning was enabled")
	case since.on(retention, now) && w.send("DELETE "+key+"?versionId="+id, "").result != "AccessDenied":
		w.Errorf("unlocked: a put has committed without the default retention")
	case since.on(versioning, now):
		m.promise(promise{path: key + "?versionId=" + id, why: "a version that nobody has deleted"})
	}
}

// slowWriter keeps uploads in flight until the next configuration call has returned.
func (m *model) slowWriter(ctx context.Context, _ int) {
	var changed chan struct{}
	m.locked(func() { changed = m.changed })
	uploads := map[string]func() reply{root: m.via().slowPut("/w"), nobody: m.via().as(nobody).slowPut("/w")}
	select {
	case <-changed:
	case <-ctx.Done():
	}
	for user, finish := range uploads {
		since := m.now()
		m.written(user, since, finish())
	}
}

// writer puts an object and deletes it without a version ID.
func (m *model) writer(_ context.Context, n int) {
	since, user := m.now(), []string{root, nobody}[n%2]
	m.written(user, since, m.via().as(user).send("PUT /w", "x"))
	w := m.via()
	if r := w.send("DELETE /w", ""); since.on(versioning, m.now()) && r.header.Get("x-amz-delete-marker") != "true" {
		w.Errorf("unversioned: a delete has not added a marker after versioning was enabled: %s", r.result)
	}
}

// intruder reads anonymously.
func (m *model) intruder(context.Context, int) {
	w, since := m.via(), m.now()
	if r := w.as(nobody).send("GET /k", ""); since.on(private, m.now()) && r.result != "AccessDenied" {
		w.Errorf("exposed: an anonymous read has started after the policy was removed: %s", r.result)
	}
}

// temporary puts objects that only the rule for tmp/ may remove.
func (m *model) temporary(_ context.Context, n int) {
	since, key := m.now(), fmt.Sprint("/tmp/", n)
	m.via().want("200", "PUT "+key, "x")
	m.spare(key, since)
}

// spareListed records the objects under tmp/ that have outlived their rule.
func (m *model) spareListed() {
	var page struct{ Contents []struct{ Key string } }
	w, since := m.via(), m.now()
	if err := xml.Unmarshal([]byte(w.want("200", "GET /?prefix=tmp/&max-keys=20", "").body), &page); err != nil {
		w.Error(err)
	}
	for _, o := range page.Contents {
		m.spare("/"+o.Key, since)
	}
}

func (m *model) spare(key string, since epochs) {
	if since.on(noExpiry, since) {
		m.promise(promise{key, "an object that existed after its lifecycle rule was deleted",
			func(now epochs) bool { return since.on(noExpiry, now) }})
	}
}

// undo puts two versions, and later makes the first one current again. Unless a pass has removed it by then, it stays.
func (m *model) undo(_ context.Context, n int) {
	w, now, key := m.via(), m.now(), fmt.Sprint("/old/", n)
	if !now.on(versioning, now) || now[retention] > 0 {
		return
	}
	w.want("200", "PUT "+key, "first")
	id := versionIn(w.want("200", "PUT "+key, "second"))
	time.Sleep(rand.N(100 * time.Millisecond)) // gives a pass a chance to list both
	if w.send("DELETE "+key+"?versionId="+id, "", bypass); w.send("HEAD "+key, "").result == "200" {
		m.promise(promise{path: key, why: "a version that had become current again"})
	}
}

// churn makes the versions under list/ alternate between current and noncurrent.
func (m *model) churn(_ context.Context, n int) {
	w, now, key := m.via(), m.now(), fmt.Sprint("/list/", n%3)
	if !now.on(versioning, now) {
		return
	}
	id := versionIn(w.want("200", "PUT "+key, "x"))
	m.locked(func() {
		if len(m.listed) < 6 && id != "" {
			m.listed, id = append(m.listed, id), ""
		}
	})
	if id != "" {
		w.want("204", "DELETE "+key+"?versionId="+id, "", bypass)
	}
}

// lister checks that a listing has each lasting version exactly once.
func (m *model) lister(context.Context, int) {
	var lasting []string
	m.locked(func() { lasting = m.listed })
	count := map[string]int{}
	m.list("list/", 1+rand.N(8), func(_, id string) { count[id]++ })
	for _, id := range lasting {
		if count[id] != 1 {
			m.via().Errorf("mislisted: a version that always existed was listed %d times", count[id])
		}
	}
}

// list calls f for each version and delete marker, before it asks for the next page.
func (m *model) list(prefix string, limit int, f func(key, id string)) {
	query := url.Values{"prefix": {prefix}, "max-keys": {fmt.Sprint(limit)}}
	for {
		var page struct {
			IsTruncated                        bool
			NextKeyMarker, NextVersionIdMarker string
			Version, DeleteMarker              []struct{ Key, VersionId string }
		}
		w := m.via()
		if err := xml.Unmarshal([]byte(w.want("200", "GET /?versions&"+query.Encode(), "").body), &page); err != nil {
			w.Error(err)
		}
		for _, v := range append(page.Version, page.DeleteMarker...) {
			f(v.Key, v.VersionId)
		}
		if !page.IsTruncated {
			return
		}
		query.Set("key-marker", page.NextKeyMarker)
		query.Set("version-id-marker", page.NextVersionIdMarker)
	}
}

// replace empties the bucket page by page and creates a new one with its name, while an upload is in flight.
func (m *model) replace() {
	w := m.via()
	finish := m.via().slowPut("/k")
	remove := func(key, id string) { w.want("204", "DELETE /"+key+"?versionId="+id, "", bypass) }
	m.list("", 20, func(key, id string) {
		if !strings.HasPrefix(key, "tmp/") {
			remove(key, id)
		}
	})
	m.list("w", 1, func(string, string) { w.Errorf("mislisted: a version was skipped after its page was deleted") })
	for w.send("DELETE /", "").result == "BucketNotEmpty" { // a pass may add delete markers under tmp/ meanwhile
		m.list("", 1000, remove)
	}
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	if r := finish(); r.result != "NoSuchBucket" || w.send("GET /k", "").body != "precious" {
		w.Errorf("overwritten: an upload to a deleted bucket has ended with %s in the new bucket", r.result)
	}
}

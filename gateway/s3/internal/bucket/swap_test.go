package bucket

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/backup/s3pools"
	"zeph/pkg/client"
	"zeph/zephtest"
)

func copyPool(t *testing.T, from, to client.Pool) {
	t.Helper()
	var archive bytes.Buffer
	_, err := from.Export(t.Context(), &archive, client.ArchiveOptions{})
	want(t, "export", err, nil)
	_, err = to.Import(t.Context(), &archive, client.ImportOptions{Overwrite: true})
	want(t, "import", err, nil)
}

// sighted is a log that records whether a text has appeared in it.
type sighted struct {
	text string
	seen atomic.Bool
}

func (s *sighted) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(s.text)) {
		s.seen.Store(true)
	}
	return len(line), nil
}

// TestSwappedDataPool copies a data pool, swaps the names while a gateway keeps writing, and then follows the advice.
func TestSwappedDataPool(t *testing.T) {
	t.Parallel()
	ctx, cluster := t.Context(), zephtest.Start(t, 1, 1)
	v, next := newService(t, cluster.Pool("s3"), cluster.Pool("data"), false), cluster.Pool("next")
	c := v.pool.Client()
	rename := func(from, to string) {
		cluster.Command(nil, "pool rename", client.Args{"name": from, "to": to})
		_, err := c.Map(ctx, client.MapOptions{Fresh: true})
		want(t, "get the map", err, nil)
	}
	warns := func(dataPool, text string) {
		t.Helper()
		s := newStore(Config{Pool: v.pool, DataPool: dataPool}, defaultTimes)
		got := s.swaps(ctx, s.poolNames(ctx))
		if (got == nil) != (text == "") || !strings.Contains(fmt.Sprint(got), text) {
			t.Errorf("with the data pool %q, the warnings are %v, want %q", dataPool, got, text)
		}
	}
	usersOf := func(limited context.Context, name string) ([]s3pools.User, error) {
		m, err := c.Map(ctx, client.MapOptions{Fresh: true})
		want(t, "map", err, nil)
		pool, _ := m.PoolNamed(name)
		return s3pools.Users(limited, c, m, pool.ID)
	}
	usedBy := func(pool string, users ...s3pools.User) {
		t.Helper()
		if got, err := usersOf(ctx, pool); !reflect.DeepEqual(got, users) || err != nil {
			t.Errorf("the pool %s is used by %+v, want %+v: %v", pool, got, users, err)
		}
	}
	bucket := s3pools.User{Home: "s3", Label: "data", ByID: true, Buckets: []string{"b"}}
	warns("next", "")
	copyPool(t, v.data, next)
	warns("data", "")
	warns("next", "zeph pool copy data next && zeph-s3 data-pools bind --pool s3 data=next")

	log := &sighted{text: "zeph pool copy old data && zeph-s3 data-pools bind --pool s3 data=data"}
	s, err := open(ctx, Config{Pool: v.pool, DataPool: "data", Log: slog.New(slog.NewTextHandler(log, nil))}, quick)
	if err != nil {
		t.Fatal(err)
	}
	rename("data", "old")
	warns("", "")
	rename("next", "data")
	wait(t, "the warning of the running gateway", log.seen.Load)
	later := put(t, s, "later", large("later"))
	want(t, "bind while a gateway runs", Bind(ctx, v.pool, "data", "data", true), ErrRunning)
	want(t, "close", s.Close(), nil)
	usedBy("old", bucket)
	if got, err := s3pools.BucketsWithData(ctx, v.data); !slices.Equal(got, bucket.Buckets) || err != nil {
		t.Errorf("the data pool has data of the buckets %q, want %q: %v", got, bucket.Buckets, err)
	}
	usedBy("data")
	usedBy("s3", s3pools.User{Home: "s3", Buckets: []string{"b"}})

	// A binding of release 0.5 has no name. Binding it again confirms the choice of the old pool.
	b, err := s3pools.ReadBinding(ctx, v.pool, "data")
	want(t, "read the binding", err, nil)
	b.PoolName = ""
	value, _ := json.Marshal(b)
	want(t, "write the binding", v.pool.SetOmap(ctx, runsObject, map[string][]byte{rowBound + "data": value}), nil)
	warns("", log.text)
	want(t, "keep the old pool", Bind(ctx, v.pool, "data", "old", false), nil)
	warns("", "")

	rejected := func(text string) {
		t.Helper()
		err := Bind(ctx, v.pool, "data", "data", false)
		if !errors.Is(err, ErrUnproven) || !strings.Contains(err.Error(), text) {
			t.Fatalf("Bind returned %v, want %q", err, text)
		}
		copyPool(t, v.data, next)
	}
	rejected(`1 version, such as b/"later"`)
	data, _ := next.Namespace("b")
	for _, name := range v.stored { // an object, a part list, its part, and the part of an upload
		want(t, "remove", data.Remove(ctx, name), nil)
		rejected("to complete it: zeph pool copy old data")
	}
	_, err = data.Put(ctx, later.Data, strings.NewReader(large("LATER")), client.PutOptions{})
	want(t, "replace", err, nil)
	rejected("--overwrite")

	err = BindWith(ctx, v.pool, "data", "data", BindOptions{Progress: func(checked int) {
		if checked == 1 {
			r := newStore(Config{Pool: v.pool}, quick).run
			want(t, "start and stop a gateway", errors.Join(r.beat(ctx), r.end(ctx, nil)), nil)
		}
	}})
	if !strings.Contains(fmt.Sprint(err), "a gateway has started") {
		t.Errorf("Bind returned %v, although a gateway ran meanwhile", err)
	}
	want(t, "bind", Bind(ctx, v.pool, "data", "data", false), nil)
	warns("data", "")
	usedBy("old")
	usedBy("data", bucket)

	// A copy of the buckets does not choose a stale copy of their data by itself.
	drill, stale := cluster.Pool("drill"), cluster.Pool("stale")
	v.restore(drill, stale)
	copyPool(t, v.pool, drill)
	want(t, "remove the old pool", c.RemovePool(ctx, "old"), nil)
	for pool, dataPool := range map[client.Pool]string{v.pool: "data", drill: "stale"} {
		s := v.open(pool, dataPool)
		if got := get(t, s, "later", "") + get(t, s, "parts", ""); got != large("later")+"two" {
			t.Errorf("the objects in the pool %s have %.100q", pool.Name(), got)
		}
		want(t, "close", s.Close(), nil)
	}

	rename("s3", "former")
	rename("drill", "s3")
	warns("data", "restart them with --pool former")

	expired, cancel := context.WithCancel(ctx)
	cancel()
	if got, err := usersOf(expired, "data"); got != nil || err == nil {
		t.Errorf("without time to read, the users are %+v, and the error is %v", got, err)
	}
}

// TestIncompleteCopies binds pools that take long to compare, and pools that are missing data.
func TestIncompleteCopies(t *testing.T) {
	t.Parallel()
	ctx, cluster := t.Context(), zephtest.Start(t, 1, 1)
	v := newService(t, cluster.Pool("s3"), cluster.Pool("data"), true)
	drill, copied := cluster.Pool("drill"), cluster.Pool("copied")
	v.restore(drill, copied)
	uses := func(pool client.Pool, expected tenure) {
		t.Helper()
		if l, err := readLink(ctx, drill, "data"); err != nil || l.pool.ID() != pool.ID() || l.tenure != expected {
			t.Fatalf("the label means %s with the tenure %d, want %s with %d: %v",
				l.pool.Name(), l.tenure, pool.Name(), expected, err)
		}
	}

	// A gateway that cannot compare the pools while it starts keeps out of the original, and binds the copy later.
	s := newStore(Config{Pool: drill, DataPool: "copied"}, defaultTimes)
	s.compareFor = 0
	patient, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	_, err := s.settleAll(patient)
	want(t, "settle", err, nil)
	uses(v.data, borrowed)
	s.settleLarge(ctx)
	uses(copied, owned)

	// An empty current pool does not vouch for a copy that is missing data.
	stale := cluster.Pool("stale")
	data, _ := copied.Namespace("b")
	want(t, "remove", data.Remove(ctx, v.stored[len(v.stored)-1]), nil)
	copyPool(t, copied, stale)
	for _, name := range v.stored[:len(v.stored)-1] {
		want(t, "empty the current pool", data.Remove(ctx, name), nil)
	}
	want(t, "bind a stale copy", Bind(ctx, drill, "data", "stale", false), errLostAlready)
	want(t, "insist", Bind(ctx, drill, "data", "stale", true), nil)
	uses(stale, owned)
}

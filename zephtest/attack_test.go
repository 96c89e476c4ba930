package zephtest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
	"zeph/zephtest"
)

// strict is a running cluster that requires authentication and has two pools.
type strict struct {
	*zephtest.Cluster
	t *testing.T
}

// entity creates a client with caps, and connects it.
func (s strict) entity(t *testing.T, name, mon, osd string) *client.Client {
	t.Helper()
	key := auth.NewKey()
	s.Command(nil, "auth get-or-create", client.Args{"name": "client." + name, "key": key.Text(), "mon": mon, "osd": osd})
	cl, err := connect(t, s.Cluster, func(cfg *client.Config) {
		admin := s.File().Keys.Ring.Entries[0]
		cfg.Name = name
		cfg.Cluster.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{{Name: "client." + name, Key: key, Cluster: admin.Cluster}}}
	})
	if err != nil {
		t.Fatal(err)
	}
	return cl
}

// bare returns a messenger that has the key and a ticket of a new client, but no client core to enforce the protocol.
func (s strict) bare(t *testing.T, name string) *messenger.Messenger {
	t.Helper()
	key, salt, entity := auth.NewKey(), []byte{1}, "client."+name
	s.Command(nil, "auth get-or-create", client.Args{"name": entity, "key": key.Text(), "mon": "allow r", "osd": "allow rw"})
	e, err := wire.ParseEntity(entity)
	allowed(t, "name", err)
	var ticket atomic.Pointer[[]byte]
	ticket.Store(new([]byte))
	m, err := messenger.New(messenger.Config{
		Entity: e, GID: auth.GID(key.Public(), salt), FSID: s.File().FSID, Transport: s.Transport(),
		Auth: &messenger.Party{
			Key: key, Salt: salt, Cluster: s.File().Keys.Ring.Entries[0].Cluster,
			Ticket: func(context.Context, wire.Entity) ([]byte, error) { return *ticket.Load(), nil },
		},
	})
	allowed(t, "messenger", err)
	t.Cleanup(func() { m.Close(context.Background()) })
	mon := m.Link(messenger.Peer{Addrs: map[string]string{"control": s.File().Mons[0].Control}}, wire.Control)
	answer, err := mon.Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeTicket}, Body: wire.AppendBody(nil, &wire.TicketAsk{})})
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Release()
	var reply wire.TicketReply
	if err := answer.Parse(&reply); err != nil || len(reply.Ticket) == 0 {
		t.Fatalf("%+v, %v", reply, err)
	}
	ticket.Store(&reply.Ticket)
	return m
}

func poolFor(t *testing.T, cl *client.Client, name, namespace string) client.Pool {
	t.Helper()
	p, err := cl.Pool(t.Context(), name)
	if err == nil {
		p, err = p.Namespace(namespace)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func write(t *testing.T, p client.Pool, name, data string) error {
	t.Helper()
	_, err := p.Put(t.Context(), name, strings.NewReader(data), client.PutOptions{})
	return err
}

func refused(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, wire.NoAccess) {
		t.Errorf("%s: %v; want a refusal by caps", what, err)
	}
}

func allowed(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

// TestForbiddenOperationsAreDenied tries forbidden operations as authenticated clients on a running cluster.
func TestForbiddenOperationsAreDenied(t *testing.T) {
	t.Parallel()
	s := strict{zephtest.Start(t, 1, 3, zephtest.Auth()), t}
	s.Pool("app")
	s.Pool("other")
	admin := s.Client()
	allowed(t, "admin", errors.Join(write(t, poolFor(t, admin, "app", ""), "user/a", "1"), write(t, poolFor(t, admin, "other", ""), "x", "1")))
	t.Run("maps from a client are ignored", func(t *testing.T) {
		m, err := admin.Map(t.Context(), client.MapOptions{})
		allowed(t, "map", err)
		osd, _ := m.OSD(1)
		addrs := map[string]string{}
		for _, a := range osd.Addrs {
			addrs[strings.TrimPrefix(a.Name, "public.")] = a.Addr
		}
		link := s.bare(t, "maps").Link(messenger.Peer{Addrs: addrs}, wire.Control)
		const madeUp = 1 << 31
		allowed(t, "send", link.Send(&messenger.Message{Header: wire.Header{Type: wire.TypeMaps, Epoch: madeUp}, Body: wire.AppendBody(nil, &wire.Maps{Newest: madeUp})}))
		answer, err := link.Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeGetMaps}, Body: wire.AppendBody(nil, &wire.GetMaps{After: m.Epoch()})})
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Release()
		var reply wire.GetMapsReply
		if err := answer.Parse(&reply); err != nil || reply.Newest >= madeUp || answer.Epoch >= madeUp {
			t.Errorf("the OSD believes a client: %+v, %v", reply, err)
		}
	})
	t.Run("caps limit pools, namespaces and names", func(t *testing.T) {
		none := s.entity(t, "none", "allow r", "")
		_, _, err := poolFor(t, none, "app", "").Get(t.Context(), "user/a")
		refused(t, "without osd caps", err)
		one := s.entity(t, "one", "allow r", "allow rw pool=app namespace=prod")
		allowed(t, "own namespace", write(t, poolFor(t, one, "app", "prod"), "x", "1"))
		refused(t, "another namespace", write(t, poolFor(t, one, "app", "production"), "x", "1"))
		refused(t, "another pool", write(t, poolFor(t, one, "other", "prod"), "x", "1"))
		user := s.entity(t, "user", "allow r", "allow rw object_prefix=user/")
		allowed(t, "own prefix", write(t, poolFor(t, user, "app", ""), "user/b", "1"))
		for _, name := range []string{"user", "userX"} {
			refused(t, name, write(t, poolFor(t, user, "app", ""), name, "1"))
		}
	})
	t.Run("caps cover only the chunks of their namespace", func(t *testing.T) {
		data := bytes.Repeat([]byte("zeph"), 3<<20)
		prod := s.entity(t, "prod", "allow r", "allow rw pool=app namespace=prod")
		allowed(t, "a large object of one's own", write(t, poolFor(t, prod, "app", "prod"), "large", string(data)))
		got, info, err := poolFor(t, prod, "app", "prod").Get(t.Context(), "large")
		if allowed(t, "read it", err); !bytes.Equal(got, data) || !info.Striped {
			t.Errorf("%d bytes, %+v", len(got), info)
		}
		test := s.entity(t, "test", "allow r", "allow rw pool=app namespace=test")
		_, _, err = poolFor(t, test, "app", "prod").Get(t.Context(), "large")
		refused(t, "a large object of another namespace", err)
	})
	t.Run("separate grants do not add up", func(t *testing.T) {
		prefix := s.entity(t, "prefix", "allow r", "allow r object_prefix=user/")
		for _, err := range poolFor(t, prefix, "app", "").List(t.Context(), client.ListOptions{}) {
			refused(t, "list with a prefix grant", err)
			break
		}
		two := s.entity(t, "two", "allow r", "allow r pool=app, allow w pool=app")
		_, err := poolFor(t, two, "app", "").Put(t.Context(), "x", strings.NewReader("1"), client.PutOptions{IfAbsent: true})
		refused(t, "a conditional put compares and writes", err)
	})
	t.Run("a denial hides whether an object exists", func(t *testing.T) {
		blind := poolFor(t, s.entity(t, "blind", "allow r", "allow rw pool=other"), "app", "")
		_, _, known := blind.Get(t.Context(), "user/a")
		_, _, unknown := blind.Get(t.Context(), "nothing")
		if a, b := strings.ReplaceAll(fmt.Sprint(known), "user/a", "X"), strings.ReplaceAll(fmt.Sprint(unknown), "nothing", "X"); a != b {
			t.Errorf("%s\n%s", a, b)
		}
	})
	t.Run("commands need caps", func(t *testing.T) {
		reader, writer := s.entity(t, "reader", "allow r", ""), s.entity(t, "writer", "allow rw", "")
		for name, args := range map[string]client.Args{
			"osd out": {"id": "0"}, "pool create": {"name": "mine"}, "flag set": {"flag": "noout"}, "auth get": {"name": "client.admin"},
		} {
			_, err := reader.MonCommand(t.Context(), name, args)
			refused(t, name, err)
		}
		_, err := writer.MonCommand(t.Context(), "auth get", client.Args{"name": "client.admin"})
		refused(t, "read a key", err)
		_, err = writer.MonCommand(t.Context(), "config set", client.Args{"who": "global", "name": "auth_service_required", "value": "none"})
		refused(t, "demand no keys", err)
		_, err = s.entity(t, "power", "allow rw", "allow rwx").OSDCommand(t.Context(), 1, "tap", nil)
		refused(t, "watch the messages of an OSD", err)
		_, err = writer.MonCommand(t.Context(), "tap", nil)
		refused(t, "watch the messages of a monitor", err)
	})
	t.Run("the bootstrap key has no other access", func(t *testing.T) {
		bootstrap := s.entity(t, "bootstrap-osd", "profile bootstrap-osd", "")
		for name, args := range map[string]client.Args{
			"status": nil, "auth get": {"name": "client.admin"}, "osd enroll": {"osd": "0", "key": auth.NewKey().Public().String()},
		} {
			_, err := bootstrap.MonCommand(t.Context(), name, args)
			refused(t, name, err)
		}
		_, err := bootstrap.MonCommand(t.Context(), "osd enroll", client.Args{"osd": "77", "key": auth.NewKey().Public().String()})
		allowed(t, "enroll a new OSD", err)
	})
	t.Run("invalid caps are rejected", func(t *testing.T) {
		for _, caps := range []string{"allow rw tag x y=z", "allow rw pool='a", "allow r\x00", strings.Repeat("allow r, ", 200) + "allow r"} {
			_, err := admin.MonCommand(t.Context(), "auth get-or-create", client.Args{"name": "client.bad", "key": auth.NewKey().Text(), "osd": caps})
			if !errors.Is(err, wire.Denied) {
				t.Errorf("%.40q: %v", caps, err)
			}
		}
	})
	t.Run("an OSD without a key is rejected", func(t *testing.T) {
		m, err := admin.Map(t.Context(), client.MapOptions{})
		allowed(t, "map", err)
		osd, _ := m.OSD(0)
		mon := map[string]string{"control": s.File().Mons[0].Control}
		other, _ := m.OSD(1)
		data := map[string]string{}
		for _, a := range other.Addrs {
			data[strings.TrimPrefix(a.Name, "public.")] = a.Addr
		}
		liar, err := messenger.New(messenger.Config{Entity: wire.Numbered(wire.OSD, 0), GID: wire.GID(osd.GID), FSID: s.File().FSID, Transport: s.Transport()})
		allowed(t, "messenger", err)
		defer liar.Close(t.Context())
		for class, addrs := range map[wire.Class]map[string]string{wire.Control: mon, wire.Data: data} {
			link := liar.Link(messenger.Peer{Addrs: addrs}, class)
			_, err := link.Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{})})
			if no := (*wire.Error)(nil); !errors.As(err, &no) || !no.Keys {
				t.Errorf("a false osd.0 by class %v: %v", class, err)
			}
		}
	})
	t.Run("narrowed caps take effect", func(t *testing.T) {
		app := s.entity(t, "narrow", "allow r", "allow rw pool=app")
		pool := poolFor(t, app, "app", "")
		allowed(t, "before", write(t, pool, "narrow", "1"))
		s.Command(nil, "auth caps", client.Args{"name": "client.narrow", "mon": "allow r", "osd": "allow rw"})
		for range 20 {
			allowed(t, "with wider caps", write(t, pool, "narrow", "2"))
		}
		s.Command(nil, "auth caps", client.Args{"name": "client.narrow", "mon": "allow r", "osd": "allow r"})
		for began := time.Now(); ; {
			err := write(t, pool, "narrow", "3")
			if errors.Is(err, wire.NoAccess) {
				return
			}
			if err != nil || time.Since(began) > testenv.Patience {
				t.Fatalf("after %v: %v", time.Since(began), err)
			}
		}
	})
	t.Run("rejections are logged at a limited rate", func(t *testing.T) {
		var before, after status.LogLines
		s.Command(&before, "log", nil)
		for i := range 100 {
			_, err := connect(t, s.Cluster, func(cfg *client.Config) { cfg.Name = fmt.Sprint("invented-", i) })
			if no := (*wire.Error)(nil); !errors.As(err, &no) || !no.Keys {
				t.Fatalf("a client without a key: %v", err)
			}
		}
		s.Command(&after, "log", nil)
		if n := len(after.Lines) - len(before.Lines); n > 30 {
			t.Errorf("%d lines", n)
		}
	})
}

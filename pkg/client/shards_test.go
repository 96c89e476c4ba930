package client_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
	"zeph/zephtest"
)

// putForShards stores an object, and returns its content and the primary's referral to its k data shards.
func putForShards(t *testing.T, pool client.Pool, name string, size, k int) ([]byte, *wire.ReadReply) {
	t.Helper()
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	if _, err := pool.Put(t.Context(), name, bytes.NewReader(data), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	referral, err := pool.Referral(t.Context(), name)
	if err != nil || len(referral.Holders) != k {
		t.Fatalf("%s: referral %+v, %v", name, referral, err)
	}
	return data, referral
}

// poolWith opens the pool "cold" through a new client.
func poolWith(t *testing.T, c *zephtest.Cluster, edit func(*client.Config)) client.Pool {
	t.Helper()
	cfg := client.Config{Cluster: new(*c.File()), Transport: c.Transport()}
	edit(&cfg)
	cl, err := client.Connect(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cl.Close() })
	pool, err := cl.Pool(t.Context(), "cold")
	if err != nil {
		t.Fatal(err)
	}
	return pool
}

// blackhole is a transport whose dials to some addresses hang.
type blackhole struct {
	messenger.Transport
	addrs []osdmap.Addr
}

func (b blackhole) Dial(ctx context.Context, endpoint string, p messenger.Pattern) (messenger.Conn, error) {
	if slices.ContainsFunc(b.addrs, func(a osdmap.Addr) bool { return a.Addr == endpoint }) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return b.Transport.Dial(ctx, endpoint, p)
}

// checkGets reads an object twice, because only the second get asks for all of it in one request.
func checkGets(t *testing.T, pool client.Pool, name string, want []byte) {
	t.Helper()
	for range 2 {
		if got, _, err := pool.Get(t.Context(), name); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%s: %d bytes that may be wrong, %v", name, len(got), err)
		}
	}
}

// The client assembles objects that end anywhere in a stripe. A wrong layout would only cause a second read, so the
// test also looks at the first result.
func TestShardsAreAssembled(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		pool := zephtest.Start(t, 1, 4).ErasurePool("cold", 3, 1)
		const stripe = 3 * 4096
		for _, rest := range []int{0, 1, 4096, 5000, stripe - 1} {
			name := fmt.Sprint(rest)
			want, _ := putForShards(t, pool, name, 60*stripe+rest, 3)
			checkGets(t, pool, name, want)
			for _, off := range []uint64{0, 77, 4096, stripe - 1} {
				got, err := pool.ReadUnverified(t.Context(), name, off)
				if err != nil || !bytes.Equal(got, want[off:]) {
					t.Errorf("%s from offset %d: %d bytes that may be wrong, %v", name, off, len(got), err)
				}
			}
		}
		if _, err := pool.Append(t.Context(), "0", []byte("clears the checksum")); err != nil {
			t.Fatal(err)
		}
		if referral, err := pool.Referral(t.Context(), "0"); err != nil || len(referral.Holders) > 0 {
			t.Errorf("the referral for an object that the client cannot verify: %+v, %v", referral, err)
		}
	})
}

// An OSD serves only the shard and version that the primary has named, and only to a client that may read the object.
func TestShardReadsAreChecked(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c, ctx := zephtest.Start(t, 1, 3, zephtest.Auth()), t.Context()
		pool := c.ErasurePool("cold", 2, 1)
		_, old := putForShards(t, pool, "a", 700_001, 2)
		_, current := putForShards(t, pool, "a", 700_002, 2)
		swapped := *current
		swapped.Holders = []osdmap.OSDID{current.Holders[1], current.Holders[0]}
		key := auth.NewKey()
		caps := client.Args{"name": "client.w", "key": key.Text(), "mon": "allow r", "osd": "allow w"}
		c.Command(nil, "auth get-or-create", caps)
		writeOnly := poolWith(t, c, func(cfg *client.Config) {
			entry := auth.Entry{Name: "client.w", Key: key, Cluster: c.File().Keys.Ring.Entries[0].Cluster}
			cfg.Name, cfg.Cluster.Keys.Ring = "w", &auth.Keyring{Entries: []auth.Entry{entry}}
		})
		for _, tt := range []struct {
			name     string
			pool     client.Pool
			referral *wire.ReadReply
			want     error
		}{
			{"the current version", pool, current, nil},
			{"a replaced version", pool, old, client.ErrMismatch},
			{"another shard", pool, &swapped, client.ErrMismatch},
			{"without caps", writeOnly, current, wire.NoAccess},
		} {
			for i := range 2 {
				err := tt.pool.ReadShard(ctx, "a", tt.referral, i)
				if !errors.Is(err, tt.want) {
					t.Errorf("%s, shard %d: %v, want %v", tt.name, i+1, err, tt.want)
				}
			}
		}
	})
}

// A read goes through the primary if a shard is corrupt, or if the client cannot reach its OSD.
func TestShardReadsFallBack(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3, zephtest.Disk())
		pool := c.ErasurePool("cold", 2, 1)
		want, referral := putForShards(t, pool, "a", 1<<20, 2)
		checkGets(t, pool, "a", want)
		flipInBlockFile(t, int(referral.Holders[1]), want[len(want)-4096:][:32])
		checkGets(t, pool, "a", want)

		want, referral = putForShards(t, pool, "b", 1<<20+1, 2)
		traced, err := pool.Trace(t.Context(), "b", client.TraceOptions{Read: true})
		if err != nil {
			t.Fatal(err)
		}
		others := slices.DeleteFunc(referral.Holders, func(id osdmap.OSDID) bool { return id == traced.Acting[0] })
		m, err := pool.Client().Map(t.Context(), client.MapOptions{})
		if err != nil {
			t.Fatal(err)
		}
		holder, _ := m.OSD(others[0])
		partitioned := func(cfg *client.Config) { cfg.Transport = blackhole{cfg.Transport, holder.Addrs} }
		pool = poolWith(t, c, partitioned)
		checkGets(t, pool, "b", want)
		if pool.Client().ReadsShards() {
			t.Error("every read would wait for the unreachable OSD")
		}

		// A caller whose deadline is no longer than the usual wait for a shard gets its data too.
		pool = poolWith(t, c, partitioned)
		ctx, cancel := context.WithTimeout(t.Context(), client.ShardTimeout)
		defer cancel()
		_, _, err = pool.Get(ctx, "b")
		if err := errors.Join(err, ctx.Err()); err != nil {
			t.Errorf("a read with a short deadline: %v", err)
		}
	})
}

// While an object is overwritten and an OSD restarts, each read returns exactly one version, which was current at some
// point during the read.
func TestShardReadsAreLinearizable(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "restarts an OSD")
	c, ctx := zephtest.Start(t, 1, 3, zephtest.Disk()), t.Context()
	pool := c.ErasurePool("cold", 2, 1)
	const size = 700_001
	base, referral := putForShards(t, pool, "a", size, 2)
	content := func(version uint32) []byte { // differs from other versions in every block
		data := slices.Clone(base)
		for at := 0; at+4 <= size; at += 4096 {
			binary.BigEndian.PutUint32(data[at:], version)
		}
		return data
	}
	var acked atomic.Uint32
	put := func(version uint32) {
		if _, err := pool.Put(ctx, "a", bytes.NewReader(content(version)), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		acked.Store(version)
	}
	put(0)

	var readers sync.WaitGroup
	var done atomic.Bool
	defer readers.Wait()
	defer done.Store(true)
	for _, read := range []func() ([]byte, error){
		func() ([]byte, error) { data, _, err := pool.Get(ctx, "a"); return data, err },
		func() ([]byte, error) { data, _, err := pool.ReadChunk(ctx, "a", 0, size); return data, err },
	} {
		readers.Go(func() {
			for last := false; !last; {
				last = done.Load()
				pool.Client().ReadsShards() // ends the pause after a failure
				oldest := acked.Load()
				got, err := read()
				newest := acked.Load() + 1
				if err != nil || len(got) != size {
					t.Errorf("%d bytes, %v", len(got), err)
					return
				}
				if v := binary.BigEndian.Uint32(got); v < oldest || v > newest || !bytes.Equal(got, content(v)) {
					t.Errorf("the data starts like version %d, want all of one version from %d to %d", v, oldest, newest)
					return
				}
			}
		})
	}
	for version := uint32(1); version <= 30; version++ {
		if put(version); version == 15 {
			c.Stop(referral.Holders[1].String())
			c.Restart(referral.Holders[1].String())
		}
	}
}

package zephtest_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"zeph/internal/core/osd"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

// requestsSoFar returns how many client requests the three OSDs have completed.
func requestsSoFar(t *testing.T, admin *client.Client) (n int) {
	t.Helper()
	for id := range osdmap.OSDID(3) {
		var got osd.Numbers
		answer, err := admin.OSDCommand(t.Context(), id, "osd stats", nil)
		if err == nil {
			err = json.Unmarshal(answer.JSON, &got)
		}
		if err != nil {
			t.Fatal(err)
		}
		n += int(got.Done)
	}
	return n
}

// TestPutWithoutReading checks on real OSDs how many requests a put takes, and that write permission is enough for it.
func TestPutWithoutReading(t *testing.T) {
	t.Parallel()
	bubble.Test(t, testPutWithoutReading) // on the wall clock, a busy machine would cause resends, which count too
}

func testPutWithoutReading(t *testing.T) {
	s := strict{zephtest.Start(t, 1, 3, zephtest.Auth()), t}
	s.Pool("replicated")
	s.ErasurePool("erasure", 2, 1)
	admin, ctx := s.Client(), t.Context()
	writeOnly := s.entity(t, "drop", "allow r", "allow w object_prefix=drop/")
	split := s.entity(t, "split", "allow r", "allow r, allow w")
	const small, chunk, large = 10, client.PieceSize, client.PieceSize + 1
	for _, pool := range []string{"replicated", "erasure"} {
		all, blind := poolFor(t, admin, pool, "ns"), poolFor(t, writeOnly, pool, "ns")
		var data []byte // of the last put
		var puts byte
		wantData := func(p client.Pool, name string, want []byte) {
			t.Helper()
			if got, _, err := p.Get(ctx, name); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s/%s: %d bytes of %d, %v", pool, name, len(got), len(want), err)
			}
		}
		put := func(p client.Pool, name string, size, requests int) {
			t.Helper()
			puts++
			data = bytes.Repeat([]byte{puts}, size)
			before := requestsSoFar(t, admin)
			_, err := p.Put(ctx, name, bytes.NewReader(data), client.PutOptions{})
			allowed(t, "put", err)
			if n := requestsSoFar(t, admin) - before; n != requests {
				t.Errorf("%s/%s: a put of %d bytes took %d requests, want %d", pool, name, size, n, requests)
			}
			wantData(all, name, data)
		}
		wantGarbage := func(chunks int) {
			t.Helper()
			if got, err := all.GC(ctx, client.GCOptions{}); err != nil || got.Pieces != chunks || got.Notes != 0 {
				t.Errorf("%s: GC found %+v, %v; want %d chunks", pool, got, err, chunks)
			}
		}

		put(all, "a", chunk, 1)
		put(all, "a", small, 1)
		put(all, "a", large, 4) // the note, two chunks and the switch
		put(all, "a", small, 5) // a rejected write, a read, a write, and the removal of two chunks
		wantGarbage(0)

		put(blind, "drop/a", small, 1)
		put(blind, "drop/a", large, 4)
		put(blind, "drop/a", large, 4)
		wantGarbage(2)
		wantData(all, "drop/a", data)
		if pool == "replicated" {
			old := data
			s.Command(nil, "snap create", client.Args{"name": pool, "snap": "before"})
			snap, err := all.Snap(ctx, "before")
			allowed(t, "snapshot", err)
			m, err := admin.Map(ctx, client.MapOptions{Fresh: true})
			allowed(t, "map", err)
			_, err = writeOnly.Map(ctx, client.MapOptions{AtLeast: m.Epoch()})
			allowed(t, "map", err)
			put(blind, "drop/a", small, 1)
			wantData(snap, "drop/a", old)
			_, err = all.Rollback(ctx, "drop/a", snap, client.PutOptions{})
			allowed(t, "rollback", err)
			wantData(all, "drop/a", old)
		} else {
			put(blind, "drop/a", small, 1)
			wantGarbage(2)
		}

		for _, p := range []client.Pool{blind, poolFor(t, split, pool, "ns")} {
			broken := io.MultiReader(bytes.NewReader(make([]byte, 2*chunk)), iotest.ErrReader(io.ErrClosedPipe))
			if _, err := p.Put(ctx, "drop/b", broken, client.PutOptions{}); !errors.Is(err, io.ErrClosedPipe) {
				t.Errorf("a put from a broken input: %v", err)
			}
			wantGarbage(0)
		}
		_, err := blind.Put(ctx, "drop/a", bytes.NewReader(nil), client.PutOptions{IfExists: true})
		refused(t, "a conditional put", err)
		refused(t, "a put outside the prefix", write(t, blind, "a", "x"))
	}
}

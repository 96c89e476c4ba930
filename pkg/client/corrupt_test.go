package client_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestCorruptRecordWithoutReplica flips two bits in the keys and values of on-disk object records, in a pool of size 1,
// which has no replica to repair from.
func TestCorruptRecordWithoutReplica(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 1, zephtest.Disk()), t.Context()
	c.Command(nil, "pool create", client.Args{"name": "single", "size": "1", "pg_num": "1"})
	pool, err := c.Client().Pool(ctx, "single")
	if err != nil {
		t.Fatal(err)
	}
	put := func(name, data string, opt client.PutOptions) error {
		_, err := pool.Put(ctx, name, strings.NewReader(data), opt)
		return err
	}
	for _, name := range []string{"intact", "key-put", "key-rm", "large", "value-put", "value-rm"} {
		if err := put(name, "old", client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	corrupt := func(mask byte, flips map[string]int) {
		c.Stop("osd.0")
		files, _ := filepath.Glob(filepath.Join(filepath.Dir(t.TempDir()), "*", "osd.0", "kv.db"))
		if len(files) != 1 {
			t.Fatalf("indexes: %v", files)
		}
		index, err := os.ReadFile(files[0])
		for name, offset := range flips { // offset is relative to the end of the key
			key := []byte(name + "\x00\x01")
			for at := bytes.LastIndex(index, key); at >= 0; at = bytes.LastIndex(index[:at], key) {
				index[at+len(key)+offset] ^= mask
			}
		}
		if err := errors.Join(err, os.WriteFile(files[0], index, 0o600)); err != nil {
			t.Fatal(err)
		}
		c.Restart("osd.0")
	}
	corrupt(0x06, map[string]int{"key-put": -4, "key-rm": -4, "large": 9, "value-put": 9, "value-rm": 2})

	expect := func(intact, corrupt string) {
		t.Helper()
		names := map[bool][]string{}
		for info, err := range pool.List(ctx, client.ListOptions{}) {
			if err != nil && !errors.Is(err, client.ErrDamaged) {
				t.Fatal(err)
			}
			names[err == nil] = append(names[err == nil], info.Name)
		}
		sorted := func(ok bool) string { return strings.Join(slices.Sorted(slices.Values(names[ok])), " ") }
		if sorted(true) != intact || sorted(false) != corrupt {
			t.Errorf("intact: %q, corrupt: %q; want %q and %q", sorted(true), sorted(false), intact, corrupt)
		}
	}
	expect("intact", "key-put key-rm large value-put value-rm")
	_, _, read := pool.Get(ctx, "value-put")
	_, appended := pool.Append(ctx, "value-put", []byte("more"))
	for i, err := range []error{read, appended, put("value-put", "new", client.PutOptions{IfAbsent: true})} {
		if !errors.Is(err, client.ErrDamaged) {
			t.Errorf("call %d, which depends on the old content: %v", i, err)
		}
	}
	err = errors.Join(pool.Remove(ctx, "key-rm"), pool.Remove(ctx, "value-rm"), put("key-put", "new", client.PutOptions{}),
		put("value-put", "new", client.PutOptions{}), put("large", strings.Repeat("x", client.PieceSize+1), client.PutOptions{}))
	if err != nil {
		t.Fatal(err)
	}
	corrupt(0, nil)
	expect("intact key-put large value-put", "")
	if data, _, err := pool.Get(ctx, "key-put"); err != nil || string(data) != "new" {
		t.Errorf("%q, %v", data, err)
	}
	if err := pool.Remove(ctx, "key-rm"); !errors.Is(err, client.ErrNotFound) {
		t.Errorf("removed twice: %v", err)
	}

	corrupt(0x07, map[string]int{"intact": -3}) // flip three bits, too many for the name to be recovered
	expect("key-put large value-put", "intacs")
	if _, err := c.Client().PGCommand(ctx, osdmap.PGID{Pool: 1}, "pg repair", nil); err != nil {
		t.Fatal(err)
	}
	c.Wait("the repair", func(*status.Status) bool {
		for _, err := range pool.List(ctx, client.ListOptions{}) {
			if err != nil {
				return false
			}
		}
		return true
	})
	expect("key-put large value-put", "")
}

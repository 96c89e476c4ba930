package zephtest_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
	"zeph/zephtest"
)

// TestCorruptKey flips one bit in the key of an object's record, in the store of the primary. The object must keep its
// old data and accept new writes, and all replicas must be repaired.
func TestCorruptKey(t *testing.T) {
	for _, test := range []struct {
		name string
		at   int // position of the corrupt byte, relative to the object's name in the key
	}{
		{"in the name", 3},
		{"in the hash", -3},
		{"at its end", len("object")},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			bubble.Test(t, func(t *testing.T) {
				c := zephtest.Start(t, 1, 3, zephtest.Disk())
				pool := c.Pool("demo")
				if _, err := pool.Put(t.Context(), "object", strings.NewReader("old "), client.PutOptions{}); err != nil {
					t.Fatal(err)
				}
				if err := pool.SetXattr(t.Context(), "tagged", "owner", []byte("me")); err != nil {
					t.Fatal(err)
				}
				for _, name := range []string{"object", "tagged"} {
					var at status.PGMap
					c.Command(&at, "pg map", client.Args{"pool": "demo", "object": name})
					leader := at.Primary.String()
					c.Stop(leader)
					flipKey(t, filepath.Join(c.Dir(leader), "kv.db"), name, test.at)
					c.Restart(leader)
				}
				clean(c)
				if _, err := pool.Append(t.Context(), "object", []byte("new")); err != nil {
					t.Error(err)
				}
				if got, _, err := pool.Get(t.Context(), "object"); err != nil || string(got) != "old new" {
					t.Errorf("get: %q, %v", got, err)
				}
				if got, err := pool.GetXattr(t.Context(), "tagged", "owner"); err != nil || string(got) != "me" {
					t.Errorf("get the attribute: %q, %v", got, err)
				}
				var names []string
				for info, err := range pool.List(t.Context(), client.ListOptions{}) {
					if err != nil {
						t.Fatal(err)
					}
					names = append(names, info.Name)
				}
				if len(names) != 2 {
					t.Errorf("list: %q", names)
				}
				if err := pool.Remove(t.Context(), "object"); err != nil {
					t.Error(err)
				}
				clean(c)
				for i := range 3 {
					c.Stop(fmt.Sprint("osd.", i))
					checkStore(t, c.Dir(fmt.Sprint("osd.", i)))
				}
			})
		})
	}
}

// clean waits until all OSDs are up, and all PGs are active and clean. It does not wait for HEALTH_OK, because the
// warning about disk corruption remains.
func clean(c *zephtest.Cluster) {
	c.Wait("clean", func(st *status.Status) bool {
		return st.OSDs.Up == 3 && len(st.PGs.States) == 1 && st.PGs.States[0].State == "active+clean"
	})
}

// flipKey flips a bit in every copy of an object's record key in a store's file, including copies in free pages. The
// name may also occur elsewhere, but only in a record key is it followed by the number 2.
func flipKey(t *testing.T, file, name string, at int) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	key := append([]byte("\x00\x01"+name), 0, 1, 2)
	found := 0
	for from := 0; ; found++ {
		n := bytes.Index(data[from:], key)
		if n < 0 {
			break
		}
		from += n + len(key)
		data[from-len(key)+2+at] ^= 2
	}
	if found == 0 {
		t.Fatalf("%s has no key of %q", file, name)
	}
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// checkStore fails the test if a store contains corrupt records.
func checkStore(t *testing.T, dir string) {
	t.Helper()
	s, err := disk.Open(dir, disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Fsck(t.Context(), store.Deep, func(f store.Finding) { t.Errorf("%s: %s", dir, f.Text) }); err != nil {
		t.Error(err)
	}
}

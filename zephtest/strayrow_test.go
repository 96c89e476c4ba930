package zephtest_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/test/bubble"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
	"zeph/zephtest"
)

// rowKind selects a row of an OSD's index: the last one in the bucket whose key contains the text.
type rowKind struct {
	name, bucket, text string

	scrubbed bool // a scrub reads the row; the OSD reads a PG's own rows when it starts
	running  bool // flip the bit in a running OSD, because a start would repair the row without waiting for a scrub
	erasure  bool
	add      func(*store.Txn, store.Item) // creates the row, if a quiet PG has none
}

var (
	strayPG  = osdmap.PGID{Pool: 1}
	rowKinds = []rowKind{
		{name: "block group", bucket: "B", text: "victim\x00\x01", scrubbed: true},
		{name: "omap entry", bucket: "M", text: "victim\x00\x01", scrubbed: true},
		{name: "record", bucket: "O", text: "victim\x00\x01", scrubbed: true, running: true},
		{name: "block group of a clone", bucket: "B", text: "victim\x00\x02", scrubbed: true},
		{name: "omap entry of a clone", bucket: "M", text: "victim\x00\x02", scrubbed: true},
		{name: "record of a clone", bucket: "O", text: "victim\x00\x02", scrubbed: true, running: true},
		{name: "block group of a shard", bucket: "B", text: "victim\x00\x01", scrubbed: true, erasure: true},
		{name: "omap entry of a shard", bucket: "M", text: "victim\x00\x01", scrubbed: true, erasure: true},
		{name: "pg record", bucket: "G"},
		{name: "log entry", bucket: "L"},
		{name: "pg row", bucket: "R", text: "missing/", add: func(t *store.Txn, _ store.Item) {
			t.SetRows(strayPG, store.Row{Key: "missing/victim"})
		}},
		{name: "kept write", bucket: "R", text: "\xffk", erasure: true, add: func(t *store.Txn, it store.Item) {
			t.Keep(strayPG, it.Info.Version)
			t.Touch(it.Key)
		}},
	}
)

// TestStrayRow flips one bit in the key of each kind of row in the primary's store, and keeps the keys in order.
// Whatever happens next, clients must read the right data, and no store may be left with a corrupt row.
func TestStrayRow(t *testing.T) {
	for _, kind := range rowKinds[:testenv.Size(t, 1, len(rowKinds))] {
		for name, next := range map[string]func(*strayCluster){
			"read": (*strayCluster).checkReads, "repair": (*strayCluster).repair, "move": (*strayCluster).move,
		} {
			t.Run(kind.name+"/"+name, func(t *testing.T) {
				t.Parallel()
				bubble.Test(t, func(t *testing.T) {
					c := startWithStray(t, kind, 3)
					next(c)
					// A read or a move can do without the corrupt shard, which then remains the only bad one.
					if kind.erasure && len(c.scrub("pg deep-scrub")) > 0 {
						c.repair()
					}
					c.must(c.pool.SetXattr(t.Context(), "neighbor", "a", nil)) // settles older kept writes
					c.waitClean()
					if found := c.scrub("pg deep-scrub"); len(found) > 0 {
						t.Errorf("still inconsistent: %+v", found)
					}
					c.checkReads()
					for _, id := range c.where().Acting {
						c.Stop(id.String())
						checkStore(t, c.Dir(id.String()))
					}
				})
			})
		}
	}
}

// TestStrayRowWithoutReplica checks that a corrupt key in a pool of size 1 costs only its own object.
func TestStrayRowWithoutReplica(t *testing.T) {
	for _, kind := range rowKinds[:testenv.Size(t, 1, 3)] {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			bubble.Test(t, func(t *testing.T) {
				c := startWithStray(t, kind, 1)
				if err := readSparse(t, c.pool, "victim"); !errors.Is(err, client.ErrDamaged) {
					t.Errorf("read: %v", err)
				}
				if found := c.scrub("pg repair"); len(found) != 1 || found[0].Name != "victim" {
					t.Errorf("inconsistent: %+v", found)
				}
				c.must(readSparse(t, c.pool, "neighbor"))
				if kind.bucket != "O" { // a read from a snapshot needs the head's record
					c.must(readSparse(t, c.snap, "victim"))
				}
			})
		})
	}
}

// strayCluster has one PG, whose first primary has a corrupt key.
type strayCluster struct {
	*zephtest.Cluster
	t          *testing.T
	kind       rowKind
	pool, snap client.Pool
	corrupt    osdmap.OSDID
}

// The objects have data at sparseAt, with holes of several block groups on both sides.
const sparseAt, sparseSize = 600_000, 1_200_000

var sparseData = bytes.Repeat([]byte("data"), 20_000)

func startWithStray(t *testing.T, kind rowKind, size int) *strayCluster {
	ctx := t.Context()
	c := &strayCluster{Cluster: zephtest.Start(t, 1, size, zephtest.Disk(), zephtest.Hosts(5)), t: t, kind: kind}
	options := client.PoolOptions{PGNum: 1, Size: size}
	if kind.erasure {
		c.must(c.Client().SetErasureProfile(ctx, "ec", client.ErasureProfile{K: 2, M: 1}))
		options = client.PoolOptions{PGNum: 1, ErasureProfile: "ec"}
	}
	var err error
	c.pool, err = c.Client().CreatePool(ctx, "demo", options)
	c.must(err)
	for _, name := range []string{"victim", "neighbor"} {
		_, writeErr := c.pool.WriteAt(ctx, name, sparseAt, sparseData)
		_, err := c.pool.Truncate(ctx, name, sparseSize)
		c.must(writeErr, err, c.pool.SetOmap(ctx, name, map[string][]byte{"a": nil, "b": nil}))
	}
	c.snap = c.pool
	if !kind.erasure { // erasure pools have no snapshots
		_, err = c.pool.CreateSnap(ctx, "snap", client.SnapOptions{})
		c.must(err)
		c.snap, err = c.pool.Snap(ctx, "snap")
		c.must(err)
	}
	c.must(c.pool.SetXattr(ctx, "victim", "a", make([]byte, os.Getpagesize()/4))) // too long for an inline bucket

	c.corrupt = c.where().Primary
	name := c.corrupt.String()
	c.Stop(name)
	if kind.add != nil {
		c.addRow(c.Dir(name))
	}
	flip := c.prepareFlip(filepath.Join(c.Dir(name), "kv.db"))
	if !kind.running {
		flip()
	}
	c.Restart(name)
	c.waitClean()
	if kind.running {
		flip()
	}
	return c
}

func (c *strayCluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

func (c *strayCluster) addRow(dir string) {
	s, err := disk.Open(dir, disk.Config{})
	c.must(err)
	items, _, err := s.List(store.Key{Pool: 1}, store.Key{Pool: 2}, 1)
	c.must(err)
	var txn store.Txn
	c.kind.add(&txn, items[0])
	c.must(s.Submit(&txn, func(outcome error) { err = outcome }), s.Close())
	c.must(err)
}

// prepareFlip finds the row in a closed index. It returns a function that flips the earliest bit of the row's key that
// keeps the keys in order, which takes the row as far from its place as possible.
func (c *strayCluster) prepareFlip(index string) func() {
	db, err := bbolt.Open(index, 0, &bbolt.Options{ReadOnly: true})
	c.must(err)
	var intact, flipped []byte
	c.must(db.View(func(tx *bbolt.Tx) error {
		var next []byte
		rows := tx.Bucket([]byte(c.kind.bucket)).Cursor()
		key, value := rows.Last()
		for ; key != nil && !bytes.Contains(key, []byte(c.kind.text)); key, value = rows.Prev() {
			next = key
		}
		previous, _ := rows.Prev()
		intact = slices.Concat(key, value)
		for bit := range 8 * len(key) {
			flipped = bytes.Clone(key)
			flipped[bit/8] ^= 1 << (bit % 8)
			if bytes.Compare(previous, flipped) < 0 && (next == nil || bytes.Compare(flipped, next) < 0) {
				return nil
			}
		}
		return errors.New("there is no such row, or no flip keeps it in order")
	}), db.Close())
	return func() {
		content, readErr := os.ReadFile(index)
		file, err := os.OpenFile(index, os.O_WRONLY, 0)
		c.must(readErr, err)
		for at := bytes.LastIndex(content, intact); at >= 0; at = bytes.LastIndex(content[:at], intact) {
			_, err := file.WriteAt(flipped, int64(at))
			c.must(err)
		}
		c.must(file.Close())
	}
}

func (c *strayCluster) where() (at status.PGMap) {
	c.Command(&at, "pg map", client.Args{"pool": "demo", "object": "victim"})
	return at
}

// ask sends a command to the PG's primary.
func (c *strayCluster) ask(out any, command string) {
	c.t.Helper()
	reply, err := c.Client().PGCommand(c.t.Context(), strayPG, command, nil)
	c.must(err)
	c.must(json.Unmarshal(reply.JSON, out))
}

// waitClean asks the primary, because the monitors' status may be out of date.
func (c *strayCluster) waitClean() {
	c.t.Helper()
	c.Wait("clean", func(*status.Status) bool {
		var q status.Query
		c.ask(&q, "pg query")
		return q.State == "active+clean" && slices.Equal(q.Acting, c.where().Up)
	})
}

// scrub runs a scrub command to its end, and returns the objects that remain inconsistent.
func (c *strayCluster) scrub(command string) []status.InconsistentOne {
	c.t.Helper()
	var before, after status.Inconsistent
	c.Wait("past the last scrub's millisecond", func(*status.Status) bool {
		c.ask(&before, "pg list-inconsistent")
		return time.Now().UnixMilli() > int64(before.ScrubMS)
	})
	c.ask(new(struct{}), command)
	c.Wait("scrubbed", func(*status.Status) bool {
		c.ask(&after, "pg list-inconsistent")
		return after.ScrubMS > before.ScrubMS
	})
	return after.Objects
}

// repair checks that the corrupt OSD gets the blame, and repairs the PG.
func (c *strayCluster) repair() {
	var blamed, want []string
	for _, object := range c.scrub("pg deep-scrub") {
		for _, replica := range object.Copies {
			if len(replica.Errors) > 0 {
				blamed = append(blamed, object.Name, replica.OSD.String())
			}
		}
	}
	if c.kind.scrubbed {
		want = []string{"victim", c.corrupt.String()}
	}
	if !slices.Equal(blamed, want) {
		c.t.Errorf("the scrub blames %v, want %v", blamed, want)
	}
	c.scrub("pg repair")
}

// move replaces the two intact replicas with new ones.
func (c *strayCluster) move() {
	for _, id := range c.where().Acting {
		if id != c.corrupt {
			c.Command(nil, "osd out", client.Args{"id": fmt.Sprint(int(id))})
			c.AddOSD()
			c.waitClean()
		}
	}
}

func (c *strayCluster) checkReads() {
	c.t.Helper()
	c.must(readSparse(c.t, c.pool, "victim"), readSparse(c.t, c.snap, "victim"), readSparse(c.t, c.pool, "neighbor"))
}

// readSparse returns an error unless an object has the data and the omap that startWithStray has written.
func readSparse(t *testing.T, pool client.Pool, name string) error {
	want := make([]byte, sparseSize)
	copy(want[sparseAt:], sparseData)
	got, _, err := pool.Get(t.Context(), name)
	if err != nil {
		return err
	}
	keys := ""
	for row, err := range pool.Omap(t.Context(), name, "") {
		if err != nil {
			return err
		}
		keys += row.Key
	}
	if isRight := bytes.Equal(got, want); !isRight || keys != "ab" {
		return fmt.Errorf("%s: the data is right: %t; the omap has the keys %q", name, isRight, keys)
	}
	return nil
}

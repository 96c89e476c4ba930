package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"zeph/internal/test/smalldisk"
	"zeph/internal/test/testenv"
	"zeph/pkg/store"
)

// TestFileSystems measures how a store uses the space of real file systems. Run it with -v for the figures.
func TestFileSystems(t *testing.T) {
	testenv.Long(t, "it fills real file systems")
	for _, kind := range []string{"btrfs", "xfs"} {
		for _, size := range []int{1 << 20, 16 << 10} {
			name := fmt.Sprintf("%s/%dKiB/", kind, size>>10)
			t.Run(name+"delete", func(t *testing.T) { onFileSystem(t, kind, size).testDelete() })
			t.Run(name+"replace", func(t *testing.T) { onFileSystem(t, kind, size).testReplace() })
		}
		t.Run(kind+"/full", func(t *testing.T) { onFileSystem(t, kind, 1<<20).testFullDisk() })
	}
}

// mountedStore is a store that has a file system to itself, and objects of one size.
type mountedStore struct {
	*Store
	t     *testing.T
	mount string
	data  []byte
	empty int // free bytes without the store
}

func onFileSystem(t *testing.T, kind string, size int) *mountedStore {
	m := &mountedStore{t: t, mount: smalldisk.Mount(t, kind, 800<<20), data: noise(size, 1)}
	m.empty = m.free()
	m.Store = openNew(t, filepath.Join(m.mount, "osd"), Config{})
	t.Cleanup(func() { m.Close() })
	do(t, m.Store, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	return m
}

func (m *mountedStore) key(i int) store.Key {
	return store.Key{Pool: 1, Hash: uint32(i), Name: "object"}
}

// free returns the file system's free bytes, once it has caught up.
func (m *mountedStore) free() int {
	dir, err := os.Open(m.mount)
	if err != nil {
		m.t.Fatal(err)
	}
	var st unix.Statfs_t
	if err := errors.Join(unix.Syncfs(int(dir.Fd())), unix.Statfs(m.mount, &st), dir.Close()); err != nil {
		m.t.Fatal(err)
	}
	return int(st.Bavail) * int(st.Bsize)
}

// write writes the objects that next picks, until it has written that many MiB or the store is full. It returns the MiB.
func (m *mountedStore) write(mib int, next func() int) int {
	for done := range mib {
		if st := m.Stats(); st.Full(2 << 20) {
			return done
		}
		do(m.t, m.Store, func(t *store.Txn) {
			for range 1 << 20 / len(m.data) {
				t.WriteFull(m.key(next()), m.data)
			}
		})
	}
	return mib
}

// settle waits until the store has shed what it can, and returns the file system's free bytes.
func (m *mountedStore) settle() int {
	isSettled := func() bool {
		m.committing.Lock()
		defer m.committing.Unlock()
		return m.releaser.demand == 0 && m.releaser.below == 0 && !m.blocks.holdsBack(0) &&
			(m.blocks.excess(0) < unitBlocks || (m.blocks.units != nil && m.blocks.units.exhausted))
	}
	for end := time.Now().Add(testenv.Patience); !isSettled(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			m.t.Fatal("the store keeps its excess blocks")
		}
	}
	free := m.free()
	for at := m.sinceStart(); m.capacity.measuredAt.Load() < at; {
		do(m.t, m.Store, func(t *store.Txn) { t.SetInfo(pgOne, nil) })
	}
	return free
}

// testDelete fills the store, removes three of every four objects, and fills it again.
func (m *mountedStore) testDelete() {
	objects := 0
	next := func() int { objects++; return objects }
	deleted := m.write(800, next) * 3 / 4
	before := m.settle()
	for from := 0; from < objects; from += 64 {
		do(m.t, m.Store, func(t *store.Txn) {
			for i := from; i < from+64; i++ {
				if i%4 != 0 {
					t.Remove(m.key(i))
				}
			}
		})
	}
	returned := (m.settle() - before) >> 20
	regained := m.write(800, next)
	m.t.Logf("deleting %d MiB made room for %d, and returned %d to the file system", deleted, regained, returned)
	// Small objects pass through the journal, whose growth depends on the timing of checkpoints.
	isLarge := len(m.data) >= 1<<20
	if regained < deleted/2 || (isLarge && min(regained, returned) < deleted*8/10) {
		m.t.Error("that is too little")
	}
}

// testReplace keeps replacing random objects.
func (m *mountedStore) testReplace() {
	const live = 300
	objects, random := 0, rand.New(rand.NewPCG(1, 1))
	m.write(live, func() int { objects++; return objects })
	if done := m.write(3*live, func() int { return 1 + random.IntN(objects) }); done < 3*live {
		m.t.Fatalf("the store is full after replacing %d MiB", done)
	}
	busy := (m.empty - m.free()) >> 20
	idle := (m.empty - m.settle()) >> 20
	journal := int(m.wal.journal.Size() >> 20)
	m.t.Logf("%d MiB of objects take %d under load and %d when idle, including a journal of %d", live, busy, idle, journal)
	if idle > live*3/2+journal {
		m.t.Error("that is more than 1.5 times the data, plus the journal")
	}
}

// testFullDisk restarts a store that has filled its disk, and empties it.
func (m *mountedStore) testFullDisk() {
	objects := 0
	m.write(800, func() int { objects++; return objects })
	if err := m.Close(); err != nil {
		m.t.Fatal(err)
	}
	s, err := Open(m.dir, m.cfg)
	if err != nil {
		m.t.Fatal(err)
	}
	m.Store = s
	for i := 1; i <= objects; i++ {
		if got, _, err := m.Read(nil, m.key(i), 0, store.MaxObject); err != nil || !bytes.Equal(got, m.data) {
			m.t.Fatalf("object %d: %d bytes, %v", i, len(got), err)
		}
		do(m.t, m.Store, func(t *store.Txn) { t.Remove(m.key(i)) })
	}
	if free := m.settle(); free < m.empty*8/10 {
		m.t.Errorf("%d of %d bytes are free", free, m.empty)
	}
}

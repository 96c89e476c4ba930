package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// The items are files or objects, and each takes its own path through a command.
var (
	sourceItems = map[string][]byte{
		"item-new":      []byte("only the source has it"),
		"item-empty":    {},
		"item-dir/deep": []byte("it is in a directory"),
		"item-large":    bytes.Repeat([]byte{1}, client.PieceSize+1),
		withOmap:        []byte("its omap takes several writes"),
		upToDate:        []byte("both sides have it"),
		"item-stale":    []byte("the destination has an older version"),
	}
	destinationItems = map[string][]byte{
		upToDate:     sourceItems[upToDate],
		"item-stale": []byte("older"),
		"item-extra": []byte("only the destination has it"),
	}
	stale = describe(destinationItems["item-stale"], 0)
)

const (
	upToDate    = "item-same"
	withOmap    = "item-omap"
	omapEntries = 1001
	bystander   = "other" // an object that no command is asked to touch
)

// content describes an item, and contents all items of a place.
type (
	content  string
	contents map[string]content
)

const (
	absent     content = ""
	unreadable content = "unreadable"
)

func describe(data []byte, omapEntries int) content {
	return content(fmt.Sprintf("%d bytes, sum %x, %d entries", len(data), xxhash.Sum64(data), omapEntries))
}

// place is the source or the destination of a command.
type place interface {
	read() contents
	argument() string // its name on a command line
	holdsItems() bool // each item is a file or an object of its own
}

type placeKind int

const (
	nowhere placeKind = iota
	inPool
	inSnapshot
	inMirrorPool // a pool that a sync has filled
	inNewPool    // a pool that the command creates
	inDirectory
	inMirror // a directory that a sync has filled
	inArchive
	inBackup
)

func (k placeKind) isPool() bool  { return k >= inPool && k <= inNewPool }
func (k placeKind) isLocal() bool { return k >= inDirectory }

func (s *scene) newSource(kind placeKind, root string) place {
	if kind == nowhere || kind == inDirectory {
		p := localPlace{s: s, root: root, kind: inDirectory}
		if kind == inDirectory {
			p.fill(sourceItems)
		}
		return p
	}
	pool := poolPlace{s: s, name: "src", items: sourceItems}
	pool.create()
	if kind != inArchive {
		// The first snapshot of a cluster needs a confirmation, which a backup does not give.
		_, err := pool.mustOpen().CreateSnap(s.t.Context(), "snap", client.SnapOptions{Yes: true})
		noError(s.t, err)
	}
	local := localPlace{s: s, root: root, kind: kind}
	switch kind {
	case inArchive:
		noError(s.t, os.Mkdir(root, 0o777))
		s.ok(nil, "pool", "export", "src", local.argument())
		return local
	case inBackup:
		s.ok(nil, "backup", "create", root)
		return local
	case inSnapshot:
		pool.snap = "snap"
	}
	return pool
}

func (s *scene) newDestination(kind placeKind, root string) place {
	if kind.isPool() {
		pool := poolPlace{s: s, name: "dst", items: maps.Clone(destinationItems)}
		if s.command.from == nowhere {
			maps.Copy(pool.items, sourceItems)
			pool.items[bystander] = []byte("it does not have the prefix")
		}
		if kind != inNewPool {
			pool.create()
		}
		if kind == inMirrorPool { // this gives the object the time and mode of its file
			s.ok(nil, "sync", s.places[source].argument(), "dst", "--exclude", "item-{new,empty,dir,large,omap,stale}")
		}
		return pool
	}
	p := localPlace{s: s, root: root, kind: kind}
	noError(s.t, os.Mkdir(root, 0o777))
	if p.holdsItems() {
		p.fill(destinationItems)
	}
	if kind == inMirror {
		s.ok(nil, "sync", "src", root, "--exclude", "item-{new,empty,dir,large,omap,stale}")
	}
	return p
}

// poolPlace is a pool, or one of its snapshots.
type poolPlace struct {
	s          *scene
	name, snap string
	items      map[string][]byte // what create stores
}

func (p poolPlace) argument() string { return p.name }
func (p poolPlace) holdsItems() bool { return true }

func (p poolPlace) create() {
	t := p.s.t
	pool, err := p.s.admin.CreatePool(t.Context(), p.name, client.PoolOptions{PGNum: 1})
	noError(t, err)
	for name, data := range p.items {
		_, err := pool.Put(t.Context(), name, bytes.NewReader(data), client.PutOptions{})
		noError(t, err)
	}
	if p.items[withOmap] != nil && p.s.command.keepsOmaps {
		w := new(client.Write)
		for i := range omapEntries {
			w.SetOmap(fmt.Sprint(i), nil)
		}
		_, err := pool.Apply(t.Context(), withOmap, w)
		noError(t, err)
	}
}

// open returns the pool that has the place's name now, if there is one.
func (p poolPlace) open() (client.Pool, bool) {
	_, err := p.s.admin.Map(p.s.t.Context(), client.MapOptions{Fresh: true})
	noError(p.s.t, err)
	pool, err := p.s.admin.Pool(p.s.t.Context(), p.name)
	if !errors.Is(err, client.ErrNoPool) {
		noError(p.s.t, err)
	}
	return pool, err == nil
}

func (p poolPlace) mustOpen() client.Pool {
	pool, ok := p.open()
	if !ok {
		p.s.t.Fatalf("there is no pool %s", p.name)
	}
	return pool
}

func (p poolPlace) read() contents {
	pool, ok := p.open()
	if ok && p.snap != "" {
		var err error
		pool, err = pool.Snap(p.s.t.Context(), p.snap)
		ok = err == nil
	}
	if !ok {
		return nil
	}
	return p.s.readPool(pool)
}

func (s *scene) readPool(pool client.Pool) contents {
	all, ctx := contents{}, s.t.Context()
	for info, err := range pool.List(ctx, client.ListOptions{}) {
		noError(s.t, err)
		data, _, err := pool.Get(ctx, info.Name)
		if errors.Is(err, client.ErrDamaged) {
			all[info.Name] = unreadable
			continue
		}
		noError(s.t, err)
		entries := 0
		for _, err := range pool.Omap(ctx, info.Name, "") {
			noError(s.t, err)
			entries++
		}
		all[info.Name] = describe(data, entries)
	}
	return all
}

// localPlace is a directory that has the items as files, in an archive, or in a backup.
type localPlace struct {
	s    *scene
	root string
	kind placeKind
}

func (p localPlace) holdsItems() bool { return p.kind == inDirectory || p.kind == inMirror }

func (p localPlace) argument() string {
	if p.kind == inArchive {
		return filepath.Join(p.root, "src.tar")
	}
	return p.root
}

func (p localPlace) fill(items map[string][]byte) {
	for name, data := range items {
		path := filepath.Join(p.root, name)
		noError(p.s.t, os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, data, 0o666))
	}
}

// paths returns the regular files and the subdirectories that can be listed, relative to the root.
func (p localPlace) paths() (files, dirs []string) {
	noError(p.s.t, fs.WalkDir(os.DirFS(p.root), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil, path == ".":
		case d.IsDir():
			dirs = append(dirs, path)
		default:
			files = append(files, path)
		}
		return nil
	}))
	return files, dirs
}

func (p localPlace) read() contents {
	files, _ := p.paths()
	files = slices.DeleteFunc(files, func(name string) bool { return localfile.IsTemporary(filepath.Base(name)) })
	all := contents{}
	for _, name := range files {
		data, err := os.ReadFile(filepath.Join(p.root, name))
		isPublished := !strings.Contains(name, ".partial")
		switch {
		case p.holdsItems() && err != nil:
			all[name] = unreadable
		case p.holdsItems():
			all[name] = describe(data, 0)
		case filepath.Base(name) == "src.tar" && isPublished:
			return p.s.readArchive(data)
		}
	}
	return all
}

// readArchive returns what an import gets out of an archive. It uses another cluster, which no backup includes.
func (s *scene) readArchive(archive []byte) contents {
	sum := xxhash.Sum64(archive)
	if _, ok := s.archives[sum]; !ok {
		c := zephtest.Start(s.t, 1, 1).Client()
		pool, err := c.CreatePool(s.t.Context(), "scratch", client.PoolOptions{PGNum: 1})
		noError(s.t, err)
		_, _ = pool.Import(s.t.Context(), bytes.NewReader(archive), client.ImportOptions{}) // what fails is absent
		s.archives[sum] = s.readPool(pool)
	}
	return s.archives[sum]
}

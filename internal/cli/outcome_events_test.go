package cli

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/localfile"
	"zeph/pkg/client"
)

// event is something that happens to the source or the destination of a running command.
type event struct {
	name    string
	toPool  func(p poolPlace, pool client.Pool, r heldRequest) // one of the two is set
	toFiles func(p localPlace, r heldRequest)
	only    func(bulkCommand, side) bool // if set, it selects where the event makes sense

	editsItems   bool // it removes or replaces single items, as the users of a source may
	replacesPool bool
}

func (e event) fits(c bulkCommand, at side) bool {
	kind := [...]placeKind{c.from, c.to}[at]
	fitsKind := (e.toPool != nil && kind.isPool()) || (e.toFiles != nil && kind.isLocal())
	return fitsKind && (e.only == nil || e.only(c, at))
}

func (e event) happen(at place, r heldRequest) {
	if p, ok := at.(localPlace); ok {
		e.toFiles(p, r)
	} else if pool, exists := at.(poolPlace).open(); exists {
		e.toPool(at.(poolPlace), pool, r)
		time.Sleep(200 * time.Millisecond) // in virtual time; until the OSD has the new map, it serves a removed pool
	}
}

func onlyDestinations(_ bulkCommand, at side) bool { return at == destination }

func onlySnapshots(c bulkCommand, at side) bool {
	return at == source && (c.from == inSnapshot || c.to == inBackup)
}

var portableEvents = []event{
	{name: "pool removed", toPool: removePool},
	{name: "pool replaced", toPool: replacePool, replacesPool: true},
	{name: "snapshot removed", toPool: removeSnapshots, only: onlySnapshots},
	{name: "object removed", toPool: removeObject, editsItems: true},
	{name: "all objects removed", toPool: removeAllObjects, editsItems: true},
	{name: "caps lost", toPool: dropCaps},
	{name: "quota reached", toPool: reachQuota, only: onlyDestinations},
	{name: "object corrupt", toPool: corruptObject},
	{name: "all objects corrupt", toPool: corruptAllObjects},

	{name: "file removed", toFiles: removeFile, editsItems: true},
	{name: "all files removed", toFiles: removeAllFiles, editsItems: true},
	{name: "file replaced", toFiles: replaceFile, editsItems: true},
	{name: "subdirectory removed", toFiles: removeSubdirectories, editsItems: true},
	{name: "subdirectory moved", toFiles: moveSubdirectories, editsItems: true},
	{name: "subdirectory replaced", toFiles: replaceSubdirectories, editsItems: true},
	{name: "directory removed", toFiles: removeDirectory},
	{name: "directory replaced", toFiles: replaceDirectory},
}

// victim returns the name that a request is about. Otherwise it takes turns, so that the runs cover every name.
func victim(names []string, r heldRequest) []string {
	if i := slices.IndexFunc(names, r.this.names); i >= 0 {
		return names[i : i+1]
	}
	if len(names) == 0 {
		return nil
	}
	return []string{names[r.n%len(names)]}
}

func (p poolPlace) objects(pool client.Pool) []string {
	return slices.Sorted(maps.Keys(p.s.readPool(pool)))
}

func removePool(p poolPlace, _ client.Pool, _ heldRequest) {
	noError(p.s.t, p.s.admin.RemovePool(p.s.t.Context(), p.name))
}

func replacePool(p poolPlace, pool client.Pool, r heldRequest) {
	removePool(p, pool, r)
	p.create()
}

func removeSnapshots(p poolPlace, pool client.Pool, _ heldRequest) {
	snaps, err := pool.Snaps(p.s.t.Context())
	noError(p.s.t, err)
	for _, snap := range snaps {
		noError(p.s.t, pool.RemoveSnap(p.s.t.Context(), snap.Name))
	}
}

func removeObject(p poolPlace, pool client.Pool, r heldRequest) {
	for _, name := range victim(p.objects(pool), r) {
		noError(p.s.t, pool.Remove(p.s.t.Context(), name))
	}
}

func removeAllObjects(p poolPlace, pool client.Pool, _ heldRequest) {
	for _, name := range p.objects(pool) {
		noError(p.s.t, pool.Remove(p.s.t.Context(), name))
	}
}

// spreading is how long the daemons get to enforce new caps or a quota, in virtual time.
const spreading = 3 * time.Second

func dropCaps(p poolPlace, _ client.Pool, _ heldRequest) {
	p.s.c.Command(nil, "auth caps", client.Args{"name": "client.worker", "mon": "allow r", "osd": ""})
	time.Sleep(spreading)
}

func reachQuota(p poolPlace, _ client.Pool, _ heldRequest) {
	p.s.c.Command(nil, "pool quota", client.Args{"name": p.name, "objects": "1"})
	time.Sleep(spreading)
}

// In a destination, only the objects that are complete can turn out to be corrupt. Nothing but a verification pass would
// notice corruption of what a command is still writing.
func (p poolPlace) corruptible(pool client.Pool) []string {
	return slices.DeleteFunc(p.objects(pool), func(name string) bool { return p.name == "dst" && name != upToDate })
}

func corruptObject(p poolPlace, pool client.Pool, r heldRequest) {
	for _, name := range victim(p.corruptible(pool), r) {
		p.s.c.Corrupt(pool, name)
	}
}

func corruptAllObjects(p poolPlace, pool client.Pool, _ heldRequest) {
	for _, name := range p.corruptible(pool) {
		p.s.c.Corrupt(pool, name)
	}
}

func (p localPlace) path(rel string) string { return filepath.Join(p.root, rel) }

func removeFile(p localPlace, r heldRequest) {
	files, _ := p.paths()
	for _, name := range victim(files, r) {
		noError(p.s.t, os.Remove(p.path(name)))
	}
}

func removeAllFiles(p localPlace, _ heldRequest) {
	files, _ := p.paths()
	for _, name := range files {
		noError(p.s.t, os.Remove(p.path(name)))
	}
}

// replaceFile replaces a file as an editor does. No other program knows the random name of a temporary file.
func replaceFile(p localPlace, r heldRequest) {
	files, _ := p.paths()
	files = slices.DeleteFunc(files, func(name string) bool { return localfile.IsTemporary(filepath.Base(name)) })
	for _, name := range victim(files, r) {
		fresh := filepath.Join(p.s.dir, "fresh")
		noError(p.s.t, os.WriteFile(fresh, []byte("another program has written this"), 0o666), os.Rename(fresh, p.path(name)))
	}
}

// subdirectories returns the directories directly below the root.
func (p localPlace) subdirectories() []string {
	_, dirs := p.paths()
	return slices.DeleteFunc(dirs, func(name string) bool { return strings.Contains(name, "/") })
}

func removeSubdirectories(p localPlace, _ heldRequest) {
	for _, name := range p.subdirectories() {
		noError(p.s.t, os.RemoveAll(p.path(name)))
	}
}

// moveSubdirectories takes each directory out of the place.
func moveSubdirectories(p localPlace, _ heldRequest) {
	for _, name := range p.subdirectories() {
		noError(p.s.t, os.Rename(p.path(name), filepath.Join(p.s.dir, name)))
	}
}

// replaceSubdirectories puts a file in the place of each directory.
func replaceSubdirectories(p localPlace, _ heldRequest) {
	for _, name := range p.subdirectories() {
		noError(p.s.t, os.RemoveAll(p.path(name)), os.WriteFile(p.path(name), nil, 0o666))
	}
}

func removeDirectory(p localPlace, _ heldRequest) { noError(p.s.t, os.RemoveAll(p.root)) }

// replaceDirectory leaves an empty directory behind, as unmounting does.
func replaceDirectory(p localPlace, _ heldRequest) {
	noError(p.s.t, os.Rename(p.root, p.root+".moved"), os.Mkdir(p.root, 0o777))
}

package objectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// list returns what is not excluded on either side, sorted by path. It leaves out whatever is at or under a path that
// is not a regular file, so that a sync never writes through a symbolic link, and never deletes an object because its
// file was skipped.
func (s *syncer) list(ctx context.Context) ([]*filePair, error) {
	found, err := walk(s.root, s.remote.name, s.exclude, s.fails)
	files, skipped := found.files, found.skipped
	if err != nil && (s.upload || !errors.Is(err, fs.ErrNotExist)) {
		return nil, localfile.Error(client.QuoteName(s.root), localfile.Cause(err))
	}
	special := make(map[string]bool)
	for _, rel := range skipped {
		special[filepath.ToSlash(rel)] = true
		s.a.Warn("%s: skipped: not a regular file", client.QuoteName(filepath.Join(s.root, rel)))
	}
	s.result.Skipped = skipped
	if s.upload {
		if err := s.top.check(); err != nil {
			return nil, err
		}
		for _, rel := range found.vanished { // it may have been renamed, so its objects stay
			special[rel] = true
			s.noteVanished(rel)
		}
		files = withoutTemporary(s.a, s.root, files)
	}
	for _, f := range files {
		s.modes.note(f.file)
	}
	pairs, empty, err := s.pairUp(files, s.p.List(ctx, client.ListOptions{Prefix: s.remote.name}), special)
	if err != nil {
		return nil, err
	}
	if name := strings.TrimSuffix(s.remote.name, "/"); !s.upload && empty && name != "" {
		if _, err := s.p.Stat(ctx, name); err == nil {
			t := target{s.remote.pool, name}.shown()
			return nil, cmdline.WithAdvice(fmt.Errorf("sync: %s is an object, not a prefix", t), "download it: zeph get %s", shell.Quote(t))
		}
		asksForYes := len(files) > 0 && !s.result.DryRun // run does, before it deletes every file
		if !s.delete || !(s.yes || asksForYes) {
			return nil, noMatchError("sync", s.remote)
		}
	}
	return pairs, nil
}

// pairUp merges a listing into the sorted files, and reports whether the listing was empty. An object that has the very
// name of a file is recorded in that file's pair at once, so that the usual case takes no further memory.
func (s *syncer) pairUp(files []*filePair, listing iter.Seq2[client.Info, error], special map[string]bool) (pairs []*filePair, empty bool, err error) {
	var objects []*filePair // for an upload, only those without a file
	var refused []refusal
	empty = true
	for info, err := range listing {
		if err != nil && !isCorrupt(info, err) { // a corrupt object fails on its own, when it is compared
			return nil, false, err
		}
		empty = false
		rel := unescapeName(info.Name[len(s.remote.name):])
		if s.exclude.match(rel) || (s.upload && enclosing(special, rel) != "") {
			continue
		}
		p := findPair(files, rel)
		switch {
		case p != nil && p.object == info.Name:
			p.setListed(&info)
			if !s.upload {
				objects = append(objects, p)
			}
		case s.upload:
			objects = append(objects, listedPair(rel, &info))
		default:
			if p, err := downloadPair(&info, s.remote.name); err != nil {
				refused = append(refused, refusal{info.Name, err})
			} else {
				objects = append(objects, p)
			}
		}
	}
	if !s.upload {
		objects = s.pairDownloads(files, objects, refused, special)
	}
	pairs = slices.Concat(files, objects)
	sortPairs(pairs)
	return pairs, empty, nil
}

// pairDownloads pairs each object with the file that its name refers to, which may be listed in another spelling. It
// returns the objects that have no file yet.
func (s *syncer) pairDownloads(files, objects []*filePair, refused []refusal, special map[string]bool) (fresh []*filePair) {
	fail := func(err error) { s.fails.add(cmdline.WithAdvice(err, "to skip such objects, use --exclude")) }
	objects, refused = withoutCollisions(objects, refused)
	for _, r := range refused {
		fail(r.err)
	}
	names := newSpeller(s.root)
	respelled := map[string]*filePair{} // by the path as the directory spells it
	for _, o := range objects {
		if o.file.exists || s.exclude.match(o.path) { // downloadPair has cleaned the path
			continue
		}
		if f := findPair(files, o.path); f != nil {
			f.takeObject(o)
			continue
		}
		rel, err := names.spell(o.path)
		owner := cmp.Or(findPair(objects, rel), respelled[rel]) // an exact match has the first claim on a file
		switch link := cmp.Or(enclosing(special, rel), enclosing(special, o.path)); {
		case link != "":
			s.fails.add(fmt.Errorf("object %s: %s is in its way, and is not a regular file", client.QuoteName(o.object), client.QuoteName(s.local(link))))
		case err != nil:
			fail(err)
		case s.exclude.match(rel):
			fail(fmt.Errorf("object %s: it maps to the excluded file %s", client.QuoteName(o.object), client.QuoteName(s.local(rel))))
		case owner == o:
			fresh = append(fresh, o)
		case owner != nil:
			fail(sameFileError(o.object, owner.object))
		default:
			respelled[rel] = o
		}
	}
	for rel, o := range respelled {
		if f := findPair(files, rel); f != nil {
			f.takeObject(o)
		} else {
			o.path, fresh = rel, append(fresh, o)
		}
	}
	return fresh
}

// takeObject gives a file's pair the object of another pair.
func (p *filePair) takeObject(o *filePair) {
	p.object, p.listed, p.size, p.version = o.object, true, o.size, o.version
}

// enclosing returns the member of set that is rel or one of its directories, or "" if there is none.
func enclosing(set map[string]bool, rel string) string {
	for ; rel != "." && rel != "/" && len(set) > 0; rel = path.Dir(rel) {
		if set[rel] {
			return rel
		}
	}
	return ""
}

// splitBlocked separates the downloads that must wait for a deletion, because a file has become a directory or the
// other way around. The extra files must be sorted.
func splitBlocked(wanted, extra []*filePair) (free, blocked []*filePair) {
	dirs := make(map[string]bool)
	for _, p := range extra {
		for dir := path.Dir(p.path); dir != "." && !dirs[dir]; dir = path.Dir(dir) {
			dirs[dir] = true
		}
	}
	for _, p := range wanted {
		isBlocked := dirs[p.path]
		for dir := path.Dir(p.path); dir != "." && !isBlocked; dir = path.Dir(dir) {
			isBlocked = findPair(extra, dir) != nil
		}
		if isBlocked {
			blocked = append(blocked, p)
		} else {
			free = append(free, p)
		}
	}
	return free, blocked
}

package archive

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"github.com/cespare/xxhash/v2"
)

// paths assigns each object a path. No path leaves the directory that it is extracted into, and no path is both a file
// and a directory, as a and a/b would be.
//
// A Bloom filter remembers the files and directories so far, so that memory does not grow with the pool. A false
// positive only escapes a name needlessly. That happens to less than one name in a million up to 3 million paths, and
// to about one in 500 at 10 million.
type paths struct{ bits []uint64 }

const (
	filterBits   = 1 << 27 // 16 MiB
	filterProbes = 8

	maxElement = 255 // the longest file name that common file systems accept
)

// of returns the path of an object. It returns the same path if it is called twice in a row.
func (p *paths) of(namespace, name string) string {
	root := "objects/"
	if namespace != "" {
		root = "namespaces/" + namespace + "/"
		if !isElement(namespace) {
			return "escaped/" + escape(namespace, name)
		}
	}
	path, end := root+name, len(root)
	var dirs []string // each ends in a slash, which tells it from a file
	for element := range strings.SplitSeq(name, "/") {
		end += len(element)
		isDir := end < len(path)
		if !isElement(element) || (isDir && p.probe(path[:end], false)) {
			return "escaped/" + escape(namespace, name)
		}
		if end++; end < len(path) {
			dirs = append(dirs, path[:end])
		}
	}
	if p.probe(path+"/", false) {
		return "escaped/" + escape(namespace, name)
	}
	for _, seen := range append(dirs, path) {
		p.probe(seen, true)
	}
	return path
}

// probe reports whether the filter may contain a path, and adds the path if add is set.
func (p *paths) probe(path string, add bool) bool {
	if p.bits == nil {
		p.bits = make([]uint64, filterBits/64)
	}
	hash := xxhash.Sum64String(path)
	for i := range uint64(filterProbes) {
		bit := (hash + i*(hash>>32|1)) % filterBits
		if add {
			p.bits[bit/64] |= 1 << (bit % 64)
		} else if p.bits[bit/64]&(1<<(bit%64)) == 0 {
			return false
		}
	}
	return true
}

// isElement reports whether s can be the name of a file or directory.
func isElement(s string) bool {
	return s != "" && s != "." && s != ".." && len(s) <= maxElement &&
		!strings.ContainsAny(s, `/\`) && !strings.ContainsFunc(s, unicode.IsControl)
}

// escape returns a file name that is unique to an object, and from which people can recognize the object.
func escape(namespace, name string) string {
	hash := sha256.Sum256(fmt.Appendf(nil, "%d %s%s", len(namespace), namespace, name))
	if namespace != "" {
		name = namespace + "/" + name
	}
	shown := url.PathEscape(name)
	return fmt.Sprintf("%x-%s", hash[:12], shown[:min(len(shown), 200)])
}

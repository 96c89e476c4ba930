package backup

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// A pool with unreadable objects is saved without them. It stays in Manifest.Pools, but also gets an Omission, which
// is what makes the generation incomplete to every release. Its archive only lists the names of those objects, so a
// restore cannot touch them.

// maxUnsavedNames limits the names in such an Omission. The backup's output has all of them.
const maxUnsavedNames = 100

// unsaved collects the objects that an export could not read.
type unsaved struct {
	pool  string
	names []string
	count int
}

func (u *unsaved) add(namespace, name string) {
	u.count++
	if len(u.names) == maxUnsavedNames {
		return
	}
	text := u.pool + "/" + client.QuoteName(name)
	if namespace != "" {
		text += " in the namespace " + client.QuoteName(namespace)
	}
	u.names = append(u.names, text)
}

func (u *unsaved) omission() Omission {
	slices.Sort(u.names)
	reason := units.CountText(u.count, "object") + " could not be read: " + strings.Join(u.names, ", ")
	if more := u.count - len(u.names); more > 0 {
		reason += fmt.Sprintf(" and %d more", more)
	}
	return Omission{Pool: u.pool, Reason: reason}
}

// HasPartOf reports whether a pool was saved without some of its objects.
func (m *Manifest) HasPartOf(pool string) bool {
	return m.poolNamed(pool) != nil && m.omission(pool) != nil
}

// CheckArchive returns an error if a file is the archive of a pool that its generation has only in part. Release 0.9
// recorded that only in the manifest.
func CheckArchive(path string) error {
	g := open(filepath.Dir(path))
	if g.Err != nil {
		return nil // the file does not belong to a generation
	}
	p := find(g.Pools, func(p *Pool) bool { return p.Archive() == filepath.Base(path) })
	if p == nil || !g.HasPartOf(p.Name) {
		return nil
	}
	return fmt.Errorf("its backup is incomplete, because %s", g.omission(p.Name).Reason)
}

// noteUnsaved makes the restore of such a pool end with an error, which names the last archive that has the whole pool.
func (r *restore) noteUnsaved(t *target) {
	err := fmt.Errorf("pool %s is incomplete in this generation, because %s", t.Name, r.g.omission(t.Name).Reason)
	all, _ := Published(filepath.Join(r.g.Path, "..")) // an unreadable directory offers none
	for _, g := range slices.Backward(all) {
		if g.Err == nil && g.ClusterID == r.g.ClusterID && g.pool(t.ID) != nil && !g.HasPartOf(g.pool(t.ID).Name) {
			err = fmt.Errorf("%w; %s", err, adviseOnUnsaved(g, t))
			break
		}
	}
	r.rejected = append(r.rejected, err)
}

// adviseOnUnsaved says how to take an object from a generation that has the whole pool, without changing any other.
func adviseOnUnsaved(whole *Generation, t *target) string {
	p := whole.pool(t.ID)
	if p.S3 != nil { // importing an old index shard would revert all of its keys
		return fmt.Sprintf("to copy keys from %s, restore its buckets beside these: "+
			"zeph backup restore %s --pool %s --as NAME", whole.Name, shell.Quote(whole.Path), shell.Quote(p.Name))
	}
	return fmt.Sprintf("to take one object from %s (add --namespace if it has one): "+
		"zeph pool import %s %s --object NAME --overwrite",
		whole.Name, shell.Quote(whole.file(p.Archive())), shell.Quote(t.to))
}

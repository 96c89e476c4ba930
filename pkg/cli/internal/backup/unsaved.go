package backup

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/shell"
	"zeph/pkg/client"
	"zeph/pkg/units"
)

// A pool with unreadable objects is saved without them. It stays in Manifest.Pools, but also gets an Omission, which
// is what makes the generation incomplete to every release. Its archive does not mention those objects, so a restore
// cannot touch them.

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

// noteUnsaved makes the restore of such a pool end with an error, which names the last archive that has the whole pool.
func (r *restore) noteUnsaved(t *target) {
	err := fmt.Errorf("pool %s is incomplete in this generation, because %s", t.Name, r.g.omission(t.Name).Reason)
	all, _ := Published(filepath.Join(r.g.Path, "..")) // an unreadable directory offers none
	for _, g := range slices.Backward(all) {
		if g.Err == nil && g.ClusterID == r.g.ClusterID && g.pool(t.ID) != nil && !g.HasPartOf(g.pool(t.ID).Name) {
			err = fmt.Errorf("%w; to take an object from %s: zeph pool import %s %s --prefix NAME --overwrite",
				err, g.Name, shell.Quote(g.file(g.pool(t.ID).Archive())), shell.Quote(t.to))
			break
		}
	}
	r.rejected = append(r.rejected, err)
}

package mon

import (
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The monitors keep two records for zeph backup, as settings of the pseudo-daemon backupTarget: when the last complete
// generation was written, and what each pool that was restored under another name is a copy of.
const (
	backupTarget   = "backup"
	lastBackup     = "last_backup_ms"
	copyPrefix     = "copy_of/"     // followed by the pool's id; the value is the source
	originalPrefix = "original_of/" // likewise; the value is the original's id, a space and its name

	maxCopySource   = 64 // bytes
	maxOriginalName = 1024
)

func recordBackup(v *view, d *draft, _ args) (outcome, error) {
	d.store(backupTarget, lastBackup, fmt.Sprint(int64(v.Now.Wall)))
	return outcome{text: "a complete backup was written"}, nil
}

// backupAge returns the seconds since the last complete backup, or nil if none has been recorded.
func (v *view) backupAge() *int64 {
	written, err := strconv.ParseInt(v.st.setFor(lastBackup, backupTarget), 10, 64)
	if err != nil {
		return nil
	}
	return new((int64(v.Now.Wall) - written) / 1000)
}

func copyKey(id osdmap.PoolID) string     { return fmt.Sprintf("%s%d", copyPrefix, id) }
func originalKey(id osdmap.PoolID) string { return fmt.Sprintf("%s%d", originalPrefix, id) }

// originalOf returns the value to store for the arguments that name a copy's original, or "" if they are absent.
func originalOf(a args) (string, error) {
	id, name := a.text("original_id"), a.text("original_name")
	if id == "" && name == "" {
		return "", nil
	}
	if _, err := strconv.ParseUint(id, 10, 31); err != nil || name == "" || len(name) > maxOriginalName {
		return "", fmt.Errorf("original_id %q and original_name %.80q: expected the id and the name of a pool", id, name)
	}
	return id + " " + name, nil
}

// recordCopy records the source of a restored pool. It forgets the sources of the pools that have been removed.
func recordCopy(_ *view, d *draft, a args) (outcome, error) {
	p, err := a.pool(d.m)
	if err != nil {
		return outcome{}, err
	}
	source := a.text("source")
	if source == "" || len(source) > maxCopySource {
		return outcome{}, fmt.Errorf("source %q: expected 1 to %d bytes", source, maxCopySource)
	}
	original, err := originalOf(a)
	if err != nil {
		return outcome{}, err
	}
	current := map[string]bool{}
	for other := range d.m.Pools() {
		current[copyKey(other.ID)], current[originalKey(other.ID)] = true, true
	}
	for _, e := range d.st.config {
		isOfPool := strings.HasPrefix(e.Name, copyPrefix) || strings.HasPrefix(e.Name, originalPrefix)
		if e.Who == backupTarget && isOfPool && !current[e.Name] {
			d.store(backupTarget, e.Name, "")
		}
	}
	d.store(backupTarget, copyKey(p.ID), source)
	d.store(backupTarget, originalKey(p.ID), original)
	return outcome{text: fmt.Sprintf("pool %s was restored from %s", p.Name, source)}, nil
}

func getCopy(v *view, a args) (any, error) {
	p, err := a.pool(v.Map)
	if err != nil {
		return nil, err
	}
	record := &status.PoolCopy{Source: v.st.setFor(copyKey(p.ID), backupTarget)}
	id, name, _ := strings.Cut(v.st.setFor(originalKey(p.ID), backupTarget), " ")
	if n, err := strconv.ParseUint(id, 10, 31); err == nil {
		record.OriginalID, record.OriginalName = osdmap.PoolID(n), name
	}
	return record, nil
}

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
	backupTarget = "backup"
	lastBackup   = "last_backup_ms"
	copyPrefix   = "copy_of/" // followed by the pool's id

	maxCopySource = 64 // bytes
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

func copyKey(id osdmap.PoolID) string { return fmt.Sprintf("%s%d", copyPrefix, id) }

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
	current := map[string]bool{}
	for other := range d.m.Pools() {
		current[copyKey(other.ID)] = true
	}
	for _, e := range d.st.config {
		if e.Who == backupTarget && strings.HasPrefix(e.Name, copyPrefix) && !current[e.Name] {
			d.store(backupTarget, e.Name, "")
		}
	}
	d.store(backupTarget, copyKey(p.ID), source)
	return outcome{text: fmt.Sprintf("pool %s was restored from %s", p.Name, source)}, nil
}

func getCopy(v *view, a args) (any, error) {
	p, err := a.pool(v.Map)
	if err != nil {
		return nil, err
	}
	return &status.PoolCopy{Source: v.st.setFor(copyKey(p.ID), backupTarget)}, nil
}

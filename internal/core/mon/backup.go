package mon

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"zeph/internal/text/textfile"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Backup format versions. Both have the same fields, but older releases reject format 2.
const (
	backupFormat         = 1
	backupFormatFeatures = 2 // used if the state requires features that older releases may not support
)

// monBackup returns the monitors' replicated state, including the keys of all clients.
func monBackup(v *view, a args) (any, error) {
	st := v.st
	b, err := Machine().Encode(st)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(b)
	format := backupFormat
	if st.Requires() != 0 {
		format = backupFormatFeatures
	}
	return &status.MonBackup{Format: format, FSID: st.m.FSID().String(), Epoch: st.Epoch(), TimeMS: v.Now.Wall, SHA256: sum[:], State: b}, nil
}

// noteBackup records a backup in the audit log.
func noteBackup(l *leader, a args, _ any) {
	st := l.c.st
	l.audit.note(st.auditLine(a.from, fmt.Sprintf("mon backup: the state of epoch %d was read, including all keys", st.Epoch())))
}

// ReadBackup returns the state stored in a backup. It fails if the backup is corrupt or belongs to another cluster.
func ReadBackup(text []byte, fsid osdmap.UUID) (*State, error) {
	var b status.MonBackup
	if err := json.Unmarshal(textfile.Decode(text), &b); err != nil || b.Format == 0 {
		return nil, fmt.Errorf("not a backup from zeph mon backup, or the file is truncated")
	}
	if b.Format != backupFormat && b.Format != backupFormatFeatures {
		return nil, fmt.Errorf("the backup has format %d, but this release supports formats up to %d: use the release that wrote it, or a newer one", b.Format, backupFormatFeatures)
	}
	if sum := sha256.Sum256(b.State); !bytes.Equal(sum[:], b.SHA256) {
		return nil, fmt.Errorf("the backup is corrupt: its checksum does not match; use another one")
	}
	s, err := Machine().Decode(b.State)
	if err != nil {
		return nil, err
	}
	st := s.(*State)
	if st.m == nil || st.m.FSID() != fsid {
		return nil, fmt.Errorf("the backup belongs to cluster %s, but the cluster file is for %v", b.FSID, fsid)
	}
	if unknown := st.Requires() &^ osdmap.SupportedFeatures(); unknown != 0 {
		return nil, fmt.Errorf("the backup requires a feature of a later release (%v): restore it with that release", unknown)
	}
	return st, nil
}

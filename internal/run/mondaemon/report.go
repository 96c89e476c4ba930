package mondaemon

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/run/consensus"
	"zeph/pkg/osdmap"
)

// report describes what a recovery found and did. In a dry run, Recovered and the fields after it are empty.
type report struct {
	Mon  string `json:"mon"`
	FSID string `json:"fsid"`

	// The OSDs given on the command line, and what was found on each.
	OSDs    []mon.Found    `json:"osds,omitempty"`
	Missing []osdmap.OSDID `json:"missing_osds,omitempty"` // OSDs in the map that were not read
	Found   osdmap.Epoch   `json:"found_epoch,omitempty"`  // epoch of the newest map that was found
	Pools   []string       `json:"pools,omitempty"`        // pools in that map
	// number of settings found on the OSDs; nil if their release does not store settings
	Settings *int `json:"settings_found,omitempty"`

	Backup osdmap.Epoch `json:"backup_epoch,omitempty"` // epoch of the newest map in the backup; 0 without a backup
	// KeysLost is set if the cluster has keys, and neither a backup nor the monitor's directory supplies them.
	KeysLost bool `json:"keys_lost,omitempty"`
	// Keys describes the keys in the backup or, except in a dry run, in the monitor's directory.
	Keys *mon.RecoveredKeys `json:"keys,omitempty"`

	Recovered bool         `json:"recovered"`
	Epoch     osdmap.Epoch `json:"epoch,omitempty"` // first epoch of the recovered monitor
	// Without lists the monitors that the recovery removed. They must never restart from their old data directories.
	Without []string `json:"without,omitempty"`

	osds bool
	log  *consensus.Recovery
}

// rebuilt adds the information read from OSDs to the report.
func (r *report) rebuilt(o *mon.Rebuilt) {
	r.osds, r.OSDs, r.Missing, r.Found = true, o.Found, o.Missing, o.Epoch
	for p := range o.Map().Pools() {
		r.Pools = append(r.Pools, p.Name)
	}
	if o.Settings >= 0 {
		r.Settings = &o.Settings
	}
}

// recovered adds the recovered state to the report.
func (r *report) recovered(s *mon.State, without []string) {
	r.Recovered, r.Epoch, r.Without = true, s.Epoch(), without
}

func (r *report) write(out io.Writer, form string) error {
	if form == "json" {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(r)
	}
	var b strings.Builder
	if r.Backup > 0 {
		fmt.Fprintf(&b, "backup: maps up to epoch %d\n", r.Backup)
	}
	if r.osds {
		r.writeOSDs(&b)
	}
	if r.KeysLost {
		b.WriteString("keys: lost, except those in the monitors' keyring. Delete the file keyring from each OSD's directory, and restart " +
			"the OSD with the client.bootstrap-osd keyring; then give the clients new keys. " +
			"A recent --backup would keep all keys\n")
	}
	if r.Keys != nil {
		r.writeKeys(&b)
	}
	if r.log != nil {
		_ = r.log.Report(&b) // writing to a strings.Builder cannot fail
		fmt.Fprintf(&b, "the osdmap continues at epoch %d\n", r.Epoch)
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func (r *report) writeKeys(b *strings.Builder) {
	source := "from the monitor's directory, and the newest is from"
	if r.Backup > 0 {
		source = "from the backup, as of"
	}
	fmt.Fprintf(b, "keys: %s %s. Any later change is lost, so removed or rotated keys work again: check zeph auth ls\n",
		source, time.UnixMilli(int64(r.Keys.Time)).UTC().Format("2006-01-02 15:04:05 UTC"))
	if !r.osds {
		b.WriteString("  The monitor rejects OSDs that were added or got a new disk since then; " +
			"zeph health detail names them\n")
	}
	if len(r.Keys.Unknown) == 0 {
		return
	}
	fmt.Fprintf(b, "unknown keys: %s. They keep their data, but the monitor rejects them. Once it runs:\n",
		osdNames(r.Keys.Unknown))
	for _, id := range r.Keys.Outdated {
		fmt.Fprintf(b, "  zeph auth rm %v --yes\n", id)
	}
	b.WriteString("  Delete the file keyring from the directory of each of these OSDs, and restart the OSD with the " +
		"client.bootstrap-osd keyring\n")
}

// osdNames lists OSDs without abbreviating, because the operator has to act on each one.
func osdNames(ids []osdmap.OSDID) string {
	var all []string
	for _, id := range ids {
		all = append(all, id.String())
	}
	return strings.Join(all, ", ")
}

func (r *report) writeOSDs(b *strings.Builder) {
	for _, f := range r.OSDs {
		switch {
		case f.Epoch == 0:
			fmt.Fprintf(b, "%s: not used: %s\n", f.Source, f.Problem)
		case f.Problem != "":
			fmt.Fprintf(b, "%s: %v, maps up to epoch %d: %s\n", f.Source, f.OSD, f.Epoch, f.Problem)
		default:
			fmt.Fprintf(b, "%s: %v, maps up to epoch %d\n", f.Source, f.OSD, f.Epoch)
		}
	}
	fmt.Fprintf(b, "newest map: epoch %d, with pools %s\n", r.Found, strings.Join(r.Pools, ", "))
	if r.Settings == nil {
		b.WriteString("settings: not stored by these OSDs, whose release is too old; all settings revert to their defaults unless the monitor's directory has them\n")
	} else {
		fmt.Fprintf(b, "settings: %d\n", *r.Settings)
	}
	if len(r.Missing) > 0 {
		fmt.Fprintf(b, "not read: %s. If one of them has newer maps, it cannot rejoin with its data: add it to the command if you can\n", osdNames(r.Missing))
	}
}

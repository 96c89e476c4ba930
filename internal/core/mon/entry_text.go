package mon

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// describedParts is how many parts of an entry or of a map change Describe lists before it counts the rest.
const describedParts = 6

// Describe says what an entry does, such as "epoch 12: osd.3 down". Anyone who may read the cluster's state sees the
// text, so it is built only from the fields that are named in this file. Keys, the values of settings, the cluster log
// and stored replies appear only as their kind, and a new field does not appear until it is added here.
func (machine) Describe(command []byte) string {
	var e entry
	if decMode.Unmarshal(command, &e) != nil {
		return "unreadable command"
	}
	var parts []string
	if e.Create != nil {
		parts = append(parts, "cluster created")
	}
	if len(e.Change) > 0 {
		parts = append(parts, describeChange(e.Change))
	}
	if e.Trim != 0 {
		parts = append(parts, fmt.Sprintf("maps before epoch %d trimmed", e.Trim))
	}
	for _, m := range e.Mons {
		verb := "recorded"
		if m.Remove {
			verb = "removed"
		}
		parts = append(parts, fmt.Sprintf("mon.%s %s", m.Mon.Name, verb))
	}
	if len(e.Config) > 0 {
		parts = append(parts, "settings")
	}
	if e.Auth != nil {
		parts = append(parts, "auth data")
	}
	if len(parts) > 0 {
		return firstParts(parts, "; ")
	}
	// Nearly every entry has log lines and replies, so they are named only if it has nothing else.
	switch {
	case len(e.Lines)+len(e.Records) > 0:
		return "cluster log"
	case len(e.Answers) > 0:
		return "reply to a command"
	}
	return "command"
}

func firstParts(parts []string, separator string) string {
	if more := len(parts) - describedParts; more > 1 {
		parts = append(parts[:describedParts], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, separator)
}

func describeChange(encoded []byte) string {
	c, err := osdmap.DecodeChange(encoded)
	if err != nil {
		return "unreadable map change"
	}
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(c.OSDs)) {
		o := c.OSDs[id]
		parts = append(parts, fmt.Sprintf("%v %s", id, describeOSDChange(&o)))
	}
	for _, p := range c.Pools {
		parts = append(parts, fmt.Sprintf("pool %s created or changed", p.Name))
	}
	for _, id := range c.RemovedPools {
		parts = append(parts, fmt.Sprintf("pool %d removed", id))
	}
	for _, p := range []entryPart{
		{c.SetFlags != 0, fmt.Sprintf("%v set", c.SetFlags)},
		{c.ClearFlags != 0, fmt.Sprintf("%v unset", c.ClearFlags)},
		{c.Crush != nil, "new CRUSH map"},
		{c.Ratios != nil, "new full ratios"},
		{c.Require != 0, "features required"},
		counted(len(c.PGTemp)+len(c.PrimaryTemp), "pg_temp change"),
		counted(len(c.Upmap)+len(c.UpmapItems)+len(c.UpmapPrimary), "upmap change"),
		counted(len(c.NewSnaps), "new snapshot"),
		counted(len(c.RemovedSnaps), "removed snapshot"),
	} {
		if p.present {
			parts = append(parts, p.text)
		}
	}
	if len(parts) == 0 {
		return fmt.Sprintf("epoch %d", c.Epoch())
	}
	return fmt.Sprintf("epoch %d: %s", c.Epoch(), firstParts(parts, ", "))
}

// entryPart is something that a map change may contain.
type entryPart struct {
	present bool
	text    string
}

func counted(n int, what string) entryPart { return entryPart{n > 0, units.CountText(n, what)} }

func describeOSDChange(o *osdmap.OSDChange) string {
	weighs := func(w crush.Weight) bool { return o.Weight != nil && *o.Weight == w }
	var words []string
	for _, p := range []entryPart{
		{o.Create, "created"},
		{o.Up != nil, "up"},
		{o.Down || o.Goodbye, "down"},
		{weighs(crush.One), "in"},
		{weighs(0) || o.AutoOut, "out"},
		{o.Weight != nil && !weighs(0) && !weighs(crush.One), "reweighted"},
		{o.PrimaryAffinity != nil, "primary affinity set"},
		{o.UpThru != 0, fmt.Sprintf("up_thru %d", o.UpThru)},
		{o.Lost, "lost"},
		{o.Destroy, "destroyed"},
		{o.Remove, "removed"},
	} {
		if p.present {
			words = append(words, p.text)
		}
	}
	switch last := len(words) - 1; last {
	case -1:
		return "changed"
	case 0:
		return words[0]
	default:
		return strings.Join(words[:last], ", ") + " and " + words[last]
	}
}

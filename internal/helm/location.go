package helm

import (
	"context"
	"encoding/base64"
	"log/slog"
	"maps"
	"regexp"

	"zeph/internal/cli/app"
	"zeph/pkg/crush"
)

// location is an OSD's place in the CRUSH map. The zone may be empty.
type location struct{ host, zone string }

// String returns the location in the syntax of --crush-location.
func (l location) String() string { return "host=" + l.host + " " + l.aboveHost() }

func (l location) aboveHost() string {
	if l.zone == "" {
		return "root=default"
	}
	return "zone=" + l.zone + " root=default"
}

// locate returns the bucket names for a Kubernetes node and its zone, which may be empty. Any Kubernetes name is valid
// in CRUSH, but all CRUSH items share one namespace. A name that is already taken or looks like an OSD id is therefore
// prefixed with its bucket type, as in zone_1.
func locate(m *crush.Map, node, zone string) location {
	l := location{host: bucketName(m, "host", node)}
	if zone != "" {
		if l.zone = bucketName(m, "zone", zone); l.zone == l.host {
			l.zone = "zone_" + zone
		}
	}
	return l
}

// osdName matches the names that commands would parse as an OSD id.
var osdName = regexp.MustCompile(`^(osd\.|-)?[0-9]+$`)

func bucketName(m *crush.Map, kind, name string) string {
	prefixed := kind + "_" + name
	_, hasPrefixed := m.ItemNamed(prefixed)
	id, taken := m.ItemNamed(name)
	takenByOtherKind := taken && kindOf(m, id) != kind
	if hasPrefixed || osdName.MatchString(name) || takenByOtherKind {
		return prefixed
	}
	return name
}

// kindOf returns the type name of a bucket, or "" for a device.
func kindOf(m *crush.Map, id crush.ItemID) string {
	if b, ok := m.Bucket(id); ok {
		return m.TypeName(b.Type)
	}
	return ""
}

// above returns the name of the bucket of the given type that contains an item, or "" if there is none.
func above(m *crush.Map, item crush.ItemID, kind string) string {
	parents := m.Parents()
	for next := parents[item]; len(next) > 0; next = next[1:] {
		if b, _ := m.Bucket(next[0]); !b.IsShadow() && m.TypeName(b.Type) == kind {
			return b.Name
		}
		next = append(next[:len(next):len(next)], parents[next[0]]...)
	}
	return ""
}

// renameHost returns a map in which the host of an OSD has a new name, or nil if that is unnecessary or would affect
// other OSDs. Placement depends on bucket ids, so renaming lets an OSD follow its volume to another node without moving
// any data. alone means that a node runs at most one OSD. In that case, if another host bucket already has the new
// name, its OSD must have left the node. The two buckets then swap names, and the other OSD renames its bucket when it
// next starts.
func renameHost(m *crush.Map, osd crush.ItemID, name string, alone bool) *crush.Map {
	old := above(m, osd, "host")
	host, ok := m.ItemNamed(old)
	other, taken := m.ItemNamed(name)
	if !ok || old == name || len(m.DevicesBelow(host)) > 1 || (taken && !alone) {
		return nil
	}
	next := m.Clone()
	for i, b := range next.Buckets {
		if b.ID == host {
			next.Buckets[i].Name = name
		} else if taken && b.ID == other {
			next.Buckets[i].Name = old
		}
	}
	return next.RebuildShadows()
}

// relocate sends a command that makes the CRUSH map follow a pod. Recovered monitors postpone other changes until the
// OSDs have started, which this pod's OSD cannot do before the command succeeds. Every start of the pod repeats the
// change, so it does no harm if a second recovery undoes it (protocol 14.22).
func relocate(ctx context.Context, c app.Commander, log *slog.Logger, name string, args app.Arguments) error {
	return change(ctx, c, log, name, maps.Clone(args).With("provisional", "true"))
}

// setCrush replaces the CRUSH map with next. It fails if the current map differs from base.
func setCrush(ctx context.Context, c app.Commander, log *slog.Logger, base, next *crush.Map) error {
	encoded, err := next.MarshalBinary()
	if err != nil {
		return err
	}
	args := app.Arguments{"map": base64.StdEncoding.EncodeToString(encoded), "base": base.Fingerprint()}
	return relocate(ctx, c, log, "crush set", args)
}

// pruneAbove removes the host and the zone that contained an item in m, if they are now empty. The monitors refuse to
// remove a bucket that is in use, and an empty one is harmless, so errors are ignored.
func pruneAbove(ctx context.Context, c app.Commander, log *slog.Logger, m *crush.Map, item crush.ItemID) {
	for _, kind := range []string{"host", "zone"} {
		if name := above(m, item, kind); name != "" {
			_ = relocate(ctx, c, log, "crush rm", app.Arguments{"name": name})
		}
	}
}

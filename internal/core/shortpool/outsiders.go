package shortpool

import (
	"fmt"
	"slices"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Outsider is a host, or another item, that is below the root of a pool's rule but in none of the failure domains that
// the rule chooses, such as a host without a rack. Whenever CRUSH draws it, a PG loses a replica, however many tries
// CRUSH has.
type Outsider struct {
	Name   string
	Domain string // the type of bucket that it is missing
	Parent string // the bucket that it is in, as TYPE=NAME
	OSDs   []osdmap.OSDID
}

// Outsiders returns the items with weight that a pool's rule cannot use, because they are missing a failure domain.
func Outsiders(m *osdmap.Map, pool *osdmap.Pool) []Outsider {
	rule, ok := m.Crush().Rule(pool.Rule)
	if !ok {
		return nil
	}
	var all []Outsider
	var from []*crush.Bucket // where the next choice starts
	for _, step := range rule.Steps {
		if step.Op == crush.OpTake {
			from = nil
			if root, ok := m.Crush().Bucket(crush.ItemID(step.Arg1)); ok {
				from = append(from, root)
			}
		} else if step.Op.IsChoose() && step.Arg2 != 0 {
			s := outsiderSearch{m: m.Crush(), kind: crush.TypeID(step.Arg2), outsiders: all}
			for _, b := range from {
				s.descend(b)
			}
			all, from = s.outsiders, s.domains
		}
	}
	return all
}

// outsiderSearch sorts what is below some buckets into the failure domains of one type, and outsiders.
type outsiderSearch struct {
	m         *crush.Map
	kind      crush.TypeID
	domains   []*crush.Bucket
	outsiders []Outsider
}

func (s *outsiderSearch) descend(parent *crush.Bucket) {
	for _, item := range parent.Items {
		switch b, isBucket := s.m.Bucket(item.ID); {
		case item.Weight == 0:
		case isBucket && b.Type == s.kind:
			s.domains = append(s.domains, b)
		case isBucket && b.Type > s.kind: // such as a room, which may have racks
			s.descend(b)
		default:
			s.add(parent, item.ID)
		}
	}
}

func (s *outsiderSearch) add(parent *crush.Bucket, id crush.ItemID) {
	o := Outsider{
		Name:   s.nameOf(id),
		Domain: s.m.TypeName(s.kind),
		Parent: s.m.TypeName(parent.Type) + "=" + s.nameOf(parent.ID),
	}
	for _, device := range s.m.DevicesBelow(id) {
		o.OSDs = append(o.OSDs, osdmap.OSDID(device))
	}
	if !slices.ContainsFunc(s.outsiders, func(known Outsider) bool { return known.Name == o.Name }) {
		s.outsiders = append(s.outsiders, o)
	}
}

// nameOf returns the name that commands know an item by, which for a device class's shadow is the original's.
func (s *outsiderSearch) nameOf(id crush.ItemID) string {
	if b, ok := s.m.Bucket(id); ok && b.IsShadow() {
		id = b.ShadowOf
	}
	return s.m.ItemName(id)
}

// String returns a text such as "h4 is in no rack".
func (o Outsider) String() string { return fmt.Sprintf("%s is in no %s", o.Name, o.Domain) }

// Command returns the command that puts the item into a failure domain. Only the operator knows which, so its name is a
// placeholder.
func (o Outsider) Command() string {
	return fmt.Sprintf("zeph crush move %s %s=NAME %s", shell.Quote(o.Name), o.Domain, shell.Quote(o.Parent))
}

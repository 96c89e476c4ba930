package mon

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon/query"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var crushCommands = map[string]command{
	"crush dump":   {query: func(v *view, _ args) (any, error) { return json.RawMessage(v.Map.Crush().Dump()), nil }, isPolled: true},
	"crush add":    {args: "name weight location class", change: crushAdd},
	"crush move":   {args: "name location provisional", change: crushMove},
	"crush weight": {args: "name weight", change: crushReweight},
	"crush rm":     {args: "name provisional", change: crushRemove},
	"crush set":    {args: "map base provisional", change: crushSet},
	"crush tries":  {args: "tries", change: crushTries},

	"crush set-device-class": {args: "class ids", change: crushSetClass},
	"crush rm-device-class":  {args: "ids", change: crushRemoveClass},

	"crush rule ls":                {query: func(v *view, _ args) (any, error) { return query.Rules(v.Map), nil }, isPolled: true},
	"crush rule create-replicated": {args: "name root type class", change: ruleCreate},
	"crush rule create-erasure":    {args: "name profile", change: erasureRuleCreate},
	"crush rule rm":                {args: "name", change: ruleRemove},
}

func (a args) location() (crush.Location, error) {
	text, err := a.required("location")
	if err != nil {
		return nil, err
	}
	return parseLocation(splitList(text))
}

// item returns the device or bucket specified by the "name" argument.
func (a args) item(m *crush.Map) (crush.ItemID, error) {
	name, err := a.required("name")
	if err != nil {
		return 0, err
	}
	id, ok := m.ItemNamed(name)
	if !ok {
		return 0, notFound("%q: the CRUSH map has no such OSD or bucket", name)
	}
	return id, nil
}

// setCrush sets the draft's CRUSH map. It fails if the new map breaks a rule that is in use by a pool.
func (d *draft) setCrush(m *crush.Map) error {
	return d.edit(func(c *osdmap.Change) { c.Crush = m })
}

// crushAdd adds an OSD to the CRUSH map, or moves it. It can also move a bucket, whose weight is derived from its
// items.
func crushAdd(v *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	at, err := a.location()
	if err != nil {
		return outcome{}, err
	}
	m := d.m.Crush()
	id, isOSD := osdNamed(name)
	if !isOSD {
		if a.text("class") != "" {
			return outcome{}, fmt.Errorf("%q is not an OSD, and only OSDs have a class", name)
		}
		o, err := crushMove(v, d, a)
		if a.text("weight") != "" {
			o.warning = "; its weight is unchanged, because the weight of a bucket is the sum of its items"
		}
		return o, err
	}
	if !d.m.Exists(id) {
		return outcome{}, notFound("%v does not exist; create it with zeph osd new", id)
	}
	w, err := a.weight("weight")
	if err != nil {
		return outcome{}, err
	}
	if v.Tree.Of(m).Contains(id) {
		if m, err = m.Move(crush.ItemID(id), at); err == nil {
			m, err = m.Reweight(crush.ItemID(id), w)
		}
		if class := a.text("class"); err == nil && class != "" {
			m, err = withClass(d.m, m, []osdmap.OSDID{id}, class)
		}
	} else {
		m, err = m.AddDevice(crush.Device{ID: crush.ItemID(id), Name: id.String(), Class: a.text("class")}, w, at)
	}
	if err != nil {
		return outcome{}, err
	}
	text := fmt.Sprintf("%v is at %s with weight %v", id, a.text("location"), w)
	if class := a.text("class"); class != "" {
		text += " and class " + class
	}
	return outcome{text: text}, d.setCrush(m)
}

// osdNumbered parses an OSD's id, written as 3 or osd.3.
func osdNumbered(word string) (osdmap.OSDID, bool) {
	return osdNamed("osd." + strings.TrimPrefix(word, "osd."))
}

func osdNamed(name string) (osdmap.OSDID, bool) {
	digits, ok := strings.CutPrefix(name, "osd.")
	if !ok {
		return 0, false
	}
	n := 0
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' || n > osdmap.MaxOSDs {
			return 0, false
		}
		n = 10*n + int(c-'0')
	}
	return osdmap.OSDID(n), digits != "" && n < osdmap.MaxOSDs
}

func crushMove(_ *view, d *draft, a args) (outcome, error) {
	id, err := a.item(d.m.Crush())
	if err != nil {
		return outcome{}, err
	}
	at, err := a.location()
	if err != nil {
		return outcome{}, err
	}
	next, err := d.m.Crush().Move(id, at)
	if err != nil {
		return outcome{}, err
	}
	return outcome{text: a.text("name") + " is at " + a.text("location")}, d.setCrush(next)
}

// crushReweight sets the weight of an OSD, or of each OSD below a bucket.
func crushReweight(_ *view, d *draft, a args) (outcome, error) {
	m := d.m.Crush()
	item, err := a.item(m)
	if err != nil {
		if item, _ = m.Select(a.text("name")); !item.IsBucket() {
			return outcome{}, err
		}
	}
	w, err := a.weight("weight")
	if err != nil {
		return outcome{}, err
	}
	subject, devices := a.text("name"), m.DevicesBelow(item)
	if len(devices) == 0 {
		return outcome{}, fmt.Errorf("%s contains no OSDs", subject)
	}
	if item.IsBucket() {
		subject = "each OSD in " + subject
	}
	for _, id := range devices {
		if was, ok := softstate.CrushWeight(m, osdmap.OSDID(id)); ok && was == w {
			continue
		}
		if m, err = m.Reweight(id, w); err != nil {
			return outcome{}, err
		}
	}
	if m == d.m.Crush() {
		return outcome{text: fmt.Sprintf("%s already has weight %v", subject, w), unchanged: true}, nil
	}
	return outcome{text: fmt.Sprintf("%s has weight %v", subject, w)}, d.setCrush(m)
}

func crushRemove(_ *view, d *draft, a args) (outcome, error) {
	id, err := a.item(d.m.Crush())
	if err != nil {
		return outcome{}, err
	}
	if osd := osdmap.OSDID(id); id.IsDevice() && d.m.IsUp(osd) && d.m.IsIn(osd) {
		return outcome{}, fmt.Errorf("%v is up and in: drain it first (zeph osd drain %d)", osd, int32(osd))
	}
	next, err := d.m.Crush().Remove(id)
	if err != nil {
		return outcome{}, err
	}
	if id.IsBucket() {
		d.setNoOut(a.text("name"), false)
	}
	return outcome{text: a.text("name") + " was removed from the CRUSH map"}, d.setCrush(next)
}

func ruleCreate(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.newRuleName(d.m.Crush())
	if err != nil {
		return outcome{}, err
	}
	root, kind := cmp.Or(a.text("root"), rootName), cmp.Or(a.text("type"), "host")
	m, top, typ, err := ruleScope(d.m.Crush(), root, kind, a.text("class"))
	if err != nil {
		return outcome{}, err
	}
	text := fmt.Sprintf("rule %s puts each replica on a different %s below %s", name, kind, root)
	return outcome{text: text}, d.addRule(m, replicatedRule(0, name, top, typ))
}

// newRuleName returns the "name" argument. It fails if a rule with that name already exists.
func (a args) newRuleName(m *crush.Map) (string, error) {
	name, err := a.required("name")
	if r, ok := m.RuleNamed(name); ok && err == nil {
		return "", wire.Exists.Errorf("rule %q already exists, with id %d", name, r.ID)
	}
	return name, err
}

// ruleScope looks up a new rule's root bucket and failure domain. If a device class is given, the root is the shadow
// bucket for that class, and the returned map is a version of m that includes the shadow buckets.
func ruleScope(m *crush.Map, root, kind, class string) (*crush.Map, crush.ItemID, crush.TypeID, error) {
	top, ok := m.ItemNamed(root)
	if !ok || !top.IsBucket() {
		return nil, 0, 0, notFound("root %q: the CRUSH map has no such bucket", root)
	}
	typ, ok := m.TypeNamed(kind)
	if !ok {
		return nil, 0, 0, notFound("type %q: the CRUSH map has no such bucket type", kind)
	}
	if class != "" {
		m = m.RebuildShadows()
		if top, ok = m.ItemNamed(root + "~" + class); !ok {
			return nil, 0, 0, notFound("class %q: no OSD below %s has it", class, root)
		}
	}
	return m, top, typ, nil
}

// addRule sets the draft's CRUSH map to m with one more rule, which gets the lowest free id.
func (d *draft) addRule(m *crush.Map, r crush.Rule) error {
	at := 0
	for at < len(m.Rules) && m.Rules[at].ID == crush.RuleID(at) {
		at++
	}
	if at > crush.MaxRuleID {
		return errors.New("the CRUSH map already has the maximum number of rules")
	}
	r.ID = crush.RuleID(at)
	m = m.Clone()
	m.Rules = slices.Insert(slices.Clip(m.Rules), at, r)
	return d.setCrush(m)
}

func ruleRemove(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.required("name")
	if err != nil {
		return outcome{}, err
	}
	r, ok := d.m.Crush().RuleNamed(name)
	if !ok {
		return outcome{}, notFound("rule %q does not exist", name)
	}
	if pool := poolWithRule(d.m, r.ID); pool != "" {
		return outcome{}, fmt.Errorf("rule %s is in use by pool %s: choose another rule for it first (zeph pool set %s rule RULE)", name, pool, shell.Quote(pool))
	}
	return outcome{text: "rule " + name + " was removed"}, d.removeRule(r.ID)
}

// poolWithRule returns the name of the first pool that uses a rule, or "".
func poolWithRule(m *osdmap.Map, id crush.RuleID) string {
	for p := range m.Pools() {
		if p.Rule == id {
			return p.Name
		}
	}
	return ""
}

func (d *draft) removeRule(id crush.RuleID) error {
	m := d.m.Crush().Clone()
	m.Rules = slices.DeleteFunc(slices.Clone(m.Rules), func(r crush.Rule) bool { return r.ID == id })
	return d.setCrush(m.RebuildShadows())
}

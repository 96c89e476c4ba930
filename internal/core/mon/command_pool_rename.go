package mon

import (
	"fmt"
	"strings"

	"zeph/internal/text/shell"
	"zeph/pkg/wire"
)

// poolRename renames a pool. Running clients are unaffected because they address the pool by id. Caps refer to pools by
// name, however, so a rename that would lock out an entity requires confirmation.
func poolRename(_ *view, d *draft, a args) (outcome, error) {
	p, err := a.pool(d.m)
	if err != nil {
		return outcome{}, err
	}
	to, err := a.required("to")
	if err != nil {
		return outcome{}, err
	}
	if err := checkPoolName(to); err != nil {
		return outcome{}, err
	}
	if other, ok := d.m.PoolNamed(to); ok && other.ID != p.ID {
		return outcome{}, wire.Exists.Errorf("pool %s already exists, with id %d", to, other.ID)
	} else if ok {
		return outcome{text: fmt.Sprintf("pool %s already has this name", to), unchanged: true}, nil
	}
	lose, gain := d.st.entitiesFor(p.Name, to), d.st.entitiesFor(to, p.Name)
	if len(lose) > 0 && !a.isTrue("yes") {
		e := d.st.auth.entity(lose[0])
		return outcome{}, fmt.Errorf("pool %s: %s would be locked out, because caps name the pool; first permit both names: zeph auth caps %s mon %s osd %s; to rename it anyway, add --yes",
			p.Name, strings.Join(lose, ", "), shell.Quote(e.Name), shell.Quote(e.Mon),
			shell.Quote(fmt.Sprint(e.osd.WithPool(p.Name, to))))
	}
	o := outcome{text: fmt.Sprintf("pool %s (id %d) is now called %s", p.Name, p.ID, to)}
	if len(lose) > 0 {
		o.warning += fmt.Sprintf("; %s can no longer use it, because caps name pool %s: change them with zeph auth caps", strings.Join(lose, ", "), p.Name)
	}
	if len(gain) > 0 {
		o.warning += fmt.Sprintf("; %s may use it from now on, because caps name a pool %s", strings.Join(gain, ", "), to)
	}
	d.retireName(&p)
	p.Name = to
	return o, d.editPool(p)
}

// entitiesFor returns the entities whose caps would grant less access if a pool were renamed. name is the pool's
// current name, and other is its new name.
func (s *State) entitiesFor(name, other string) []string {
	if s.auth == nil {
		return nil
	}
	var names []string
	for i := range s.auth.Entities {
		if e := &s.auth.Entities[i]; e.osd.PrefersPool(name, other) {
			names = append(names, e.Name)
		}
	}
	return names
}

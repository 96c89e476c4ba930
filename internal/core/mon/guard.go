package mon

import (
	"zeph/internal/core/guard"
	"zeph/pkg/status"
)

// guard runs guard.Check on what one command has added to the draft. Both states include the draft's earlier commands,
// so two operators cannot together do what neither may do alone.
func (d *draft) guard(before *draft) (warning string, err error) {
	was, is := guard.State{Map: before.m}, guard.State{Map: d.m}
	if d.auth != before.auth {
		was.Entities, is.Entities = before.entities(), d.entities()
	}
	return guard.Check(was, is)
}

// entities describes the auth database as it will be once the draft is applied.
func (d *draft) entities() (all []status.AuthEntity) {
	db := d.st.auth
	if d.auth != nil {
		db = db.edited(d.auth, d.st.version+1, d.time)
	}
	for i := range db.Entities {
		all = append(all, db.Entities[i].describe(nil))
	}
	return all
}

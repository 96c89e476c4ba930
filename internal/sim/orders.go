package sim

import (
	"slices"
	"strings"

	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// orders is the simulator's own record of the removals that its clients have asked for. Its maps are never iterated.
type orders struct {
	open     map[orderName]int // commands that have not succeeded yet, and so may still be executed
	released map[string]int    // by OSD, the commands that give up its store, so that another one may take its id
}

// orderName is what a command removes: a pool, or one of its snapshots.
type orderName struct{ pool, snap string }

// note records a command that a client is about to send. It returns a callback for the reply, which wraps then.
func (o *orders) note(cmd *objecter.MonCommand, then func(objecter.Done)) func(objecter.Done) {
	arg := func(name string) string {
		if i := slices.IndexFunc(cmd.Args, func(a wire.Setting) bool { return a.Name == name }); i >= 0 {
			return cmd.Args[i].Value
		}
		return ""
	}
	switch cmd.Name {
	case "osd lost", "osd destroy", "osd purge", "osd replace":
		for _, id := range strings.FieldsFunc(arg("id")+","+arg("ids"), func(r rune) bool { return r < '0' || r > '9' }) {
			o.released["osd."+id]++
		}
	case "pool rm", "snap rm":
		name := orderName{arg("name"), arg("snap")}
		o.open[name]++
		return func(d objecter.Done) {
			if d.Err == nil {
				o.open[name]--
			}
			then(d)
		}
	}
	return then
}

// thing identifies a pool or a snapshot by more than its name and id, both of which may be used again.
type thing struct {
	pool    osdmap.PoolID
	created osdmap.Epoch // when the pool was created
	snap    osdmap.Epoch // 0 for the pool itself
}

func thingOf(p *osdmap.Pool, snap osdmap.Epoch) thing { return thing{p.ID, p.Created, snap} }

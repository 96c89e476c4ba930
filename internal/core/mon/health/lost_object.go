package health

import (
	"regexp"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The names under which a gateway stores S3 data, index shards and its own state; see docs/reference/s3-format.md.
var (
	s3DataName  = regexp.MustCompile(`^[0-9a-v]{10}-[0-9a-f]+\.`)
	s3IndexName = regexp.MustCompile(`^index\.\d+of\d+$`)
	s3StateName = regexp.MustCompile(`^(buckets|keys|kms|runs)$`)
)

// longestWholeKey is the length in bytes up to which the S3 key in a data object's name cannot have been truncated.
const longestWholeKey = 96

// userObject is an unreadable object, under the name by which its user knows it.
type userObject struct {
	pool, namespace, name string
	isChunk               bool // only one of its chunks is unreadable
}

func userObjectOf(pool *osdmap.Pool, u *wire.UnreadableObjects) userObject {
	if piece, ok := wire.PieceOf(u.Namespace, u.Object); ok {
		return userObject{pool.Name, piece.Namespace, piece.Object, true}
	}
	return userObject{pool.Name, u.Namespace, u.Object, false}
}

// arguments returns the words that name the object in a command.
func (o userObject) arguments() string {
	text := shell.Quote(o.pool + "/" + literal(o.name))
	if o.namespace != "" {
		text += " -n " + shell.Quote(literal(o.namespace))
	}
	return text
}

// literal protects a name that commands would take for the quoted form of another; see client.UnquoteName.
func literal(name string) string {
	if !strings.HasPrefix(name, "$'") {
		return name
	}
	return "$'" + strings.NewReplacer(`\`, `\134`, `'`, `\'`).Replace(name) + "'"
}

// s3Key returns the start of the S3 key whose data the object holds, or "".
func (o userObject) s3Key() string {
	if id := s3DataName.FindString(o.name); id != "" && o.namespace != "" {
		return o.name[len(id):]
	}
	return ""
}

func (o userObject) s3URL() string {
	if key := o.s3Key(); len(key) > longestWholeKey {
		return shell.Quote("s3://"+o.namespace+"/"+key) + "…"
	}
	return shell.Quote("s3://" + o.namespace + "/" + o.s3Key())
}

func (o userObject) String() string {
	text := o.arguments()
	if o.isChunk {
		text = "a chunk of " + text
	}
	if o.s3Key() != "" {
		text += " (the data of " + o.s3URL() + ")"
	}
	return text
}

// advice returns the ways to get rid of an object that is corrupt everywhere.
func (o userObject) advice() (next []advice) {
	if o.isChunk { // the chunk may be from an earlier put, and the object intact
		next = append(next, say("if %s has since been replaced or removed, only drop its old chunks", o.arguments()).
			run("zeph gc %s", shell.Quote(o.pool)))
	}
	restore := say("restore the buckets from a backup").
		run("zeph backup restore DIR --pool %s --as NAME", shell.Quote(o.pool))
	switch key := o.s3Key(); {
	case key != "":
		if len(key) > longestWholeKey {
			next = append(next, say("show the whole S3 key").run("zeph xattr get %s s3.key", o.arguments()))
		}
		return append(next, say("with an S3 client, upload %s again or delete it; if the bucket has versions, delete the "+
			"unreadable one", o.s3URL()),
			say("the gateway then removes the old data within minutes; to do that at once").
				run("zeph rm %s", o.arguments()))
	case o.namespace != "" && s3IndexName.MatchString(o.name):
		return append(next, restore.within("the index of the bucket "+shell.Quote(o.namespace)+" is corrupt, so ", ""))
	case o.namespace == "" && s3StateName.MatchString(o.name):
		next = append(next, restore.within("if an S3 gateway uses the pool, leave "+o.arguments()+" alone, and ", ""))
	}
	next = append(next, say("if you have a copy, write it again").run("zeph put %s FILE", o.arguments()))
	if !o.isChunk {
		next = append(next,
			say("if that copy is larger than 4 MiB").
				run("zeph put %[1]s /dev/null && zeph put %[1]s FILE", o.arguments()),
			say("if a put does not help, its omap is corrupt: save what you can still read, and then remove it"))
	}
	return append(next, say("or remove it").run("zeph rm %s", o.arguments()))
}

// maxAdvisedObjects limits the objects that one check gives commands for. The others follow as these are resolved.
const maxAdvisedObjects = 5

// adviseOnLost returns the advice for the first corrupt object of each selected PG, unless an OSD that is down may
// have it.
func adviseOnLost(v *softstate.View, pgs []pgWithState, mayName func(pool string) bool, selects func(*softstate.PG) bool) []advice {
	var advised [][]advice // several chunks or clones can lead to the same advice
	for _, one := range pgs {
		p := v.PGs[one.pg]
		if p == nil || !selects(p) || !p.Unreadable.Exact || len(p.Blocked) > 0 || !mayName(one.pool.Name) {
			continue
		}
		steps := userObjectOf(one.pool, &p.Unreadable).advice()
		if p.Unreadable.Clone {
			steps = adviseOnClone(v.Map, one.pool, p.Unreadable.Snap)
		} else if one.pool.Size > 1 && len(v.Map.Snaps(one.pool.ID)) > 0 {
			steps = slices.Insert(steps, 0, say("snapshots cannot keep a corrupt version, "+
				"so if you need its intact ranges, save them first with the --offset and --length options of get"))
		}
		isRepeat := func(earlier []advice) bool { return slices.EqualFunc(earlier, steps, advice.isSame) }
		if len(advised) < maxAdvisedObjects && !slices.ContainsFunc(advised, isRepeat) {
			advised = append(advised, steps)
		}
	}
	return slices.Concat(advised...)
}

// adviseOnClone returns the advice for a corrupt version that only snapshots keep.
func adviseOnClone(m *osdmap.Map, pool *osdmap.Pool, oldest osdmap.Epoch) []advice {
	for _, s := range m.Snaps(pool.ID) {
		if s.ID == oldest {
			return []advice{say("once you no longer need the rest of the snapshot, remove it").
				run("zeph snap rm %s", snapArguments(pool.Name, s.Name))}
		}
	}
	return []advice{say("remove the snapshots in which it is unreadable").
		run("zeph snap ls %s", shell.Quote(pool.Name))}
}

package live

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/loadgen"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// limits bounds the reading of the user's objects. A cluster with more is checked by a sample.
type limits struct {
	objects int
	bytes   uint64
	prefix  uint64 // how much of an object's data is read if the whole object does not fit
}

var defaultLimits = limits{objects: 2000, bytes: 256 << 20, prefix: 4 << 20}

const (
	readers     = 8  // objects that are read at a time
	maxProblems = 20 // objects that a report names
)

// object is one of the user's objects, as it was before the faults.
type object struct {
	pool      client.Pool // with the object's namespace
	namespace string
	name      string
	size      uint64 // bytes to read, including the omap
	isPartial bool   // only the first size bytes of the data are read, and no omap

	pg      osdmap.PGID
	version client.Version // zero if the object changed while it was being read
	digest  [sha256.Size]byte
}

func (o *object) String() string {
	name := o.pool.Name() + "/" + client.QuoteName(o.name)
	if o.namespace != "" {
		name += " in namespace " + client.QuoteName(o.namespace)
	}
	return name
}

// baseline is what the user's objects are compared with after the faults.
type baseline struct {
	objects  []*object
	heads    map[osdmap.PGID]client.Version // each PG's newest write before its objects were read
	isSample bool
}

// chooseObjects takes objects from the lists in turn, until it reaches a limit. Pools are listed in hash order, so the
// first objects of a list are a random sample.
func chooseObjects(lists [][]*object, limit limits) (chosen []*object, isSample bool) {
	var all []*object
	var total uint64
	for i := 0; slices.ContainsFunc(lists, func(l []*object) bool { return i < len(l) }); i++ {
		for _, list := range lists {
			if i < len(list) {
				all = append(all, list[i])
				total += list[i].size
			}
		}
	}
	if len(all) <= limit.objects && total <= limit.bytes {
		return all, false
	}
	left := limit.bytes
	for _, o := range all[:min(len(all), limit.objects)] {
		if o.size > left/2 && o.size > limit.prefix { // one large object must not crowd out the rest
			o.size, o.isPartial = limit.prefix, true
		}
		if o.size <= left {
			chosen, left = append(chosen, o), left-o.size
		}
	}
	return chosen, true
}

// listObjects returns the first n objects of a pool, from all namespaces.
func listObjects(ctx context.Context, conn *client.Client, p *osdmap.Pool, n int) ([]*object, error) {
	pool, err := conn.Pool(ctx, p.Name)
	if err != nil {
		return nil, err
	}
	var list []*object
	for info, err := range pool.List(ctx, client.ListOptions{AllNamespaces: true, OmapBytes: true, Limit: n}) {
		if err != nil {
			return nil, err
		}
		in, err := pool.Namespace(info.Namespace)
		if err != nil {
			continue // the namespace is reserved for the library
		}
		list = append(list, &object{
			pool: in, namespace: info.Namespace, name: info.Name, size: info.Size + info.OmapBytes,
			pg: placement.Object{Name: info.Name, Namespace: info.Namespace}.PG(p),
		})
	}
	return list, nil
}

// readBaseline reads the objects of all pools in m, or a sample of them.
func readBaseline(ctx context.Context, conn *client.Client, m *osdmap.Map, limit limits) (*baseline, error) {
	var lists [][]*object
	for p := range m.Pools() {
		list, err := listObjects(ctx, conn, &p, limit.objects+1)
		if err != nil && !errors.Is(err, client.ErrNoPool) {
			return nil, err
		}
		lists = append(lists, list)
	}
	b := &baseline{heads: map[osdmap.PGID]client.Version{}}
	b.objects, b.isSample = chooseObjects(lists, limit)
	for _, o := range b.objects {
		if _, ok := b.heads[o.pg]; ok {
			continue
		}
		head, err := headOf(ctx, conn, o.pg)
		if err != nil {
			return nil, err
		}
		b.heads[o.pg] = head
	}
	err := loadgen.Each(ctx, readers, len(b.objects), func(ctx context.Context, i int) (err error) {
		o := b.objects[i]
		o.version, o.digest, err = o.read(ctx)
		if isAbsent(err) || errors.Is(err, client.ErrChanged) {
			o.version, err = client.Version{}, nil
		}
		return err
	})
	return b, err
}

func isAbsent(err error) bool {
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoPool)
}

// headOf asks a PG's primary for the version of the PG's newest write.
func headOf(ctx context.Context, conn *client.Client, pg osdmap.PGID) (head client.Version, err error) {
	answer, err := conn.PGCommand(ctx, pg, "pg query", nil)
	if err != nil {
		return head, err
	}
	var query struct {
		Detail struct {
			Info struct {
				LastUpdate string `json:"last_update"`
			}
		}
	}
	if err = json.Unmarshal(answer.JSON, &query); err == nil {
		_, err = fmt.Sscanf(query.Detail.Info.LastUpdate, "%d'%d", &head.Epoch, &head.Seq)
	}
	if err != nil {
		return head, fmt.Errorf("pg query %v: %w", pg, err)
	}
	return head, nil
}

// read returns the object's version and a digest of its size, attributes, data and omap. It returns client.ErrChanged
// if the object is written meanwhile.
func (o *object) read(ctx context.Context) (version client.Version, digest [sha256.Size]byte, err error) {
	state, err := o.pool.State(ctx, o.name)
	if err != nil {
		return version, digest, err
	}
	h := sha256.New()
	fmt.Fprintln(h, state.Size)
	for _, name := range slices.Sorted(maps.Keys(state.Xattrs)) {
		fmt.Fprintf(h, "%q %q\n", name, state.Xattrs[name])
	}
	if err := o.readContent(ctx, h); err != nil {
		return version, digest, err
	}
	after, err := o.pool.Stat(ctx, o.name)
	if err == nil && after.Version != state.Version {
		err = client.ErrChanged
	}
	return state.Version, [sha256.Size]byte(h.Sum(nil)), err
}

func (o *object) readContent(ctx context.Context, w io.Writer) error {
	if o.isPartial {
		data := make([]byte, o.size)
		n, err := o.pool.ReadAt(ctx, o.name, data, 0)
		if err == nil || err == io.EOF {
			_, err = w.Write(data[:n])
		}
		return err
	}
	if _, err := o.pool.GetTo(ctx, o.name, w); err != nil {
		return err
	}
	for row, err := range o.pool.Omap(ctx, o.name, "") {
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "%q %q\n", row.Key, row.Value)
	}
	return nil
}

// errMissing means that an object is gone, and that a client may or may not have removed it.
var errMissing = errors.New("missing")

// compare reads an object again. It returns client.ErrChanged if a client has changed the object, errMissing if one may
// have removed it, and another error if the object is not the same although no client has touched it.
func (b *baseline) compare(ctx context.Context, conn *client.Client, o *object) error {
	if o.version.IsZero() {
		return client.ErrChanged
	}
	if info, err := o.pool.Stat(ctx, o.name); err == nil && info.Version.Compare(o.version) > 0 {
		return client.ErrChanged // it is not read, because it may have grown beyond the limits
	}
	version, digest, err := o.read(ctx)
	switch order := version.Compare(o.version); {
	case errors.Is(err, client.ErrNoPool):
		return errMissing
	case errors.Is(err, client.ErrNotFound):
		return b.explainAbsence(ctx, conn, o)
	case err != nil:
		return err
	case order > 0:
		return client.ErrChanged
	case order < 0:
		return fmt.Errorf("it went back from version %v to %v", o.version, version)
	case digest != o.digest:
		return fmt.Errorf("its content differs, although it still has version %v", version)
	}
	return nil
}

// explainAbsence decides whether a client can have removed an object, which takes a write to the object's PG.
func (b *baseline) explainAbsence(ctx context.Context, conn *client.Client, o *object) error {
	m, err := conn.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return err
	}
	pool, ok := m.Pool(o.pg.Pool)
	if !ok {
		return errMissing
	}
	pg := placement.Object{Name: o.name, Namespace: o.namespace}.PG(&pool) // differs from o.pg after a split
	head, err := headOf(ctx, conn, pg)
	if err != nil {
		return err
	}
	if head.Compare(b.heads[o.pg]) > 0 {
		return errMissing
	}
	return fmt.Errorf("it is missing, although nothing was written to pg %v", pg)
}

func (b *baseline) check(ctx context.Context, conn *client.Client) (*record.Objects, error) {
	result := &record.Objects{Problems: []string{}}
	var mu sync.Mutex
	err := loadgen.Each(ctx, readers, len(b.objects), func(ctx context.Context, i int) error {
		o := b.objects[i]
		err := b.compare(ctx, conn, o)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case err == nil:
			result.Same++
			result.Bytes += o.size
		case errors.Is(err, client.ErrChanged):
			result.Changed++
		case errors.Is(err, errMissing):
			result.Missing++
			if len(result.MissingNames) < maxProblems {
				result.MissingNames = append(result.MissingNames, o.String())
			}
		default:
			result.Wrong++
			if len(result.Problems) < maxProblems {
				result.Problems = append(result.Problems, fmt.Sprintf("%v: %v", o, err))
			}
		}
		return nil
	})
	slices.Sort(result.Problems)
	slices.Sort(result.MissingNames)
	if b.isSample {
		result.Sample = fmt.Sprintf("the cluster has more than %d objects or %s",
			defaultLimits.objects, units.SizeText(defaultLimits.bytes))
	}
	return result, err
}

// CheckObjects compares the user's objects with their state before the faults.
func (c *Cluster) CheckObjects(ctx context.Context) (*record.Objects, error) {
	return c.baseline.check(ctx, c.admin)
}

package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"zeph/pkg/crush"
)

// Node is a device that can hold replicas, with its weight and failure domain.
type Node struct {
	ID     crush.ItemID
	Weight crush.Weight
	Domain crush.ItemID
}

// Algorithm distributes replicas over nodes. Place appends the n distinct nodes for input x to dst, or fewer if there
// are not enough.
type Algorithm interface {
	Name() string
	Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID
}

// AlgorithmNames returns the names of the algorithms, in the order in which Algorithms returns them.
func AlgorithmNames() []string { return []string{"crush", "rendezvous", "jump", "ring", "modulo"} }

// Algorithms returns five placement algorithms over the same devices: CRUSH, using the given rule of m, and four
// alternatives.
//
// The four non-CRUSH algorithms ignore failure domains, so they may put all replicas in one domain, a weakness that the
// comparison is meant to show. Modulo, ring and jump hash do not support weights either, so weights are emulated by
// listing heavier nodes more often (see tickets).
func Algorithms(m *crush.Map, rule crush.RuleID) ([]Algorithm, error) {
	mp, err := crush.NewMapper(m)
	if err != nil {
		return nil, err
	}
	nodes, err := Nodes(m, rule)
	if err != nil {
		return nil, err
	}
	full := make([]crush.Weight, m.MaxDevices())
	for i := range full {
		full[i] = crush.One
	}
	return []Algorithm{
		&crushPlacer{mapper: mp, rule: rule, weights: full},
		rendezvous(nodes),
		jump(tickets(nodes, 1)),
		newRing(nodes),
		modulo(tickets(nodes, 1)),
	}, nil
}

// Nodes returns the devices under the buckets named in a rule's take steps, in ascending order of id. A node's failure
// domain is its ancestor bucket of the last bucket type that the rule's choose steps name.
func Nodes(m *crush.Map, rule crush.RuleID) ([]Node, error) {
	r, ok := m.Rule(rule)
	if !ok {
		return nil, fmt.Errorf("the CRUSH map has no rule %d", rule)
	}
	var domainType crush.TypeID
	for _, step := range r.Steps {
		if step.Op.IsChoose() && step.Arg2 != 0 {
			domainType = crush.TypeID(step.Arg2)
		}
	}
	nodes := make(map[crush.ItemID]Node)
	var add func(id, domain crush.ItemID, w crush.Weight)
	add = func(id, domain crush.ItemID, w crush.Weight) {
		b, ok := m.Bucket(id)
		if !ok {
			if domainType == 0 {
				domain = id // the rule separates replicas by device only
			}
			if w > 0 {
				nodes[id] = Node{id, w, domain}
			}
			return
		}
		if b.Type == domainType {
			domain = id
		}
		for _, it := range b.Items {
			add(it.ID, domain, it.Weight)
		}
	}
	for _, step := range r.Steps {
		if step.Op == crush.OpTake {
			add(crush.ItemID(step.Arg1), crush.None, crush.One)
		}
	}
	var list []Node
	for _, n := range nodes {
		list = append(list, n)
	}
	slices.SortFunc(list, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	return list, nil
}

type crushPlacer struct {
	mapper  *crush.Mapper
	rule    crush.RuleID
	weights []crush.Weight
	scratch crush.Scratch
}

func (c *crushPlacer) Name() string { return "crush" }

func (c *crushPlacer) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	return c.mapper.Map(dst, &c.scratch, crush.Query{Rule: c.rule, X: x, Count: n, Reweight: c.weights})
}

// rendezvous gives every node a random score for x, and chooses the nodes with the highest scores. The score −w/ln(u),
// with a random number u from 0 to 1, takes the weights into account (Thaler and Ravishankar 1998). Straw2 does the
// same within one bucket.
type rendezvous []Node

func (rendezvous) Name() string { return "rendezvous" }

func (r rendezvous) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	type scored struct {
		id    crush.ItemID
		score float64
	}
	var best []scored // the highest n so far, in descending order
	for _, node := range r {
		u := (float64(crush.Hash2(x, uint32(node.ID))) + 1) / (1 << 32)
		s, at := scored{node.ID, node.Weight.Float() / -math.Log(u)}, len(best)
		for at > 0 && best[at-1].score < s.score {
			at--
		}
		if at < n {
			best = slices.Insert(best[:min(n-1, len(best))], at, s)
		}
	}
	for _, s := range best {
		dst = append(dst, s.id)
	}
	return dst
}

// tickets returns a list in which heavier nodes appear more often, which lets unweighted algorithms respect weights.
// The lightest node appears scale times, and no node more than 1000·scale times.
func tickets(nodes []Node, scale int) []crush.ItemID {
	most := 1000 * scale
	if len(nodes) == 0 {
		return nil
	}
	lightest := slices.MinFunc(nodes, func(a, b Node) int { return cmp.Compare(a.Weight, b.Weight) }).Weight
	var list []crush.ItemID
	for _, n := range nodes {
		for range min(most, int(math.Round(n.Weight.Float()/lightest.Float()*float64(scale)))) {
			list = append(list, n.ID)
		}
	}
	return list
}

// jump implements jump consistent hash (Lamping and Veach 2014). It simulates growing the list one node at a time, but
// jumps directly between the list lengths at which input x would move to the new node. Few replicas move when nodes are
// added or removed at the end of the list, but many move when the change is in the middle.
type jump []crush.ItemID

func (jump) Name() string { return "jump" }

func (j jump) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	return pickDistinct(dst, n, j, func(try uint32) int {
		key := uint64(crush.Hash2(x, try))<<32 | uint64(crush.Hash2(try, x))
		at, next := int64(-1), int64(0)
		for next < int64(len(j)) {
			at = next
			key = key*2862933555777941757 + 1
			next = int64(float64(at+1) * (float64(1<<31) / float64(key>>33+1)))
		}
		return int(at)
	})
}

// modulo chooses node number hash(x) mod n. The load is balanced, but almost all replicas move when the number of nodes
// changes.
type modulo []crush.ItemID

func (modulo) Name() string { return "modulo" }

func (m modulo) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	return pickDistinct(dst, n, m, func(try uint32) int { return int(crush.Hash2(x, try) % uint32(len(m))) })
}

// pickDistinct appends n distinct nodes from a list to dst. For each attempt, pick returns an index into the list. The
// number of attempts is bounded, so the result may have fewer than n nodes.
func pickDistinct(dst []crush.ItemID, n int, list []crush.ItemID, pick func(try uint32) int) []crush.ItemID {
	start := len(dst)
	for try := uint32(0); len(list) > 0 && len(dst)-start < n && int(try) < 50*n+len(list); try++ {
		if id := list[pick(try)]; !slices.Contains(dst[start:], id) {
			dst = append(dst, id)
		}
	}
	return dst
}

// ring implements consistent hashing (Karger et al. 1997). Every node owns many points on a circle. An input x is
// hashed to a point on the circle, and is placed on the nodes that own the next points. More points per node improve
// the balance, but use more memory.
type ring struct {
	points []uint32
	owner  map[uint32]crush.ItemID
}

const pointsPerNode = 100 // ring points for the lightest node; heavier nodes get proportionally more

func newRing(nodes []Node) *ring {
	r := &ring{owner: make(map[uint32]crush.ItemID)}
	count := make(map[crush.ItemID]uint32)
	for _, id := range tickets(nodes, pointsPerNode) {
		p := crush.Hash2(uint32(id), count[id])
		count[id]++
		if _, taken := r.owner[p]; !taken {
			r.points = append(r.points, p)
			r.owner[p] = id
		}
	}
	slices.Sort(r.points)
	return r
}

func (*ring) Name() string { return "ring" }

func (r *ring) Place(dst []crush.ItemID, x uint32, n int) []crush.ItemID {
	start, _ := slices.BinarySearch(r.points, crush.Hash2(x, 0))
	first := len(dst)
	for i := range r.points {
		if len(dst)-first == n {
			break
		}
		if id := r.owner[r.points[(start+i)%len(r.points)]]; !slices.Contains(dst[first:], id) {
			dst = append(dst, id)
		}
	}
	return dst
}

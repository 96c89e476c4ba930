package crushcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/pkg/crush"
)

func crushTreeCommand(a *app.App) *cobra.Command {
	var path string
	var shadows bool
	cmd := &cobra.Command{
		Use:   "tree [-i MAP]",
		Short: "Show the hierarchy with each item's share of its root",
		Long: `Show the hierarchy of the cluster's CRUSH map, or of a map in a file, like "ceph osd tree".

SHARE is the portion of its root's data that an item should hold according to the weights. It is
exact for pools with one replica. Each weight set gets a column with its weights for the first
replica.`,
		Args: cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			m, err := mapinput.ReadInput(a, cmd, path)
			if err != nil {
				return err
			}
			t, err := newTree(m, shadows)
			if err != nil {
				return localfile.Error(path, err)
			}
			return a.Print(t)
		},
	}
	mapinput.AddInputFlag(cmd, &path)
	cmd.Flags().BoolVar(&shadows, "show-shadow", false, "also show the shadow trees of the device classes")
	return cmd
}

// maxTreeNodes limits the size of a tree. A few buckets that are shared many times could otherwise expand to a tree
// that does not fit in memory.
const maxTreeNodes = 4 << 20

// tree is the expanded hierarchy, in which an item that belongs to two buckets appears twice.
type tree struct {
	Nodes []treeNode `json:"nodes"` // in preorder
	Stray []treeNode `json:"stray"` // devices that are in no bucket

	m *crush.Map
}

type treeNode struct {
	ID         crush.ItemID   `json:"id"`
	Name       string         `json:"name"`
	Type       string         `json:"type"`
	TypeID     crush.TypeID   `json:"type_id"`
	Class      string         `json:"device_class,omitempty"`
	Depth      int            `json:"depth"` // 0 for a root
	Weight     float64        `json:"crush_weight"`
	Share      float64        `json:"share_percent"` // percentage of the root bucket's data that this item receives
	WeightSets []setWeight    `json:"weight_sets,omitempty"`
	Children   []crush.ItemID `json:"children,omitempty"`
}

// setWeight is the weight of an item in a weight set.
type setWeight struct {
	ID     int64   `json:"id"`
	Weight float64 `json:"weight"`
}

func newTree(m *crush.Map, shadows bool) (*tree, error) {
	t := &tree{m: m, Nodes: []treeNode{}, Stray: []treeNode{}}
	for _, root := range t.roots(shadows) {
		if err := t.addSubtree(root, nil, -1, 0, 100); err != nil {
			return nil, err
		}
	}
	held := m.Holds()
	for _, d := range m.Devices {
		if int(d.ID) >= len(held) || !held[d.ID] {
			t.Stray = append(t.Stray, t.node(d.ID))
		}
	}
	return t, nil
}

// roots returns the buckets that have no parent, in ascending id order.
func (t *tree) roots(shadows bool) []crush.ItemID {
	parents := t.m.Parents()
	var roots []crush.ItemID
	for _, b := range slices.Backward(t.m.Buckets) {
		if len(parents[b.ID]) == 0 && (shadows || !b.IsShadow()) {
			roots = append(roots, b.ID)
		}
	}
	return roots
}

// addSubtree adds an item and its descendants to the tree. The parameter at is the item's index in its parent bucket.
func (t *tree) addSubtree(id crush.ItemID, parent *crush.Bucket, at, depth int, share float64) error {
	if len(t.Nodes) == maxTreeNodes {
		return fmt.Errorf("the tree has more than %d items: some belong to many buckets", maxTreeNodes)
	}
	n := t.node(id)
	n.Depth, n.Share = depth, share
	b, _ := t.m.Bucket(id)
	if b != nil {
		n.Weight = b.Weight().Float()
	}
	if parent != nil {
		n.Weight = parent.Items[at].Weight.Float()
		n.WeightSets = t.setWeights(parent.ID, at)
	}
	index := len(t.Nodes)
	t.Nodes = append(t.Nodes, n)
	if b == nil {
		return nil
	}
	for _, i := range t.order(b) {
		it := b.Items[i]
		t.Nodes[index].Children = append(t.Nodes[index].Children, it.ID)
		if err := t.addSubtree(it.ID, b, i, depth+1, shareOf(share, it.Weight, b.Weight())); err != nil {
			return err
		}
	}
	return nil
}

// shareOf returns the share of data that an item receives, given its bucket's share. It depends only on the weights of
// the bucket's items.
func shareOf(share float64, item, bucket crush.Weight) float64 {
	if bucket == 0 {
		return 0
	}
	return share * float64(item) / float64(bucket)
}

func (t *tree) node(id crush.ItemID) treeNode {
	n := treeNode{ID: id, Name: t.m.ItemName(id)}
	if b, ok := t.m.Bucket(id); ok {
		n.TypeID, n.Class = b.Type, b.Class
	} else if d, ok := t.m.Device(id); ok {
		n.Class = d.Class
	}
	n.Type = t.m.TypeName(n.TypeID)
	return n
}

// setWeights returns an item's weight in each weight set. If a set has a separate weight for each replica position, the
// weight for the first position is used.
func (t *tree) setWeights(bucket crush.ItemID, at int) []setWeight {
	var all []setWeight
	for _, set := range t.m.ChooseArgs {
		i, ok := slices.BinarySearchFunc(set.Args, bucket, func(a crush.ChooseArg, id crush.ItemID) int {
			return cmp.Compare(id, a.Bucket) // sorted by descending id
		})
		if ok && len(set.Args[i].Weights) > 0 {
			all = append(all, setWeight{set.ID, set.Args[i].Weights[0][at].Float()})
		}
	}
	return all
}

// order returns the positions of a bucket's items in the order in which Ceph shows them: buckets by name, devices by
// class and id.
func (t *tree) order(b *crush.Bucket) []int {
	positions := make([]int, len(b.Items))
	keys := make([]string, len(b.Items))
	for i, it := range b.Items {
		positions[i] = i
		if it.ID.IsBucket() {
			keys[i] = "_" + t.m.ItemName(it.ID)
		} else if d, ok := t.m.Device(it.ID); ok {
			keys[i] = fmt.Sprintf("%s_osd.%08d", d.Class, it.ID)
		} else {
			keys[i] = fmt.Sprintf("_osd.%08d", it.ID)
		}
	}
	slices.SortStableFunc(positions, func(i, j int) int { return strings.Compare(keys[i], keys[j]) })
	return positions
}

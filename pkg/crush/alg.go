package crush

import "fmt"

// Alg is the algorithm by which a bucket chooses one of its items. The values are the same as in Ceph.
type Alg uint8

const (
	Uniform Alg = 1 // a pseudo-random permutation; all items have the same weight
	List    Alg = 2 // tries the newest item first; appending an item moves little data
	Tree    Alg = 3 // walks down a binary tree of weights
	Straw   Alg = 4 // longest straw wins; straw lengths depend on all items' weights; superseded by Straw2
	Straw2  Alg = 5 // longest straw wins; each straw's length depends only on its own item's weight
)

var algNames = [...]string{Uniform: "uniform", List: "list", Tree: "tree", Straw: "straw", Straw2: "straw2"}

func (a Alg) String() string {
	if a.valid() {
		return algNames[a]
	}
	return fmt.Sprintf("alg%d", uint8(a))
}

func (a Alg) valid() bool { return a >= Uniform && a <= Straw2 }

// AlgNamed looks up an algorithm by its name in the text format.
func AlgNamed(name string) (Alg, bool) {
	for a := Uniform; a <= Straw2; a++ {
		if algNames[a] == name {
			return a, true
		}
	}
	return 0, false
}

func defaultItemName(id ItemID) string {
	if id >= 0 {
		return fmt.Sprintf("device%d", id)
	}
	return fmt.Sprintf("bucket%d", -1-id)
}

func defaultTypeName(id TypeID) string {
	if id == 0 {
		return "device"
	}
	return fmt.Sprintf("type%d", id)
}

func defaultRuleTypeName(t RuleType) string { return fmt.Sprintf("type%d", uint8(t)) }

func defaultOpName(op Op) string { return fmt.Sprintf("op%d", uint8(op)) }

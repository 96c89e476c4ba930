package crushcmd

import (
	"bufio"
	"fmt"
	"strings"

	"zeph/internal/cli/render"
	"zeph/pkg/crush"
)

// WriteText prints the tree as Ceph does, but adds a column for each item's share of the data between the weight and
// name columns.
func (t *tree) WriteText(w *bufio.Writer) {
	var tab render.Table
	tab.Column("ID", false)
	tab.Column("CLASS", false)
	tab.Column("WEIGHT", false)
	for _, set := range t.m.ChooseArgs {
		tab.Column(setName(set.ID), false)
	}
	tab.Column("SHARE", false)
	tab.Column("TYPE NAME", true)
	for _, n := range t.Nodes {
		tab.Row(t.cells(n)...)
	}
	for _, n := range t.Stray {
		tab.Row(t.cells(n)...)
	}
	tab.Write(w)
}

// setName returns the name of a weight set. Ceph calls the default one (compat), because it is also used by old clients
// that support no other set.
func setName(id int64) string {
	if id == crush.DefaultChooseArgs {
		return "(compat)"
	}
	return fmt.Sprint(id)
}

func (t *tree) cells(n treeNode) []string {
	cells := []string{fmt.Sprint(n.ID), n.Class, weightCell(n.Weight)}
	known := n.WeightSets
	for _, set := range t.m.ChooseArgs {
		cell := ""
		if len(known) > 0 && known[0].ID == set.ID {
			cell, known = weightCell(known[0].Weight), known[1:]
		}
		cells = append(cells, cell)
	}
	name := n.Name
	if n.ID.IsBucket() {
		name = n.Type + " " + name
	}
	return append(cells, fmt.Sprintf("%.2f %%", n.Share), strings.Repeat("    ", n.Depth)+name)
}

func weightCell(w float64) string {
	if w == 0 {
		return "0"
	}
	return fmt.Sprintf("%.5f", w)
}

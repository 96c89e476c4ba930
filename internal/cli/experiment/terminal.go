package experiment

import (
	"bufio"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/render"
)

// writeTables prints the columns that have a head. If clients were measured during a recovery, those figures come
// first, because the rest of the run dilutes the differences between points.
func (s *Summary) writeTables(w *bufio.Writer) {
	shown := slices.DeleteFunc(s.quantities(), func(q quantity) bool { return q.head == "" })
	if !slices.ContainsFunc(shown, func(q quantity) bool { return q.topic == aboutClientsInRecovery }) {
		s.writeTable(w, shown, true)
		return
	}
	var during, whole []quantity
	for _, q := range shown {
		if q.topic == aboutRecovery || q.topic == aboutClientsInRecovery {
			during = append(during, q)
		} else {
			whole = append(whole, q)
		}
	}
	fmt.Fprintln(w, "during recovery")
	s.writeTable(w, during, true)
	fmt.Fprintln(w, "\nduring the whole run")
	s.writeTable(w, whole, false)
}

// writeTable prints a row for each point. Only the first table has the verdicts and the bottleneck.
func (s *Summary) writeTable(w *bufio.Writer, quantities []quantity, isFirst bool) {
	table := s.table(quantities, func(q quantity) string { q.label = q.head; return q.title() })
	var heads []string
	rows := make([][]string, len(table.Rows))
	for i, head := range table.Heads {
		isVaried := i < len(s.Vary)
		if !isFirst && !isVaried && slices.Contains([]string{"ok", "unfinished", "bottleneck<"}, head) {
			continue
		}
		if !isVaried && !strings.Contains(head, "(") {
			head = strings.ToUpper(head)
		}
		heads = append(heads, head)
		for j := range rows {
			rows[j] = append(rows[j], table.Rows[j][i])
		}
	}
	t := render.Columns(heads...)
	for _, row := range rows {
		t.Row(row...)
	}
	t.Write(w)
}

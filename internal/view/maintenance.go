package view

import (
	"slices"
	"strings"

	"zeph/pkg/status"
)

// duringMaintenance returns a headline suffix that names what is down for maintenance, or "" if nothing is.
func duringMaintenance(down []status.Going) string {
	if names := maintained(down); names != nil {
		return " during maintenance of " + strings.Join(names, ", ")
	}
	return ""
}

// unplanned returns the down OSDs that are not in maintenance.
func unplanned(down []status.Going) []status.Going {
	return slices.DeleteFunc(slices.Clone(down), func(g status.Going) bool { return g.Maintenance != "" })
}

// maintained returns the hosts and other items in maintenance that the down OSDs belong to.
func maintained(down []status.Going) []string {
	var names []string
	for _, g := range down {
		if g.Maintenance != "" && !slices.Contains(names, g.Maintenance) {
			names = append(names, g.Maintenance)
		}
	}
	return names
}

// afterMaintenance returns the answer to "what happens next?" when all down OSDs are in maintenance.
func afterMaintenance(down []status.Going) Answer {
	return Answer{Level: Warn, Text: "Waiting for the maintenance to end",
		Detail: "start " + listOf(namesOf(down), "OSDs") + ", then run: zeph host maintenance exit " + strings.Join(maintained(down), " ")}
}

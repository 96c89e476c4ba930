package view

import (
	"slices"

	"zeph/pkg/status"
)

// maintained returns the hosts and other items in maintenance that the down OSDs belong to. It returns nil if any of
// the OSDs is down for another reason, which is then the more important fact.
func maintained(down []status.Going) []string {
	var names []string
	for _, g := range down {
		if g.Maintenance == "" {
			return nil
		}
		if !slices.Contains(names, g.Maintenance) {
			names = append(names, g.Maintenance)
		}
	}
	return names
}

// afterMaintenance returns the answer to "what happens next?" when all down OSDs are in maintenance.
func afterMaintenance(down []status.Going) Answer {
	return Answer{Level: Warn, Text: "Waiting for the maintenance to end",
		Detail: "start " + listOf(namesOf(down), "OSDs") + ", then run: zeph host maintenance exit " + down[0].Maintenance}
}

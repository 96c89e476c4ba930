package simcmd

import (
	"bufio"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/sim/scenario"
)

func simFaultsCommand(a *app.App) *cobra.Command {
	return cmdline.Verb("faults", "List the kinds of random faults", cmdline.ExactArgs(), func(*cobra.Command, []string) error {
		var list faultList
		for _, label := range scenario.KindLabels() {
			k := scenario.KindNamed(label)
			kind := faultKind{Kind: label, About: k.Doc}
			if k.Name != label {
				kind.Alias = k.Name
			}
			list.Faults = append(list.Faults, kind)
		}
		return a.Print(list)
	})
}

type faultList struct {
	Faults []faultKind `json:"faults"`
}

type faultKind struct {
	Kind  string `json:"kind"`
	Alias string `json:"alias,omitempty"`
	About string `json:"about"`
}

func (l faultList) WriteText(w *bufio.Writer) {
	t := render.Columns("KIND<", "ALIAS<", "WHAT IT DOES<")
	for _, k := range l.Faults {
		t.Row(k.Kind, k.Alias, k.About)
	}
	t.Write(w)
}

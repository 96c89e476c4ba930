package crushcmd

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/crush"
)

func crushCommand(a *app.App) *cobra.Command {
	setClass, removeClass := crushClassCommands(a)
	return cmdline.Group("crush", "Inspect, test, convert and change CRUSH maps",
		crushTreeCommand(a),
		crushCompileCommand(a),
		crushDecompileCommand(a),
		crushTryCommand(a),
		crushWhyCommand(a),
		crushAddCommand(a),
		crushCreateOrMoveCommand(a),
		crushMoveCommand(a),
		crushWeightCommand(a),
		crushRemoveCommand(a),
		crushTriesCommand(a),
		setClass, removeClass,
		crushDumpCommand(a),
		crushSetCommand(a),
		crushRuleCommand(a),
	)
}

// findRule finds a rule by its id or name.
func findRule(m *crush.Map, rule string) (*crush.Rule, error) {
	if id, err := strconv.ParseUint(rule, 10, 31); err == nil {
		if r, ok := m.Rule(crush.RuleID(id)); ok {
			return r, nil
		}
	} else if r, ok := m.RuleNamed(rule); ok {
		return r, nil
	}
	err := fmt.Errorf("rule %s: not in the map", rule)
	var names, all []string
	for _, r := range m.Rules {
		names = append(names, r.Name)
		all = append(all, fmt.Sprintf("%d (%s)", r.ID, r.Name))
	}
	if near := cmdline.Nearest(rule, names); near != "" {
		return nil, cmdline.WithAdvice(err, "did you mean: %s", near)
	}
	if len(all) == 0 {
		return nil, cmdline.WithAdvice(err, "the map has no rules")
	}
	return nil, cmdline.WithAdvice(err, "rules in the map: %s", strings.Join(all, ", "))
}

package experiment

import (
	"context"
	"errors"

	"zeph/internal/sim/scenario"
)

var errNoLab = errors.New("a lab needs daemons, which do not run on Windows")

func checkLab(*scenario.Scenario, *node, uint64) error { return errNoLab }

func runLab(context.Context, *job) (*Result, error) { return nil, errNoLab }

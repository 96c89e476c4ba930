package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"zeph/bench/internal/figures"
)

// key identifies a row of the table.
type key struct {
	variant string
	load    load
}

// measureAll measures every load in several rounds. It runs all variants of a load back to back, so that background
// noise affects them alike, and starts each round with a different variant. A failed measurement does not stop the
// remaining ones.
func measureAll(ctx context.Context, vs []*variant, loads []load, rounds int, progress io.Writer) (map[key][]reading, error) {
	all := make(map[key][]reading)
	failed := 0
	for round := range rounds {
		for _, l := range loads {
			line := fmt.Sprintf("round %d of %d: %v:", round+1, rounds, l)
			for i := range vs {
				v := vs[(i+round)%len(vs)]
				r, err := measure(ctx, v, l)
				if ctx.Err() != nil {
					return nil, ctx.Err()
				}
				if err != nil {
					fmt.Fprintf(progress, "%s: %v: %v\n", v.name, l, err)
					failed++
					continue
				}
				all[key{v.name, l}] = append(all[key{v.name, l}], r)
				line += fmt.Sprintf(" %s %s", v.name, figures.PerSecond(r.ops))
			}
			fmt.Fprintln(progress, strings.TrimSpace(line))
		}
	}
	if failed > 0 {
		return all, fmt.Errorf("%d measurements failed", failed)
	}
	return all, nil
}

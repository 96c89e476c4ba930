package targets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Helpers for calling a target and querying its cluster.

// InParallel calls do concurrently for each element of list and returns all errors.
func InParallel[T any](list []T, do func(T) error) error {
	results := make(chan error, len(list))
	for _, one := range list {
		go func() { results <- do(one) }()
	}
	var err error
	for range list {
		err = errors.Join(err, <-results)
	}
	return err
}

// Query sends a command to the monitors and decodes the JSON reply.
func Query[T any](ctx context.Context, c *client.Client, command string, args client.Args) (*T, error) {
	answer, err := c.MonCommand(ctx, command, args)
	if err != nil {
		return nil, err
	}
	value := new(T)
	if err := json.Unmarshal(answer.JSON, value); err != nil {
		return nil, fmt.Errorf("%s: %w", command, err)
	}
	return value, nil
}

// Acting returns a PG's acting set, with the primary first.
func Acting(m *osdmap.Map, id osdmap.PGID) []osdmap.OSDID {
	pool, ok := m.Pool(id.Pool)
	mapper, err := placement.New(m)
	if !ok || err != nil {
		return nil
	}
	at := mapper.Map(new(placement.Scratch), &pool, id)
	return slices.Clone(at.ActingMembers())
}
